package sweep

import (
	"fmt"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// marks holds the signs of the notes below a table.
var marks = []string{"*", "†", "‡", "§"}

// overview returns the table with which a report begins: a row for each value of the first
// setting, and two columns for each curve.
func (r *Result) overview() human.Section {
	markOf, notes := r.footnotes()
	heads := []string{r.Varied[0].Name}
	for _, c := range r.Curves {
		heads = append(heads, r.columnName(&c), "")
	}
	t := human.NewTable(heads...).Numbers(0)
	hasRatios := false
	for i, value := range r.Varied[0].Values {
		row := []string{value}
		for _, c := range r.Curves {
			p := &c.Points[i]
			figure := human.None
			if e := p.figure(r.Metric); e != nil && e.Kind != assess.Unknown {
				figure = e.text(formatOf(r.metric))
			}
			ratio := ""
			if first := &c.Points[0]; i > 0 && p.isMeasured(r.Metric) && first.isMeasured(r.Metric) {
				ratio = p.over(first, len(c.Points)-1).factor()
			}
			hasRatios = hasRatios || ratio != ""
			row = append(row, figure+markOf[p.LimitedBy], ratio)
		}
		t.Add(row...)
	}
	if hasRatios && r.Rounds < compare.MinRuns {
		notes = append(notes, fmt.Sprintf("× is the ratio to the first row; ~: untested, which needs --runs %d", compare.MinRuns))
	} else if hasRatios {
		notes = append(notes, "× is the ratio to the first row; with ~, chance may explain it")
	}
	return human.Section{Table: t.WithoutEmpty(), Notes: human.Say(notes...)}
}

func (p *Point) isMeasured(metric string) bool { return p.Figures[metric].Kind == assess.Measured }

// columnName returns the name of a curve, without a system that all curves share.
func (r *Result) columnName(c *Curve) string {
	if len(r.journal.Systems) == 1 && len(r.Varied) > 1 {
		return r.Varied[1].at(c.Second)
	}
	return c.Name
}

// footnotes returns the mark of each limit that a point has, and the lines that explain them.
func (r *Result) footnotes() (markOf map[string]string, notes []string) {
	markOf = map[string]string{}
	for _, l := range limitTexts {
		if r.has(func(p Point) bool { return p.LimitedBy == l.limit }) {
			n := len(notes)
			markOf[l.limit] = strings.Repeat(marks[n%len(marks)], 1+n/len(marks))
			notes = append(notes, markOf[l.limit]+" "+l.note)
		}
	}
	return markOf, notes
}
