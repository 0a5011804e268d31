package report

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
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
	doc := runsOverview(records, paths)
	names := runNames(records, paths)
	for i, rec := range records {
		chapter := runPage(rec, paths[i])
		answer := &chapter.Sections[0]
		answer.Lead = slices.Insert(answer.Lead, 0, human.Remark(chapter.Title))
		chapter.Title = names[i]
		doc.Chapters = append(doc.Chapters, chapter)
	}
	doc.Sections = append(doc.Sections, sideBySideSection(records, names))
	return doc
}

// runNames returns the names of several runs: a number, followed by the run's folder.
// If its path is empty, the workload and target replace the folder.
func runNames(records []*results.Record, paths []string) (names []string) {
	for i, rec := range records {
		name := rec.Name + " on " + ProductText(tables.Product(rec.Target))
		if paths[i] != "" {
			name = path.Base(strings.TrimSuffix(paths[i], "/"+results.RunFile))
		}
		names = append(names, human.Clean(fmt.Sprintf("%d: %s", i+1, name)))
	}
	return names
}

// runPage returns the document of a run with the additions for a page: a short title,
// the timeline of its events below the answer, the pictures, and the configuration.
func runPage(rec *results.Record, where string) *human.Document {
	doc := &human.Document{Title: systemName(rec) + ", " + rec.Name, Origin: tables.Origin(rec), Notices: listedNotices(rec)}
	timeline := pictures(timelineFigures(rec)...)
	onTimeline := func(p human.Picture) bool {
		return slices.ContainsFunc(timeline, func(above human.Picture) bool { return above.Name == p.Name })
	}
	first := min(1, len(timeline))
	for _, s := range withPictures(runDocument(rec, Options{}), rec).Sections {
		s.Pictures = slices.DeleteFunc(s.Pictures, onTimeline)
		switch s.ID {
		case sectionVerdict:
			doc.Sections = append(doc.Sections, pageAnswer(rec, timeline[:first])...)
			continue
		case sectionMeasured:
			s = human.Section{Layout: human.Cards, Table: s.Table, Pictures: timeline[first:]}
		case sectionCertificate, sectionClient:
			s.Layout = human.Folded
		}
		doc.Sections = append(doc.Sections, s)
	}
	doc.Sections = append(doc.Sections, factsSection(rec, where))
	return doc
}

// pageColumns is about the number of characters in a line of a page.
const pageColumns = 120

// pageAnswer returns the answer with the verdict and all its reasons. These follow the
// timeline, so that it is on the first screen.
func pageAnswer(rec *results.Record, timeline []human.Picture) []human.Section {
	answer := slices.Concat(human.Say(answerText(rec)+"."), verdictLines(rec), briefDiagnosis(rec, pageColumns))
	return []human.Section{{Lead: answer, Pictures: timeline}, {Lead: reasonLines(rec, len(rec.Verdict.Reasons))}}
}
