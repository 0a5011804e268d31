package assess

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
)

// WithLessWork returns the assessment of a run that was spared work, for a reason that only other runs
// show. Its speed and its CPU time are then the best that the target may have.
func (a *Assessment) WithLessWork(why notice.Notice) *Assessment {
	flattered := finding{Notice: why}.with(ByMethod, func(m *Metric, value float64) Range {
		switch {
		case m.Unit == gate.PerSecond:
			return atMost(m, value)
		case m.Unit == gate.Micros || m.Unit.IsCPUTime():
			return atLeast(m, value)
		}
		return exactly(value)
	})
	return &Assessment{Verdict: a.Verdict, rec: a.rec, findings: append(slices.Clone(a.findings), flattered)}
}
