package report

import (
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/heads"
	"slotbench/results/tables"
)

// HTML writes the full reports of the records as one self-contained page, side
// by side if there are several.
func HTML(w io.Writer, records []*results.Record, paths []string) error {
	return WriteRuns(w, FormatHTML, records, paths, Options{})
}

// runsPage returns the document for the page of one or more runs, with a path for each.
func runsPage(records []*results.Record, paths []string) *human.Document {
	if len(records) == 1 {
		return runPage(records[0], paths[0])
	}
	doc := runsOverview(records, paths, 0, whole)
	names := lists.Map(heads.OfRuns(records, paths...), heads.Head.String)
	for i, rec := range records {
		chapter := runPage(rec, paths[i])
		answer := chapter.Section(tables.HeadlineID)
		answer.Lead = slices.Insert(answer.Lead, 0, human.Remark(chapter.Title))
		chapter.Title = names[i]
		doc.Chapters = append(doc.Chapters, chapter)
	}
	doc.Sections = append(doc.Sections, runsHeadline(records, paths...).overTimeSection(), sideBySideSection(records, names))
	return doc
}

// runPage returns the document of a run with the additions for a page: a short title,
// the timeline of its events below the answer, the pictures, and the configuration.
func runPage(rec *results.Record, where string) *human.Document {
	h := runHeadline(rec)
	report := withPictures(runDocument(rec, Options{}), rec)
	doc := &human.Document{Title: h.columns[0].soleHead().String() + ", " + rec.Name, Origin: report.Origin, Notices: report.Notices, Commands: report.Commands}
	timeline := pictures(timelineFigures(rec)...)
	onTimeline := func(p human.Picture) bool {
		return slices.ContainsFunc(timeline, func(above human.Picture) bool { return above.Name == p.Name })
	}
	for _, s := range report.Sections {
		s.Pictures = slices.DeleteFunc(s.Pictures, onTimeline)
		switch s.ID {
		case tables.HintsID: // they follow the verdict
			continue
		case sectionVerdict:
			s = h.verdictSection(h.withoutNoise(rec), len(rec.Verdict.Reasons))
			s.Notes = append(s.Notes, briefDiagnosis(h.withoutNoise(rec), pageColumns)...)
			s.Pictures = timeline
		case sectionCertificate, sectionClient:
			s.Layout = human.Folded
		}
		doc.Sections = append(doc.Sections, s)
		if s.ID == sectionVerdict {
			doc.Sections = append(doc.Sections, h.hints())
		}
	}
	doc.Sections = append(doc.Sections, factsSection(rec, where))
	return doc
}

// pageColumns is about the number of characters in a line of a page.
const pageColumns = 120
