// Package calibrateversus counts how often loadgen versus reports a difference
// between equal systems, and how often it finds a planted one.
package calibrateversus

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/outfile"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

const versusUsage = `Measures how far "loadgen versus" can be trusted on this machine: it compares real
servers with each other while other processes take CPU time at random. Some pairs
are equal. In others, one request in a hundred makes the second server count to a
number, which lowers its throughput by some 3 %; the exact share depends on the
machine, so adjust -count-to. In a third kind, slow commands decide p99, and those
of the second server take 10 % longer. It prints how often a difference was shown,
and the same for whole runs in turns (loadgen run --vs).

  scripts/trials calibrate-versus                    a hundred comparisons of each kind, some hours
  scripts/trials calibrate-versus -comparisons 10
  scripts/trials calibrate-versus -only-print        the results so far, even during a run

Each comparison is kept in the folder -out. Started again, the trial resumes where it
was stopped. Comparisons of other lengths (-time) need another folder.

`

// versusKind is a kind of comparison that calibrate-versus makes.
type versusKind struct {
	name          string
	first, second string // the workloads of the sides
	rate          string // requests per second; 0: as many as possible
	whole         bool   // the sides alternate between whole runs instead of within one run
	oneIn         int    // this kind is measured once every oneIn rounds
}

var versusKinds = []versusKind{
	{name: "equal", first: "equal", second: "equal", rate: "0", oneIn: 1},
	{name: "planted", first: "equal", second: "planted", rate: "0", oneIn: 1},
	{name: "planted p99", first: "slow", second: "slower", rate: "1000", oneIn: 1},
	{name: "equal p99", first: "slow", second: "slow", rate: "1000", oneIn: 2},
	{name: "equal, whole runs", first: "equal", second: "equal", rate: "0", whole: true, oneIn: 5},
	{name: "planted, whole runs", first: "equal", second: "planted", rate: "0", whole: true, oneIn: 5},
}

type versusTrial struct {
	dir, target, seconds string
	loops                int
	wait                 time.Duration
	noise                float64
	kinds                []versusKind // the kinds to measure
}

// Define defines the flags of the trial, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var v versusTrial
	comparisons := flags.Int("comparisons", 100, "number of comparisons of each kind")
	only := flags.Bool("only-print", false, "measure nothing")
	kinds := flags.String("kinds", "", "measure only these kinds, such as 'equal;planted p99' (default: all)")
	flags.StringVar(&v.dir, "out", "runs/calibrate-versus", "folder of the comparisons")
	flags.StringVar(&v.target, "target", "local:redis", "target for both sides")
	flags.StringVar(&v.seconds, "time", "60s", "duration of each comparison")
	flags.IntVar(&v.loops, "count-to", 8000, "the planted difference: how far the second server counts for one request in a hundred")
	flags.DurationVar(&v.wait, "wait", 5*time.Millisecond, "duration of the slow commands that determine p99; 10 % longer on the second server")
	flags.Float64Var(&v.noise, "noise", 0.2, "share of each of two CPUs that other processes take")
	return trial.New(versusUsage, func(ctx context.Context) error {
		if *comparisons < 1 || v.noise < 0 || v.noise >= 1 {
			return trial.ErrUsage
		}
		v.kinds = slices.DeleteFunc(slices.Clone(versusKinds), func(kind versusKind) bool {
			return *kinds != "" && !slices.Contains(strings.Split(*kinds, ";"), kind.name)
		})
		var err error
		if !*only {
			err = v.measure(ctx, *comparisons)
		}
		return errors.Join(err, v.print())
	})
}

// versusWorkload is the workload of a side. Its last operation runs a script.
// The script, its argument and its weight are filled in.
const versusWorkload = `name: planted
keys: 20000
popularity: {kind: uniform}
value_size: "100"
scripts:
  planted: %q
families:
  - {name: page, key: "page:%%d"}
operations:
  - {command: GET, weight: 85}
  - {command: SET, weight: 14}
  - {command: "EVALSHA {script:planted} 1 {key} %d", name: SCRIPT, weight: %d}
`

// countScript counts to its argument.
const countScript = "for i = 1, tonumber(ARGV[1]) do end return 1"

// waitScript keeps the server busy for as many microseconds as its argument
// specifies. It fails on servers whose clock stands still during a script, such
// as Valkey.
const waitScript = `local function now() local t = redis.call('TIME') return t[1] * 1e6 + t[2] end
local last = now() + ARGV[1]
for i = 1, 1e5 do
  if now() >= last then return 1 end
end
return redis.error_reply('TIME stands still in the scripts of this server')`

// versusFailures is the number of consecutive failed comparisons that end the trial.
const versusFailures = 3

// measure makes the comparisons that are missing from the folder.
func (v *versusTrial) measure(ctx context.Context, comparisons int) error {
	if err := os.MkdirAll(v.dir, 0o755); err != nil {
		return err
	}
	micros := v.wait.Microseconds()
	for name, text := range map[string]string{
		"equal":   fmt.Sprintf(versusWorkload, countScript, 0, 1),
		"planted": fmt.Sprintf(versusWorkload, countScript, v.loops, 1),
		"slow":    fmt.Sprintf(versusWorkload, waitScript, micros, 2), // two requests in a hundred wait, so p99 is their median
		"slower":  fmt.Sprintf(versusWorkload, waitScript, micros*11/10, 2),
	} {
		if err := os.WriteFile(v.workload(name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	failed := 0 // consecutive failures
	noisy, quiet := context.WithCancel(ctx)
	defer quiet()
	for range 2 {
		go disturb(noisy, v.noise)
	}
	for n := range comparisons {
		for _, kind := range v.kinds {
			out := filepath.Join(v.dir, strings.ReplaceAll(kind.name, ", ", "-"), fmt.Sprintf("%03d", n+1))
			if _, err := os.Stat(out + ".json"); err == nil || n%kind.oneIn != 0 {
				continue
			}
			fmt.Fprintf(os.Stderr, "scripts/trials calibrate-versus: %s, %d of %d\n", kind.name, n+1, comparisons)
			err := v.compare(ctx, out, n, &kind)
			if err == nil {
				failed = 0
				continue
			}
			if failed++; failed == versusFailures || ctx.Err() != nil {
				return err
			}
			fmt.Fprintf(os.Stderr, "  left out: %v\n", err) // the comparison is retried when the trial is restarted
		}
	}
	return nil
}

// workload returns the path of a side's workload.
func (v *versusTrial) workload(name string) string { return filepath.Join(v.dir, name+".yaml") }

// compare makes one comparison and keeps its result.
func (v *versusTrial) compare(ctx context.Context, out string, n int, kind *versusKind) error {
	other := v.target + " -w " + v.workload(kind.second)
	common := []string{
		"-w", v.workload(kind.first), "--rate", kind.rate, "--name", "first", "--name", "second",
		"--seed", strconv.Itoa(1000 * (n + 1)), "--out", out, "--format", "json", "--quiet",
	}
	args := append([]string{"versus", v.target, other, "--duration", v.seconds}, common...)
	if kind.whole { // takes about as long as the comparison above
		args = append([]string{"run", "--target", v.target, "--vs", other, "--nodes", "1", "--runs", "8", "--duration", "2s", "--warmup", "500ms"}, common...)
	}
	if err := os.RemoveAll(out); err != nil { // remove the folder of an interrupted comparison
		return err
	}
	run, err := trial.Run(ctx, append([]string{trial.Program("loadgen")}, args...)...)
	if ctx.Err() != nil {
		return errors.New("interrupted; run the trial again to resume")
	}
	if err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(out, "comparison.json"))
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "  after %s\n", run.Wall.Round(time.Second))
	return errors.Join(outfile.Write(out+".json", text, 0o644), os.RemoveAll(out))
}

// disturb runs a process that uses CPU time at random moments.
func disturb(ctx context.Context, share float64) {
	const burst = 300 * time.Millisecond // on average
	for ctx.Err() == nil && share > 0 {
		busy, stop := context.WithTimeout(ctx, time.Duration(rand.ExpFloat64()*float64(burst)))
		_ = exec.CommandContext(busy, "sh", "-c", "ulimit -t 5; while :; do :; done").Run() // it is always killed
		stop()
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(rand.ExpFloat64() * float64(burst) * (1 - share) / share)):
		}
	}
}

// print summarizes the comparisons in the folder. It returns an error if there is none, or if a
// ratio of throughputs is plainly wrong: no kind plants more than a few percent.
func (v *versusTrial) print() error {
	var wrong error
	judged := false
	table := trial.NewTable("kind\tmetric\tapart in\tmedian")
	defer table.Print()
	for _, kind := range versusKinds {
		files, err := filepath.Glob(filepath.Join(v.dir, strings.ReplaceAll(kind.name, ", ", "-"), "*.json"))
		if err != nil {
			return err
		}
		for _, metric := range []string{"throughput", "p50", "p99", "undisturbed.p99", "p99.9", "cpu"} {
			var shown int
			var ratios, widths []float64
			for _, file := range files {
				var c compare.Comparison
				text, err := os.ReadFile(file)
				if err := errors.Join(err, json.Unmarshal(text, &c)); err != nil {
					return fmt.Errorf("%s: %w", file, err)
				}
				if len(c.Against) == 0 {
					continue
				}
				change := c.Against[0].Change(metric)
				if change == nil || change.Interval == nil {
					continue
				}
				ratios, widths = append(ratios, change.Ratio), append(widths, (change.Interval.High-change.Interval.Low)/2)
				if !change.Interval.Holds(1) {
					shown++
				}
			}
			if n := len(ratios); n > 0 {
				slices.Sort(ratios)
				slices.Sort(widths)
				table.Row("%s\t%s\t%d of %d\t%+.1f %% ± %.1f", kind.name, metric, shown, n, 100*(ratios[n/2]-1), 100*widths[n/2])
				if metric == "throughput" {
					judged = true
					wrong = errors.Join(wrong, trial.Roughly(kind.name+": the ratio of throughputs", ratios[n/2], 1))
				}
			}
		}
	}
	if !judged {
		return fmt.Errorf("%s holds no comparison of throughputs", v.dir)
	}
	return wrong
}
