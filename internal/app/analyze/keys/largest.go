package keys

import (
	"cmp"
	"fmt"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/text/human"
)

// largestUnit is the key or hash tag with the most load on a node or thread. It is a fact, and need not explain the skew.
type largestUnit struct {
	Kind  string  `json:"kind"` // key, channel or tag
	Name  string  `json:"name"`
	Share float64 `json:"share"` // of the load of its node or thread
}

// largestOf describes the first of a node's sorted units. It returns nil if there is none, or if a key
// with up to the unknown load may be larger.
func largestOf(sorted []unit, unknown, nodeLoad uint64) *largestUnit {
	if len(sorted) == 0 || sorted[0].load < max(1, unknown) {
		return nil
	}
	u := sorted[0]
	share := min(1, report.Share(u.load, nodeLoad))
	if u.tag != nil {
		return &largestUnit{"tag", tagName(u.tag), share}
	}
	return &largestUnit{u.key.Noun(), keyName(u.key), share}
}

// data returns the columns of csv-table, which are empty if l is nil.
func (l *largestUnit) data() human.Cell {
	known := cmp.Or(l, &largestUnit{})
	return report.If(l != nil, report.Data("largest", known.Name).With("largest_share", known.Share))
}

func (a *attributionReport) causeCell() human.Cell { return causeCell(a.Cause, a.Largest) }

// causeCell returns a cause. For people, the largest unit follows, unless it is nil.
func causeCell(cause string, l *largestUnit) human.Cell {
	cell := human.Text("cause", cause)
	if l != nil { // the name comes last, since a narrow screen cuts the text
		cell.Text += fmt.Sprintf("; largest %s (%s of it): %s", l.Kind, human.Percent(l.Share), report.Shorten(l.Name))
	}
	return cell
}
