// Package report holds what the reports of analyze share: how they get all formats,
// their first fields, and the way they print the names of keys. Each command has a package
// of its name next to this one. None of them knows a flag.
//
// A prediction is tested before it is printed: a cache's model on the recorded server, a plan on
// requests that it has not seen.
//
// # Adding a column
//
//  1. Add the value to the struct of the command's rows, which is also its JSON. If summary files
//     must carry it, see the package's part.go and internal/keys/partfile/FIELDS.md.
//  2. In Document, add it to the table for people, whose Numbers, Texts and Names count columns,
//     and with human.Cell.With to its CSV, beside the columns of its topic.
//  3. Name it in docs/reference/reports.md, assert its value in a test, and update the golden files
//     (go test ./cmd/analyze -short -rewrite) and the manual's samples (scripts/docs-commands -update).
//
// # Adding a report
//
//  1. A package next to this one has a struct that embeds [Header] for its notices. Its Document
//     returns the answer, tables and charts; its named tables become csv-NAME, and its summary csv.
//  2. A file in cmd/analyze imitates templates.go: it calls add and validate of its outputFlags,
//     reads the inputs, and ends with p.print.
//  3. newRoot adds the command. A test then asks for a line in reportCases, and for the columns in
//     docs/reference/reports.md.
package report

import (
	"encoding/json"
	"io"
	"sync"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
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
}

// Output returns a report in all its formats. It completes the report's Header.
func Output(r Report) output.Report {
	h := r.Head()
	h.Notices = notice.Merge(h.Notices)
	document := sync.OnceValue(func() *human.Document { // it may have a row for each slot, so all formats share it
		doc := r.Document()
		h.addTo(doc)
		return doc
	})
	return output.Report{
		Document: func(view output.View) *human.Document {
			doc := *document()
			if view.Medium == human.OnTerminal {
				doc.Title = "" // the user has just typed the command, and needs no title
				doc.More = moreDetails
				doc.WarningsBelowAnswer = true
			}
			return &doc
		},
		Exports: []output.Export{
			{Format: output.JSON, Write: func(w io.Writer) error { return NewJSONEncoder(w).Encode(r) }},
		},
	}
}

// moreDetails is the last line of a report whose details did not fit on the screen.
const moreDetails = "Add --details for the whole report."

// NewJSONEncoder returns an encoder that leaves <, > and & in keys unescaped.
func NewJSONEncoder(w io.Writer) *json.Encoder {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder
}

// Commands returns a section of commands to copy. Each has a line of its own, which
// is never wrapped.
func Commands(title string, commands ...string) human.Section {
	return human.Section{Title: title, Drawing: lists.Map(commands, func(command string) string { return "  " + human.Clean(shell.AsInstalled(command)) })}
}

// Detail returns a section as one that a screen leaves out if it lacks the room.
func Detail(s human.Section) human.Section {
	s.Role = human.Detail
	return s
}
