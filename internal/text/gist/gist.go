// Package gist puts the reports of several results into one short document. Of each report it
// takes the answer, the main table and the warnings. It chooses among the sections of a
// human.Document by their order and their roles, and never reads their text.
package gist

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Medium is the medium for which a document must be made before Of takes its gist, whichever medium
// shows that later. A page puts tiles in place of its table, and a terminal turns some answers into details.
const Medium = human.InMarkdown

// Gist is the answer of a report, with its main table and its warnings.
type Gist struct {
	Title    string
	Origin   string
	Sections []human.Section // they have only lines and tables
}

// Of returns the gist of a document. Its main table is its first one. The gist has that, what precedes
// it except for details, the later sections with the role human.Answer, and last the warnings.
func Of(doc *human.Document) Gist {
	sections := doc.Filled(Medium)
	main := max(0, slices.IndexFunc(sections, func(s human.Section) bool { return s.Table != nil }))
	g := Gist{Title: doc.Title, Origin: doc.Origin.String()}
	var warnings human.Section
	for i, s := range sections {
		switch {
		case s.ID == human.NoticesID:
			warnings = human.Section{Gap: true, Lead: s.Lead}
		case i == main, i < main && s.Role != human.Detail, s.Role == human.Answer:
			g.add(s)
		}
	}
	g.add(warnings)
	return g
}

// add appends the lines and the table of a section, if it has any. The headings of a summary are
// those of its results, so the title becomes a line.
func (g *Gist) add(s human.Section) {
	if len(s.Lead) == 0 && s.Table == nil && len(s.Notes) == 0 {
		return
	}
	part := human.Section{Layout: s.Layout, Gap: s.Gap, Lead: unlinked(s.Lead), Table: s.Table, Notes: unlinked(s.Notes)}
	if s.Layout == human.Folded {
		part.Layout = human.Flow
	}
	if s.Title != "" {
		part.Gap = true
		part.Lead = slices.Insert(part.Lead, 0, human.Line{Text: s.Title + ":", Tone: human.Strong})
	}
	g.Sections = append(g.Sections, part)
}

// unlinked returns lines without their links, which lead to sections that a gist may lack.
func unlinked(lines []human.Line) []human.Line {
	return lists.Map(lines, func(l human.Line) human.Line {
		l.Link = ""
		return l
	})
}

// Part is a gist in a summary.
type Part struct {
	Gist
	Source string // where the whole report is, such as a folder
}

// Summary returns a document with a numbered heading for each part.
func Summary(parts []Part) *human.Document {
	doc := &human.Document{Title: "Summary of " + human.Counted(len(parts), "result")}
	for i, part := range parts {
		source := part.Source
		if part.Origin != "" {
			source += " · " + part.Origin
		}
		heading := human.Section{Title: fmt.Sprintf("%d. %s", i+1, part.Title), Layout: human.Aside, Lead: human.Say("From " + source)}
		doc.Sections = append(doc.Sections, heading)
		doc.Sections = append(doc.Sections, part.Sections...)
	}
	return doc
}
