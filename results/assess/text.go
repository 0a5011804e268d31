package assess

import (
	"fmt"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
)

// IsShown reports whether a figure says anything. A lower bound of 0 does not.
func (f Figure) IsShown() bool {
	return f.Known && f.Kind != Unknown && (f.Kind != AtLeast || f.Value > 0)
}

// Bound returns the Kind of a value that is no plain measurement, and otherwise "".
func (f Figure) Bound() string {
	if !f.Known || f.Kind == Measured {
		return ""
	}
	return f.Kind
}

// String returns a figure as every table shows it: with its unit, and the mark of a bound.
func (f Figure) String() string {
	switch {
	case !f.Known:
		return human.None
	case !f.IsShown():
		return "unknown"
	case Named(f.Metric).Unit == gate.PerSecond && !Named(f.Metric).ofIterations:
		return f.Mark() + human.Ops(f.Value)
	case f.Metric == "cpu.used":
		return fmt.Sprintf("%s%.2f", f.Mark(), f.Value)
	case Named(f.Metric).redirects: // the mean of several moves
		return f.Mark() + human.MeanCount(f.Value)
	}
	return f.Mark() + gate.Format(f.Value, Named(f.Metric).Unit)
}
