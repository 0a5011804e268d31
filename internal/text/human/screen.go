package human

import (
	"bytes"
	"cmp"
	"slices"
)

// Role says what happens to a section if its document is taller than the screen. Pipes,
// files and other formats have no height, and get every section.
type Role int

// The roles.
const (
	Body   Role = iota // is always shown, so a report keeps these short
	Detail             // is left out if there is no room, the last one first
	// Answer is like Body, and is also shown in a summary of several results. If the first section
	// is Answer or Evidence, Markdown folds those with another role.
	Answer
	Evidence // is like Answer, but a summary of several results has no room for it
)

// staysUnfolded reports whether Markdown shows a section above the details that it folds.
func (r Role) staysUnfolded() bool { return r == Answer || r == Evidence }

// promptRows is the number of rows that the shell needs below the output.
const promptRows = 1

// Fits reports whether the document fits on a screen, if need be without its details.
// It is public through results/report.
func (d *Document) Fits(style Style) bool { return style.fits(d.fitted(style)) }

func (s Style) fits(text []byte) bool {
	return s.Height <= 0 || bytes.Count(text, []byte("\n"))+promptRows <= s.Height
}

// fitted returns the text of the document for a terminal.
func (d *Document) fitted(style Style) []byte {
	sections := d.Filled(OnTerminal)
	more := ""
	for {
		text := d.text(style, sections, more)
		last := lastDetail(sections)
		if style.fits(text) || last < 0 {
			return text
		}
		sections = slices.Delete(sections, last, last+1)
		more = d.More
	}
}

// lastDetail returns the index of the last section with the role Detail, or -1.
func lastDetail(sections []Section) int {
	for i, s := range slices.Backward(sections) {
		if s.Role == Detail {
			return i
		}
	}
	return -1
}

// text returns the title, the sections, the line more, and the closing lines.
func (d *Document) text(style Style, sections []Section, more string) []byte {
	p := &printer{Style: style, tableWidth: cmp.Or(style.Width, d.TableWidth)}
	if d.Title != "" {
		p.line("", Clean(d.Title), bold)
	}
	p.sections(sections)
	if more != "" {
		p.line("", Clean(more), "")
	}
	p.sections(filled([]Section{{Notes: d.Closing}}, OnTerminal))
	return p.out.Bytes()
}
