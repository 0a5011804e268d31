package main

import (
	"github.com/spf13/pflag"

	"slotbench/internal/app/analyze/diff"
	"slotbench/internal/keys/keyset"
)

// validateGates parses the gates, and checks that their metrics can be computed. It
// reports whether the maxmemory of the running servers must stand in for --node-memory.
func (o *diffOptions) validateGates(f *faults, flags *pflag.FlagSet) (byMaxmemory bool) {
	var err error
	if o.compare.Gates, err = o.gates.Parse(diff.GateMetrics); err != nil {
		f.addf("%w", err)
	}
	for _, g := range o.compare.Gates {
		switch {
		case g.Metric == diff.Growth, flags.Changed("node-memory"):
		case g.Metric == diff.Full && keyset.IsLive(o.inputs[1][0]) && !flags.Changed("headroom"):
			byMaxmemory = true
		default:
			f.addf("--gate %q: it needs --node-memory", g.Text)
		}
	}
	return byMaxmemory
}
