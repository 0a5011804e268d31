// Package libraries compares client libraries: at rest, while a node is killed
// or frozen, and while slots move.
package libraries

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

const librariesUsage = `Sends the same load through each client library, with its own defaults, to a cluster of
three primaries with a replica each. Every run has a new cluster and at most one event:

  steady   no event: latency and CPU time
  kill     a primary is killed, and its replica takes over
  freeze   a primary stops for 30 s, and its replica takes over
  move     slots move

Prints tables of what an application would see. The runs of kill and freeze mostly wait,
so they run side by side; the others run alone. This takes about six minutes a target.

  scripts/trials libraries
  scripts/trials libraries -trials steady -again     repeats latency and CPU time, in a minute
  scripts/trials libraries -targets local:valkey -drivers 'wire,go-redis PoolSize=50'
  scripts/trials libraries -only-print               prints the tables of earlier runs

The script keeps each run in the folder -out. When it is started again, it makes only the
runs that are missing or failed.

`

// The kinds of runs.
const (
	librarySteady = "steady"
	libraryKill   = "kill"
	libraryFreeze = "freeze"
	libraryMove   = "move"
)

var libraryKinds = []string{librarySteady, libraryKill, libraryFreeze, libraryMove}

const (
	libraryEventAt   = 3 * time.Second
	libraryFrozenFor = 30 * time.Second
	libraryAfterward = 12 * time.Second // how long a run goes on after the frozen node has woken
	libraryShortRun  = 6 * time.Second  // length of a steady run, and of a move after its start
	libraryExtraTime = 4 * time.Minute  // how much longer than its load a run may take
)

// librariesTrial holds the flags.
type librariesTrial struct {
	out                      string
	rate, waitingRate, slots int
	time, nodeTimeout        time.Duration
	drivers, clusters, kinds string
	again, onlyPrint         bool
}

// libraryRun is one run of loadgen.
type libraryRun struct {
	driver string // a name for --driver, and its options after spaces
	record *results.Record
	err    error // os.ErrNotExist if the run was not made
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var l librariesTrial
	flags.StringVar(&l.out, "out", "runs/libraries", "folder of the runs")
	flags.StringVar(&l.drivers, "drivers", "wire,go-redis,go-redis ClusterStateReloadInterval=1s,redis-py,node-redis,ioredis,valkey-glide",
		"names for loadgen run --driver, each with its options after spaces, separated by commas")
	flags.StringVar(&l.clusters, "targets", "local:redis", "names for loadgen run --target, separated by commas")
	flags.StringVar(&l.kinds, "trials", strings.Join(libraryKinds, ","), "kinds of runs to make, separated by commas")
	flags.IntVar(&l.rate, "rate", 500, "requests per second of the runs that run alone")
	flags.IntVar(&l.waitingRate, "waiting-rate", 100, "requests per second of the runs that run side by side")
	flags.IntVar(&l.slots, "slots", 1000, "number of slots to move")
	flags.DurationVar(&l.time, "time", 70*time.Second, "length of a run with a kill, 20s or more; go-redis needs up to 60 s to notice")
	flags.DurationVar(&l.nodeTimeout, "node-timeout", 2*time.Second, "cluster-node-timeout of the servers")
	flags.BoolVar(&l.again, "again", false, "make the runs of -trials even if they exist")
	flags.BoolVar(&l.onlyPrint, "only-print", false, "make no runs, and print the tables of earlier ones")
	return trial.New(librariesUsage, func(ctx context.Context) error {
		unknown := func(kind string) bool { return !slices.Contains(libraryKinds, kind) }
		if l.time < 20*time.Second || slices.ContainsFunc(strings.Split(l.kinds, ","), unknown) {
			return trial.ErrUsage
		}
		usePeers()
		return l.run(ctx)
	})
}

// run makes the missing runs, and prints the tables of all runs so far.
func (l *librariesTrial) run(ctx context.Context) error {
	failed := 0
	for cluster := range strings.SplitSeq(l.clusters, ",") {
		runs := map[string][]libraryRun{}
		for _, kind := range libraryKinds {
			runs[kind] = l.runKind(ctx, cluster, kind)
			for _, r := range runs[kind] {
				if r.err != nil && !errors.Is(r.err, os.ErrNotExist) {
					failed++
					fmt.Fprintf(os.Stderr, "scripts/trials libraries: %s, %s, %s: %v\n", cluster, kind, r.driver, r.err)
				}
			}
		}
		printLibraryTables(runs, l.nodeTimeout)
	}
	switch {
	case ctx.Err() != nil:
		return errors.New("stopped; start the trial again to continue here")
	case failed > 0:
		return fmt.Errorf("%d runs failed; start the trial again to repeat only these", failed)
	}
	return nil
}

// runKind returns each driver's run of one kind. It makes those that are due.
func (l *librariesTrial) runKind(ctx context.Context, cluster, kind string) []libraryRun {
	drivers := strings.Split(l.drivers, ",")
	runs := make([]libraryRun, len(drivers))
	wanted := !l.onlyPrint && slices.Contains(strings.Split(l.kinds, ","), kind)
	length, rate, event := l.load(kind)
	var running sync.WaitGroup
	for i, driver := range drivers {
		name := fmt.Sprintf("%s-%s-%s-%s-%d-%s", cluster, driver, kind, length, rate, l.nodeTimeout)
		if kind == libraryMove {
			name += fmt.Sprint("-", l.slots)
		}
		folder := filepath.Join(l.out, strings.NewReplacer(":", "-", " ", "-", "/", "-").Replace(name))
		r := &runs[i]
		r.driver = driver
		r.record, r.err = readLibraryRun(folder)
		if !wanted || r.err == nil && !l.again || ctx.Err() != nil {
			continue
		}
		fmt.Fprintf(os.Stderr, "scripts/trials libraries: %s, %s, %s\n", cluster, kind, driver)
		running.Go(func() {
			r.record, r.err = l.measure(ctx, folder, length, libraryArgs(cluster, driver, rate, event))
			if r.err == nil && kind == librarySteady {
				r.err = trial.Roughly("the number of requests", float64(r.record.Totals.Requests), float64(rate)*length.Seconds())
			}
		})
		if kind == librarySteady || kind == libraryMove {
			running.Wait()
		}
	}
	running.Wait()
	return runs
}

// load returns the length, the rate and the event of a kind of run.
func (l *librariesTrial) load(kind string) (length time.Duration, rate int, event string) {
	at := fmt.Sprintf("at=%s ", libraryEventAt)
	switch kind {
	case libraryKill:
		return l.time, l.waitingRate, at + "kill node=1"
	case libraryFreeze:
		return libraryEventAt + libraryFrozenFor + libraryAfterward, l.waitingRate, at + "stop node=1 for=" + libraryFrozenFor.String()
	case libraryMove:
		return libraryEventAt + libraryShortRun, l.rate, at + fmt.Sprintf("migrate slots=%d from=0 to=2", l.slots)
	}
	return libraryShortRun, l.rate, ""
}

// libraryArgs returns the flags that distinguish the runs. No pause probes are
// sent, so that the library's requests are the only ones.
func libraryArgs(cluster, driver string, rate int, event string) []string {
	name, options, _ := strings.Cut(driver, " ")
	args := []string{"--target", cluster, "--rate", strconv.Itoa(rate), "--driver", name}
	for option := range strings.FieldsSeq(options) {
		args = append(args, "--driver-option", option)
	}
	if event == "" {
		return append(args, "--migrate", "0")
	}
	return append(args, "--event", event, "--pause-probes", "off")
}

// measure performs one run. It ignores the exit code of loadgen, which reports
// that requests failed: some always do when a node is killed.
func (l *librariesTrial) measure(ctx context.Context, folder string, length time.Duration, args []string) (*results.Record, error) {
	if err := errors.Join(os.RemoveAll(folder), os.MkdirAll(l.out, 0o755)); err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, length+libraryExtraTime)
	defer cancel()
	_, failed := trial.Run(limited, append([]string{
		trial.Program("loadgen"), "run", "--replicas", "1", "--keys", "20000", "--warmup", "1s", "--duration", length.String(),
		"--server-arg", fmt.Sprint("cluster-node-timeout ", l.nodeTimeout.Milliseconds()), "--files=false", "--out", folder,
	}, args...)...)
	if errors.Is(limited.Err(), context.DeadlineExceeded) {
		return nil, fmt.Errorf("loadgen did not end within %s", length+libraryExtraTime)
	}
	rec, err := readLibraryRun(folder)
	if errors.Is(err, os.ErrNotExist) {
		return nil, cmp.Or(failed, errors.New("loadgen wrote no record"))
	}
	return rec, err
}

// readLibraryRun returns the record in a folder, if its run is complete.
func readLibraryRun(folder string) (*results.Record, error) {
	rec, err := results.ReadRun(filepath.Join(folder, results.RunFile))
	if err == nil && rec.Partial != "" {
		return nil, errors.New(rec.Partial)
	}
	return rec, err
}

// usePeers makes the drivers use what scripts/peers has installed, unless the
// environment names something else.
func usePeers() {
	clients := filepath.Join(cmp.Or(os.Getenv("SLOTBENCH_PEERS"), "/opt/slotbench-peers"), "clients")
	for variable, name := range map[string]string{"PYTHON": "bin/python3", "NODE": "bin/node", "NODE_PATH": "lib/node_modules"} {
		path := filepath.Join(clients, name)
		if _, err := os.Stat(path); err == nil && os.Getenv(variable) == "" {
			_ = os.Setenv(variable, path)
		}
	}
}
