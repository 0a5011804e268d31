package assess

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// If their events decide how long runs last, a figure of the whole run mixes the events with more or
// less quiet time. A slow migration can then even improve the p99. The events' own figures still compare.

// unequalLengths is the ratio of two lengths from which that matters. A smaller one changes the share
// of the events by less than repeated runs do.
const unequalLengths = 1.1

// EventsDecidedLength reports whether a run that was given no length has waited for its events.
func EventsDecidedLength(rec *results.Record) bool { return rec.Config.PlannedSeconds > 0 }

// LengthsDiffer says that the metric covers times of unequal length in some runs, or returns "".
func (m *Metric) LengthsDiffer(runs []*results.Record) string {
	if !slices.ContainsFunc(runs, EventsDecidedLength) || !m.sourceIn(runs[0]).coversWholeRun() {
		return ""
	}
	lengths := lists.Map(runs, func(rec *results.Record) float64 { return rec.Totals.Seconds })
	shortest, longest := slices.Min(lengths), slices.Max(lengths)
	if longest < unequalLengths*shortest {
		return ""
	}
	return fmt.Sprintf("of the whole runs, whose lengths differ (%s to %s): compare the figures of their events", human.Seconds(shortest), human.Seconds(longest))
}

// coversWholeRun reports whether the metric is a mean or a percentile over the measurement.
func (m *Metric) coversWholeRun() bool {
	return m.meanOfRun || (m.latency != nil && !m.during && !m.outside)
}
