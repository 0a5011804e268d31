package report

import (
	"io"

	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results/compare"
)

// ComparisonSummary writes what a person needs right after a comparison, on one
// screen: the main figures of all sides in one table, the conclusions, the gates,
// and the warnings that cast doubt on them. Comparison writes everything.
func ComparisonSummary(w io.Writer, c *compare.Comparison, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	h := comparisonHeadline(c)
	c = byHeads(c)
	among := amongSection(c)
	among.Role = human.Detail
	details := "Details: --format table"
	if o.Path != "" {
		details = "Details: loadgen report " + shell.Word(o.Path)
	}
	doc := &human.Document{Sections: []human.Section{h.section(o.Width), {Gap: true, Notes: conclusions(c)}, gate.Section(c.Gates)}}
	doc.Sections = append(doc.Sections, departuresOfSides(c, true)...)
	doc.Sections = append(doc.Sections, among, human.Section{Notes: human.Say(details)})
	return writeScreen(w, doc, h.screenNotices(comparisonNotices(c)), o)
}
