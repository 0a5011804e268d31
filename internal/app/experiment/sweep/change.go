package sweep

import (
	"cmp"

	"slotbench/internal/text/human"
	"slotbench/results/compare"
)

// changeHead is the head of the column that compares a system with the first one.
const changeHead = "change"

// changeCell returns by how much the primary metric of a point differs from that of the first system
// with the same values.
func (r *Result) changeCell(c *Curve, i int) string {
	if c.System == r.journal.Systems[0] {
		return ""
	}
	p, base := &c.Points[i], &c.base.Points[i]
	ratio := p.change
	var prefix string
	switch {
	case ratio == nil:
		return human.None
	case p.isLowerBound(r.Metric) && base.isMeasured(r.Metric):
		prefix = "≥"
	case base.isLowerBound(r.Metric) && p.isMeasured(r.Metric):
		prefix = "≤"
	case !p.isMeasured(r.Metric) || !base.isMeasured(r.Metric):
		return human.None
	}
	return ratio.mark() + prefix + human.Change(ratio.Value-1)
}

// sign returns 1 or -1 if a ratio is shown to be above or below 1, and otherwise 0.
func (e *Estimate) sign() int {
	if e == nil || (e.outcome != compare.Better && e.outcome != compare.Worse) {
		return 0
	}
	return cmp.Compare(e.Value, 1)
}

// isWithheld reports whether a ratio allows no conclusion, for another reason than chance.
func (e *Estimate) isWithheld() bool {
	return e != nil && (e.outcome == compare.NoClaim || e.outcome == compare.NotMeasured)
}

// mark returns what precedes a ratio in a table, with the meaning that it has in a comparison.
func (e *Estimate) mark() string {
	switch {
	case e.isWithheld():
		return "?"
	case e.sign() == 0:
		return "~"
	}
	return ""
}
