package report

import (
	"io"
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// ComparisonSummary writes what a person needs right after a comparison, on one
// screen: the verdict, the conclusions, the main figures of all sides in one table, the gates,
// and the warnings that cast doubt on them. Comparison writes everything.
func ComparisonSummary(w io.Writer, c *compare.Comparison, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	closing := human.Say("Details: --format table")
	if o.Path != "" {
		closing = tables.Closing(o.Path, o.Page)
	}
	if len(c.Tests) > 0 { // every test keeps its row, even if the screen is too low
		s := newSuite(c)
		doc, _ := s.answer(output.View{Medium: human.OnTerminal, Style: o.style()})
		doc.Notices = tables.ForScreen(doc.Notices.Prominent().Where(s.affectsAnswer), o.Height)
		doc.Closing = closing
		return doc.Terminal(w, o.style())
	}
	h := comparisonHeadline(c).within(withoutPublished)
	h.onScreen = true
	c = h.named()
	among := amongSection(c)
	among.Role = human.Detail
	conclusions := h.conclusions(c)
	warnings := h.screenNotices(c.Notices).Where(func(n notice.Notice) bool {
		return !slices.ContainsFunc(conclusions, func(l human.Line) bool { return strings.Contains(l.Text, n.Text) })
	})
	return writeScreen(w, warnings, o, func(room squeeze) *human.Document {
		table := h.within(room)
		answer := append(table.withConclusions(c, o.Width, room), table.gatesSection(c.Gates))
		sections := slices.Concat(answer, departuresOfSides(c, true), []human.Section{among})
		if room < withoutByCommand {
			sections = append(sections, table.byCommand(human.Body)...)
		}
		if room < withoutCommands {
			sections = append(sections, table.outcomesSection())
		}
		doc := &human.Document{Sections: sections, Closing: closing}
		if len(c.Against) > 0 && room < withoutCommands { // the table's head has the names too
			doc.Title = sidesTitle(c)
		}
		return doc
	})
}
