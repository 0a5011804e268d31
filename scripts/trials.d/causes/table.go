package causes

import (
	"errors"
	"fmt"
	"time"

	"slotbench/scripts/trials.d/trial"
)

func millis(d time.Duration) string { return fmt.Sprintf("%.1f", 1000*d.Seconds()) }

// expectation returns what the programs must name in a draw, or why they need not.
func (r *result) expectation() string {
	switch {
	case r.dominant == nil:
		return "nothing"
	case !r.raised():
		return "(p99 not raised)"
	case !r.shown():
		return "(not shown)"
	}
	return r.dominant.name
}

// printTable prints the draws and the totals. It returns an error if a program misses a bar.
func printTable(all []*result) error {
	var errs []error
	table := trial.NewTable("draw\tnodes\tp99 before\tp99\tnoise\tto name\t" + programs[0] + "\t" + programs[1] + "\tbusy / proc")
	for _, r := range all {
		busy := "-"
		if ratio, known := r.busyRatio(); known {
			busy = fmt.Sprintf("%.3f", ratio)
			if ratio < 0.9 || ratio > 1.1 {
				errs = append(errs, fmt.Errorf("%s: the account's busy time is %s of that in /proc", r.name, busy))
			}
		}
		table.Row("%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\t%s", r.name, r.nodes, millis(r.baseline), millis(r.tail), millis(r.noise),
			r.expectation(), r.outcome(r.diagnoses[0]), r.outcome(r.diagnoses[1]), busy)
	}
	table.Print()
	fmt.Print("\nTimes are those of the trial's own PINGs, in ms. Noise is their longest wait outside of the planted stalls.\n\n")
	for _, r := range all {
		if r.setting == "" {
			continue
		}
		fmt.Printf("%s: with %s, the longest wait goes from %s to %s ms\n", r.name, r.setting, millis(r.longest), millis(r.remedied))
		if raisedFactor*r.remedied > r.longest {
			errs = append(errs, fmt.Errorf("%s: %s does not remove the stall", r.name, r.setting))
		}
	}
	table = trial.NewTable("\tnamed\tdraws with a wrong cause\tempty draws without a cause\tpairs with both named\tfalse all-clears")
	for i, program := range programs {
		t := count(all, i)
		table.Row("%s\t%d of %d\t%d of %d\t%d of %d\t%d of %d\t%d", program,
			t.named, t.due, t.wrong, t.planted, t.silent, t.empty, t.bothNamed, t.pairs, t.allClear)
		if !t.meetsBars() {
			errs = append(errs, fmt.Errorf("%s misses a bar", program))
		}
	}
	table.Row("bar\t9 of 10\tnone\t19 of 20\t-\tnone")
	table.Print()
	return errors.Join(errs...)
}

// firstFailure returns the error of the first program that failed.
func firstFailure(all []*result) error {
	for _, r := range all {
		for _, d := range r.diagnoses {
			if d.failure != nil {
				return fmt.Errorf("%s: %w", r.name, d.failure)
			}
		}
	}
	return nil
}
