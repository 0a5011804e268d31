package report

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/heads"
	"slotbench/results/overtime"
	"slotbench/results/tables"
)

// runsPage returns the document for the page of one or more runs, with a path for each.
func runsPage(records []*results.Record, paths []string) *human.Document {
	if len(records) == 1 {
		return runPage(records[0], paths[0])
	}
	doc := runsOverview(records, paths, 0, whole)
	names := lists.Map(heads.OfRuns(records, paths...), heads.Head.String)
	for i, rec := range records {
		chapter := runPage(rec, paths[i])
		conditions := chapter.Section(tables.ConditionsID)
		conditions.Lead = slices.Insert(conditions.Lead, 0, human.Remark(chapter.Title))
		chapter.Title = names[i]
		doc.Chapters = append(doc.Chapters, chapter)
	}
	h := runsHeadline(records, paths...)
	h.leadWith(doc, h.mainFigures(), h.overTimeSection())
	doc.Sections = append(doc.Sections, sideBySideSection(records, names))
	return doc
}

// runPage returns the document of a run with the additions for a page: a short title, the main
// figures, the pictures, and the configuration.
func runPage(rec *results.Record, where string) *human.Document {
	h := runHeadline(rec)
	doc := withPictures(runDocument(rec, Options{}), rec)
	doc.Title = h.columns[0].soleHead().String() + ", " + rec.Name

	figures := h.mainFigures()
	figures.Notes = slices.Concat(figures.Notes, errorsSection(rec, summaryExamples).Notes, h.stallLines(pageColumns))
	overTime := human.Section{Pictures: pictures(timelineFigures(rec)...)}
	var byNode human.Section
	if nodes := doc.Section(overtime.NodesName); nodes != nil && hadEvents(rec) {
		overTime.Pictures = append(overTime.Pictures, nodes.Pictures...)
		byNode.Notes = nodes.Lead
		*nodes = human.Section{}
	}
	isAbove := func(p human.Picture) bool {
		return slices.ContainsFunc(overTime.Pictures, func(above human.Picture) bool { return above.Name == p.Name })
	}
	for i := range doc.Sections {
		s := &doc.Sections[i]
		s.Pictures = slices.DeleteFunc(s.Pictures, isAbove)
		switch s.ID {
		case sectionErrors: // they follow the main figures
			*s = human.Section{}
		case sectionCertificate, sectionClient:
			s.Layout = human.Folded
		}
	}
	h.leadWith(doc, figures, overTime, byNode)
	doc.Sections = append(doc.Sections, factsSection(rec, where))
	return doc
}

// pageColumns is about the number of characters in a line of a page.
const pageColumns = 120
