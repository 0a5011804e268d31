// Package report holds what the reports of analyze share: how they get all formats,
// their first fields, and the way they print the names of keys. Each report on a keyspace
// is a package below this one. None of them reads an input or knows a flag.
package report

import (
	"encoding/csv"
	"encoding/json"
	"io"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
)

// Report is a report of analyze. For JSON, the report itself is encoded.
type Report interface {
	// Head returns the Header that the report embeds.
	Head() *Header
	// Document returns the report in a readable form, with the answer first.
	Document() *human.Document
	// Sheet returns the report as rows of CSV, beginning with the header.
	Sheet() [][]string
}

// Output returns a report in all its formats. It completes the report's Header.
func Output(r Report) output.Report {
	h := r.Head()
	h.Notices = notice.Merge(h.Notices)
	h.InputDoubts = lists.Map(inputDoubts(h.Notices), keyset.Store)
	return output.Report{
		Document: func(view output.View) *human.Document {
			doc := r.Document()
			h.addTo(doc)
			if view.Medium == human.OnTerminal {
				doc.Title = "" // the user has just typed the command, and needs no title
				doc.More = moreDetails
				doc.WarningsBelowAnswer = true
			}
			return asInstalled(doc)
		},
		Exports: []output.Export{
			{Format: output.CSV, Write: func(w io.Writer) error { return csv.NewWriter(w).WriteAll(h.withColumns(r.Sheet())) }},
			{Format: output.JSON, Write: func(w io.Writer) error { return NewJSONEncoder(w).Encode(r) }},
		},
	}
}

// moreDetails is the last line of a report whose details did not fit on the screen.
const moreDetails = "Add --details for the whole report."

// asInstalled makes the hints in a document name the programs as they are installed.
func asInstalled(doc *human.Document) *human.Document {
	for i := range doc.Notices {
		doc.Notices[i].Text = shell.AsInstalled(doc.Notices[i].Text)
	}
	for _, s := range doc.Sections {
		for _, lines := range [][]human.Line{s.Lead, s.Notes} {
			for i := range lines {
				lines[i].Text = shell.AsInstalled(lines[i].Text)
			}
		}
		for i := range s.Drawing {
			s.Drawing[i] = shell.AsInstalled(s.Drawing[i])
		}
	}
	return doc
}

// NewJSONEncoder returns an encoder that leaves <, > and & in keys unescaped.
func NewJSONEncoder(w io.Writer) *json.Encoder {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder
}

// Commands returns a section of commands to copy. Each has a line of its own, which
// is never wrapped.
func Commands(title string, commands ...string) human.Section {
	return human.Section{Title: title, Drawing: lists.Map(commands, func(command string) string { return "  " + human.Clean(command) })}
}

// Detail returns a section as one that a screen leaves out if it lacks the room.
func Detail(s human.Section) human.Section {
	s.Role = human.Detail
	return s
}
