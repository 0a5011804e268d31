package causes

import (
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"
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
func printTable(out io.Writer, all []*result) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "draw\tnodes\tp99 before\tp99\tnoise\tto name\t%s\t%s\n", programs[0], programs[1])
	for _, r := range all {
		fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\t%s\t%s\t%s\n", r.name, r.nodes, millis(r.baseline), millis(r.tail), millis(r.noise),
			r.expectation(), r.outcome(r.diagnoses[0]), r.outcome(r.diagnoses[1]))
	}
	fmt.Fprint(w, "\nTimes are those of the trial's own PINGs, in ms. Noise is their longest wait outside of the planted stalls.\n\n")
	fmt.Fprintln(w, "\tnamed\tdraws with a wrong cause\tempty draws without a cause\tpairs with both named")
	var errs []error
	for i, program := range programs {
		t := count(all, i)
		fmt.Fprintf(w, "%s\t%d of %d\t%d of %d\t%d of %d\t%d of %d\n", program,
			t.named, t.due, t.wrong, t.planted, t.silent, t.empty, t.bothNamed, t.pairs)
		if !t.meetsBars() {
			errs = append(errs, fmt.Errorf("%s misses a bar", program))
		}
	}
	fmt.Fprintln(w, "bar\t9 of 10\tnone\tall\t-")
	return errors.Join(append(errs, w.Flush())...)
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
