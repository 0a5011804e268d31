package report

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// Every page of runs begins in the same order, so that one window shows its answer:
//
//	conditions, verdict, conclusions and gates
//	main figures
//	charts over time
//	warnings, the table, and all else

// leadWith rearranges a document for a page. answer follows the verdict and the gates.
func (h *headline) leadWith(doc *human.Document, answer ...human.Section) {
	take := func(id string) (s human.Section) {
		if at := slices.IndexFunc(doc.Sections, func(s human.Section) bool { return s.ID == id }); at >= 0 {
			s = doc.Sections[at]
			doc.Sections = slices.Delete(doc.Sections, at, at+1)
		}
		return s
	}
	top := []human.Section{take(tables.ConditionsID), take(verdict.ID), take(tables.ConclusionID), take(gate.TableName), takeUrgent(doc)}
	table := doc.Section(tables.HeadlineID)
	table.Title = "Results"
	if h.hasRemarks() { // the title of the page names the system
		for i := range table.Table.Columns {
			table.Table.Columns[i].Head = ""
		}
	}
	doc.Sections = slices.Concat(top, answer, doc.Sections)
	doc.Origin.Subject = ""
}

// fewWarnings is the number of warnings that leave room for the main figures and a chart below them.
const fewWarnings = 2

// takeUrgent moves the errors and warnings from a document's notices into a section. If they are
// many, it takes only the errors and the warnings of lost data, and links to the others.
func takeUrgent(doc *human.Document) (s human.Section) {
	areFew := len(notice.Merge(doc.Notices).Prominent()) <= fewWarnings
	isUrgent := func(n notice.Notice) bool {
		return n.IsProminent() && (areFew || n.Severity == notice.Error || notice.WarnsOfLoss(n))
	}
	s.Lead = lists.Map(notice.Merge(doc.Notices.Where(isUrgent)), human.NoticeLine)
	doc.Notices = doc.Notices.Where(func(n notice.Notice) bool { return !isUrgent(n) })
	if n := len(notice.Merge(doc.Notices).Prominent()); n > 0 {
		s.Lead = append(s.Lead, human.Line{Text: "Read the " + human.Counted(n, "warning") + " first.", Indented: true, Link: human.NoticesID})
	}
	return s
}
