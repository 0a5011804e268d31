package migrate

import (
	"cmp"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/compare"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// answer holds the sections with which the comparison of one size begins.
type answer struct {
	conditions, verdict, table, hints, conclusion human.Section

	figures human.Section // only on a page
	reasons human.Section // the warnings that follow from the verdict
	notices notice.List
}

// terminalWidth is that of the table, unless a terminal has its own.
const terminalWidth = 80

func (s sized) answer(view output.View) (a answer) {
	if s.Comparison == nil { // the rows say why
		failed := human.Line{Text: "No move of " + human.Counted(s.keys, "key") + " succeeded.", Tone: human.Bad}
		return answer{verdict: human.Section{Lead: []human.Line{failed}}, notices: compare.RunNotices(s.Sides)}
	}
	switch view.Medium {
	case human.OnTerminal:
		view.Width = cmp.Or(view.Width, terminalWidth)
	case human.OnPage:
		a.figures = *s.Output().Document(view).Section(tables.MainFiguresID)
	}
	view.Medium = human.OnTerminal // the table is the same everywhere
	whole := s.Output().Document(view)
	a.conditions = *whole.Section(tables.ConditionsID)
	a.verdict = *whole.Section(verdict.ID)
	a.table = *whole.Section(tables.HeadlineID)
	a.table.Gap = a.table.Gap && view.Height == 0 // a screen needs the row for the table
	a.hints = *whole.Section(tables.HintsID)
	a.conclusion = *whole.Section(tables.ConclusionID)
	a.reasons = *whole.Section(verdict.DetailsID)
	if s.Comparison.Sides[0].Runs == 1 { // the conclusion only suggests --runs
		a.conclusion.Role = human.Detail
	}
	// The rows report failures. The loads differ only in the strategy and in what the heads show.
	a.notices = whole.Notices.Where(func(n notice.Notice) bool {
		return n.Code != tables.SystemFailed.Code && n.Code != tables.LoadDiffers.Code
	})
	return a
}

// asOneRun gives the only system and size the shape of a run: a terminal has the system in its
// title, and the verdict stands only above the table.
func (a *answer) asOneRun(doc *human.Document, view output.View) {
	if view.Medium == human.OnTerminal {
		doc.Title = a.conditions.Lead[0].Text + ", moving slots under load"
		a.conditions.Lead = a.conditions.Lead[1:]
	}
	if len(a.verdict.Lead) > 0 {
		a.table.Table.Rows = slices.DeleteFunc(a.table.Table.Rows, func(row []string) bool { return row[0] == "verdict" })
	}
}

// asDetail returns the answer as one section below that of a larger size, whose conditions are the same.
func (a answer) asDetail(title string) human.Section {
	s := human.Section{Role: human.Detail, Title: title, Table: a.table.Table, Notes: a.table.Notes}
	if len(a.verdict.Lead) > 1 { // otherwise the table's row says as much
		s.Lead = a.verdict.Lead
	}
	if a.conclusion.Role != human.Detail {
		s.Notes = slices.Concat(s.Notes, a.conclusion.Notes)
	}
	return s
}
