package report

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Overview returns the tables of several runs, with a path for each, and their gates and warnings, but
// not their own reports. width is that of a terminal, or 0.
func Overview(records []*results.Record, paths []string, width int) *human.Document {
	doc := runsOverview(records, paths, width, whole)
	for i, rec := range records {
		name := func(l human.Line) human.Line {
			l.Text = paths[i] + ": " + l.Text
			return l
		}
		doc.Sections = append(doc.Sections, human.Section{Role: human.Answer, Lead: lists.Map(gate.Section(rec.Gates).Lead, name)})
		news, _ := runHeadline(rec).splitNotices(listedNotices(rec))
		for _, n := range news {
			n.Text = paths[i] + ": " + n.Text
			doc.Notices.Add(n)
		}
	}
	return doc
}
