package compare

import (
	"cmp"

	"slotbench/internal/text/gate"
	"slotbench/results/assess"
)

// margin holds the factors by which the ranges of two figures widen their ratio. Delays are not
// among them, since they often hit both sides alike; see bias.
type margin struct {
	low, high float64
	why       string
	noRatio   bool // the ratio of the two values means nothing
}

func marginOf(base, other *Summary, m *assess.Metric) margin {
	from, to := base.qualified(m).Only(assess.Caveat.IsOwn), other.qualified(m).Only(assess.Caveat.IsOwn)
	why := func(s *Summary, f assess.Figure) string {
		if len(f.Caveats) == 0 {
			return ""
		}
		return "for " + s.title() + ", " + cmp.Or(f.Why, f.Caveats[0].Text)
	}
	twoBounds := from.Mark() != "" && to.Mark() != "" && to.Low <= from.High && from.Low <= to.High
	widened := margin{
		low:     (to.Low / to.Value) / (from.High / from.Value),
		high:    (to.High / to.Value) / (from.Low / from.Value),
		why:     why(base, from),
		noRatio: twoBounds || from.Kind == assess.Chosen || to.Kind == assess.Chosen,
	}
	if to.Why != "" || widened.why == "" {
		widened.why = why(other, to)
	}
	return widened
}

// possible returns the ratios that the interval and the margin allow together.
func (change *Change) possible() gate.Interval {
	return gate.Interval{Low: change.Interval.Low * change.margin.low, High: change.Interval.High * change.margin.high}
}
