package report

import (
	"io"
	"slices"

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
	c = h.named()
	among := amongSection(c)
	among.Role = human.Detail
	details := "Details: --format table"
	if o.Path != "" {
		details = "Details: loadgen report " + shell.Path(o.Path)
	}
	return writeScreen(w, h.screenNotices(comparisonNotices(c)), o, func(room squeeze) *human.Document {
		answer := []human.Section{h.section(o.Width, room), h.hints(), {Gap: true, Notes: h.conclusions(c)}, gate.Section(c.Gates)}
		return &human.Document{Sections: slices.Concat(answer, departuresOfSides(c, true), []human.Section{among, {Notes: human.Say(details)}})}
	})
}
