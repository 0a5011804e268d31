package rehearse

import (
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/results/compare"
)

// gateMetrics returns a method's prediction for each metric that gates may name, in the
// metric's unit, with its range. The value is nil if it was not measured.
var gateMetrics = map[string]func(*Method) (value, low, high *float64){
	"migration": func(m *Method) (_, _, _ *float64) { return m.Seconds, m.SecondsLow, m.SecondsHigh },
	"p99":       func(m *Method) (_, _, _ *float64) { return m.P99DuringUS, m.P99DuringUS, m.P99DuringUS },
	"pause": func(m *Method) (_, _, _ *float64) {
		if m.PauseSeconds == nil {
			return nil, nil, nil
		}
		millis := new(*m.PauseSeconds * 1e3)
		return millis, millis, millis
	},
}

// judge returns the outcome of an absolute gate for the recommended method. A gate holds
// only if all of the range is within its limit, and nothing casts doubt on that.
func (r *Report) judge(g compare.Gate) compare.GateResult {
	out := compare.GateResult{Gate: g.Text, Metric: g.Metric.Name, Unit: g.Metric.Unit, Limit: g.Limit, Outcome: compare.CannotTell}
	m := r.recommended()
	value, low, high := gateMetrics[g.Metric.Name](m)
	if value == nil {
		out.Why = "it was not measured"
		return out
	}
	out.Value = value
	if *low < *high {
		out.Interval = &compare.Interval{Low: *low, High: *high}
	}
	within := func(x float64) bool { return (g.Less && x < g.Limit) || (!g.Less && x > g.Limit) }
	doubts := slices.DeleteFunc(slices.Clone(r.doubts), func(doubt notice.Notice) bool {
		return doubt.Code == disturbed.Code && g.Less && within(*high) // noise only adds time
	})
	switch {
	case len(doubts) > 0:
		out.Why = "the report has doubts: " + strings.TrimSuffix(doubts[0].Text, ".")
	case within(*low) != within(*high):
		out.Why = "the limit lies within the range"
	case !within(*low) && g.Metric.Name != "migration" && m.Verdict == results.ClientBound:
		out.Why = "the load generator lagged, which may have broken the limit by itself"
	case !within(*low):
		out.Outcome = compare.Broken
	case m.Error != "" || len(r.obstacles()) > 0:
		out.Why = "the plan cannot be carried out as it is"
	default:
		out.Outcome = compare.Held
	}
	return out
}
