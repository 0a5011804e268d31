package human

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/shell"
)

// NoticesID is the ID of the section with a document's errors and warnings.
const NoticesID = "notices"

var noticeTones = map[notice.Severity]Tone{notice.Error: Bad, notice.Warning: Fair}

// NoticeLine returns a notice as every report and message shows it.
func NoticeLine(n notice.Notice) Line {
	text, script := shell.CutScript(n.Text)
	return Line{Text: string(n.Severity) + ": " + text, Script: script, Item: true, Tone: noticeTones[n.Severity]}
}

// withNotices adds notices to the sections of a document. Notes come last. Errors and
// warnings stand where the reader looks first: below the answer, but on a terminal at
// the end, next to the prompt.
func (d *Document) withNotices(sections []Section, medium Medium) []Section {
	notices := notice.Merge(d.Notices)
	prominent := notices.Prominent()
	warnings := Section{ID: NoticesID, Lead: lists.Map(prominent, NoticeLine)}
	notes := Section{Role: Detail, Lead: lists.Map(notices[len(prominent):], NoticeLine)}
	if medium == OnTerminal && !d.WarningsBelowAnswer {
		return append(sections, filled([]Section{notes, warnings}, medium)...)
	}
	if medium != OnTerminal {
		warnings.Title = "Warnings"
	}
	notes.Title = "Notes"
	at := min(1, len(sections))
	for at < len(sections) && sections[at].Title == "" { // still a part of the answer
		at++
	}
	return slices.Concat(sections[:at], filled([]Section{warnings}, medium), sections[at:], filled([]Section{notes}, medium))
}
