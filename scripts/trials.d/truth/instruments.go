package truth

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

// The instruments of loadgen.
const (
	byOpen     = "open"
	byClosed   = "closed"
	byVersus   = "versus"
	byCapacity = "capacity"
	byAgents   = "agents"
	byCompare  = "compare"
	bySweep    = "sweep"
)

// instruments lists all instruments. The position of each seeds its draws.
var instruments = []string{byOpen, byClosed, byVersus, byCapacity, byAgents, byCompare, bySweep}

// slowestFirst is the order of measuring in which no long draw runs alone at the end.
var slowestFirst = []string{byCapacity, byVersus, bySweep, byCompare, byOpen, byClosed, byAgents}

// The runs of which a comparison or a point of a sweep is made.
const (
	repeatWarmup = time.Second
	repeatLength = 10 * time.Second
	sweepLength  = 4 * time.Second
)

// stallGate is the gate of a comparison in which one run stalls.
const stallGate = "p99 < +50%"

// compares reports whether the situation has two servers.
func (s *situation) compares() bool { return s.instrument == byVersus || s.instrument == byCompare }

// arguments returns loadgen's command for a situation. What it leaves out keeps
// loadgen's default. For compare, it is the command that compares the runs.
func (b bench) arguments(s *situation, urls []string) []string {
	var args []string
	switch s.instrument {
	case byCapacity:
		args = []string{"capacity", "--target", urls[0], "--slo", "p99<" + s.objective.String(), "--curve", "0"}
	case bySweep:
		args = []string{"sweep", urls[0], "--vary", fmt.Sprintf("connections=%d,%d", s.fewClients(), s.load.clients),
			"--runs", fmt.Sprint(compare.MinRuns), "--duration", sweepLength.String()}
	case byVersus:
		args = slices.Concat([]string{"versus", urls[0], urls[1]}, s.comparisonFlags())
	case byCompare:
		return slices.Concat([]string{"compare"}, s.comparisonFlags(), []string{"--format", "json"},
			b.runFolders(s, 0), []string{"--"}, b.runFolders(s, 1))
	default:
		args = runArguments(urls[0], warmup, runLength)
	}
	return slices.Concat(args, b.loadFlags(s, s.seed), []string{"--format", "json", "--out", b.folder(s)})
}

func runArguments(url string, warmup, length time.Duration) []string {
	return []string{"run", "--target", url, "--warmup", warmup.String(), "--duration", length.String(), "--files=false"}
}

func (s *situation) comparisonFlags() []string {
	flags := []string{"--name", "A", "--name", "B"}
	if s.planted.oneStall > 0 {
		flags = append(flags, "--gate", stallGate)
	}
	return flags
}

// loadFlags returns the flags that describe the load of a situation.
func (b bench) loadFlags(s *situation, seed uint64) []string {
	flags := []string{"--workload", b.workloadFile(), "--threads", "1", "--spin", "off", "--seed", fmt.Sprint(seed)}
	if s.instrument != bySweep {
		flags = append(flags, "--connections", fmt.Sprint(s.load.clients))
	}
	if s.planted.evicts {
		flags = append(flags, "--keys", fmt.Sprint(evictionKeys), "--value-size", fmt.Sprint(evictionValueBytes), "--allow-eviction")
	}
	switch {
	case s.instrument == byCapacity:
		return flags
	case s.load.rate == 0:
		return append(flags, "--rate", "0")
	}
	return append(flags, "--rate", fmt.Sprint(s.load.rate), "--arrival", s.arrival())
}

// folder returns the folder of a situation's records.
func (b bench) folder(s *situation) string { return filepath.Join(b.dir, s.name()) }

// runFolders returns the folders of one server's runs for compare.
func (b bench) runFolders(s *situation, side int) (folders []string) {
	for run := range compare.MinRuns {
		folders = append(folders, filepath.Join(b.folder(s), fmt.Sprintf("%c%d", 'A'+side, run+1)))
	}
	return folders
}

// makeRuns makes the runs for compare, those of both servers at the same time. A run
// that fails still leaves a record, and compare must draw the conclusion.
func (b bench) makeRuns(ctx context.Context, s *situation, urls []string) error {
	return trial.Go(ctx, len(urls), func(ctx context.Context, side int) error {
		for i, folder := range b.runFolders(s, side) {
			line := slices.Concat([]string{b.loadgen}, runArguments(urls[side], repeatWarmup, repeatLength),
				b.loadFlags(s, s.seed+uint64(i)), []string{"--format", "json", "--out", folder})
			if ran, err := trial.Run(ctx, line...); len(ran.Stdout) == 0 {
				return err
			}
		}
		return nil
	}).Wait()
}
