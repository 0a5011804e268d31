// Package unfriendly checks the time and memory of analyze on keys that are hard to group.
package unfriendly

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const unfriendlyUsage = `Gives "analyze keys" a dump of each of ten shapes of keys, through a pipe.

  scripts/trials unfriendly                 a million keys and ten million; takes some minutes
  scripts/trials unfriendly -times 0        only a million
  scripts/trials unfriendly slugs binary    only these shapes
  scripts/trials unfriendly -write slugs    writes the dump to standard output

It fails if a million keys take more than 5 s of CPU time or 200 MB, if ten
times as many take more than twelve times as long, or if analyze needs more than
a second to end after Ctrl-C. Only the last depends on a quiet machine.

`

// The limits, for a million keys.
const (
	maxCPU    = 5 * time.Second
	maxMB     = 200
	maxGrowth = 1.2 // of the time for each key
	maxEnding = time.Second
)

type unfriendlyOptions struct {
	keys, times int
	write       bool
}

// cost is what one run of analyze took.
type cost struct {
	wall, cpu time.Duration
	peak      int64 // bytes of memory
}

// Define defines the flags of the trial unfriendly, and returns it.
func Define(flags *flag.FlagSet) trial.Trial {
	var o unfriendlyOptions
	flags.IntVar(&o.keys, "keys", 1_000_000, "number of keys")
	flags.IntVar(&o.times, "times", 10, "also try this many times as many keys; 0: do not")
	flags.BoolVar(&o.write, "write", false, "write the dump of one shape, and try nothing")
	trial.DefineCoarse(flags)
	return trial.WithArgs(unfriendlyUsage, o.run)
}

func (o *unfriendlyOptions) run(ctx context.Context, names []string) error {
	chosen := slices.DeleteFunc(slices.Clone(unfriendlyShapes), func(s shape) bool { return len(names) > 0 && !slices.Contains(names, s.name) })
	if len(chosen) < len(names) || o.keys < 1 || o.write && len(chosen) != 1 {
		return fmt.Errorf("want a number of keys, and names of shapes as the trial prints them: %w", trial.ErrUsage)
	}
	if o.write {
		return chosen[0].write(os.Stdout, o.keys)
	}
	var failed []string
	table := trial.LiveTable("shape      \tCPU s\tMB  \tCtrl-C s\twith more keys")
	for _, s := range chosen {
		holds, err := o.try(ctx, table, s)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		if !holds {
			failed = append(failed, s.name)
		}
	}
	if len(failed) > 0 {
		return trial.Verdict(fmt.Errorf("beyond the limits: %s", strings.Join(failed, ", ")))
	}
	return nil
}

// try prints the row of a shape, and reports whether it is within the limits.
func (o *unfriendlyOptions) try(ctx context.Context, table *trial.Table, s shape) (bool, error) {
	few, err := o.measure(ctx, s, o.keys, false)
	if err != nil {
		return false, err
	}
	stopped, err := o.measure(ctx, s, o.keys, true)
	if err != nil {
		return false, err
	}
	holds := few.cpu <= maxCPU && few.peak/1e6 <= maxMB && stopped.wall <= maxEnding
	more := ""
	if o.times > 0 {
		many, err := o.measure(ctx, s, o.times*o.keys, false)
		if err != nil {
			return false, err
		}
		growth := many.cpu.Seconds() / few.cpu.Seconds()
		holds = holds && growth <= maxGrowth*float64(o.times) && many.peak/1e6 <= maxMB
		more = fmt.Sprintf("%.1f times as long, %d MB", growth, many.peak/1e6)
	}
	table.Row("%s\t%.2f\t%d\t%.2f\t%s", s.name, few.cpu.Seconds(), few.peak/1e6, stopped.wall.Seconds(), more)
	return holds, nil
}

// measure runs analyze on n keys. If interrupt is set, it presses Ctrl-C after
// the last key, when analyze has the most to do for its partial report, and
// returns only the time from then on.
func (o *unfriendlyOptions) measure(ctx context.Context, s shape, n int, interrupt bool) (cost, error) {
	var report, complaints bytes.Buffer
	cmd := exec.CommandContext(ctx, trial.Program("analyze"), "keys", "-", "--format", "json")
	cmd.Stdout, cmd.Stderr = &report, &complaints
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return cost{}, err
	}
	err = s.write(in, n)
	last := time.Now()
	if interrupt {
		err = errors.Join(err, cmd.Process.Signal(os.Interrupt))
		_ = cmd.Wait() // an interrupted analyze exits with an error
		return cost{wall: time.Since(last)}, err
	}
	if err = errors.Join(err, in.Close(), cmd.Wait()); err != nil {
		return cost{}, fmt.Errorf("%w: %s", err, &complaints)
	}
	used := cost{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), peak: trial.Result{State: cmd.ProcessState}.PeakBytes()}
	return used, checkTotal(report.Bytes(), n)
}

// checkTotal returns an error unless the kinds of a report add up to n keys.
func checkTotal(text []byte, n int) error {
	var report struct {
		Prefixes struct{ Tree []struct{ Keys int } }
	}
	if err := json.Unmarshal(text, &report); err != nil {
		return err
	}
	sum := 0
	for _, row := range report.Prefixes.Tree {
		sum += row.Keys
	}
	if sum != n {
		return fmt.Errorf("the kinds have %d keys, want %d", sum, n)
	}
	return nil
}
