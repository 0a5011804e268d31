package human

import (
	"bytes"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// Style configures the output of a document on a terminal.
type Style struct {
	Width int  // maximum width of text and tables; 0 means no limit
	Color bool // whether to use colours
	// Height is the number of rows of the screen that the document is fitted to: see
	// Role. With 0, all sections are written in their order.
	Height int
}

// StyleOf returns the style for w. If w is a terminal, the style has the
// terminal's width and uses colours unless NO_COLOR is set. Otherwise StyleOf
// returns the zero Style.
func StyleOf(w io.Writer) Style {
	width := WidthOf(w)
	return Style{Width: width, Color: width > 0 && os.Getenv("NO_COLOR") == ""}
}

// ScreenOf is like StyleOf, but also sets the height of a terminal. It is the style
// of a command's default output; --details and --format use StyleOf.
func ScreenOf(w io.Writer) Style {
	style := StyleOf(w)
	_, style.Height = sizeOf(w)
	return style
}

// WidthOf returns the number of columns if w is a terminal, and 0 otherwise.
func WidthOf(w io.Writer) int {
	width, _ := sizeOf(w)
	return width
}

// sizeOf returns the columns and rows of a terminal, or zeros if w is none.
func sizeOf(w io.Writer) (width, height int) {
	width, height, err := term.GetSize(int(Descriptor(w)))
	if err != nil {
		return 0, 0
	}
	return width, height
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool { return term.IsTerminal(int(Descriptor(w))) }

// Descriptor returns the file descriptor of w. If there is none, it returns an invalid one,
// as a closed os.File does.
func Descriptor(w io.Writer) uintptr {
	if file, ok := w.(interface{ Fd() uintptr }); ok {
		return file.Fd()
	}
	return ^uintptr(0)
}

// ANSI escape codes.
const (
	bold  = "\x1b[1m"
	plain = "\x1b[0m"
)

var colours = [...]string{Plain: "", Good: "\x1b[32;1m", Fair: "\x1b[33;1m", Bad: "\x1b[31;1m", Strong: bold}

// The beginnings of an item of a list, and of an indented line.
const (
	bullet = "- "
	indent = "  "
)

// Terminal writes the document for a terminal. Titles have their own line, with
// an empty line before each section. If the style has a height, details may be
// left out: see Role.
func (d *Document) Terminal(w io.Writer, style Style) error {
	_, err := w.Write(d.fitted(style))
	return err
}

// printer collects the text of a document for a terminal.
type printer struct {
	Style
	tableWidth int // 0: no limit
	out        bytes.Buffer
}

// sections writes sections that are filled and cleaned.
func (p *printer) sections(sections []Section) {
	for _, s := range sections {
		if s.Title != "" || s.Gap {
			p.gap()
		}
		if s.Title != "" {
			p.line("", s.Title, bold)
		}
		p.lines(s.Lead)
		for _, line := range s.Drawing {
			p.out.WriteString(line + "\n")
		}
		p.charts(s)
		if s.Table != nil {
			for _, part := range s.Table.shortened(p.tableWidth).folded(p.tableWidth) {
				p.out.WriteString(terminalLayout(part.Columns, part.Heads(), part.fitted(p.Width)))
			}
		}
		p.lines(s.Notes)
	}
}

// gap writes an empty line, except at the beginning or after another.
func (p *printer) gap() {
	if p.out.Len() > 0 && !bytes.HasSuffix(p.out.Bytes(), []byte("\n\n")) {
		p.out.WriteByte('\n')
	}
}

// charts writes the charts of a section, set off by empty lines.
func (p *printer) charts(s Section) {
	for i, chart := range s.Charts {
		if i > 0 || len(s.Lead) > 0 || s.Title == "" && p.out.Len() > 0 {
			p.gap()
		}
		if caption := Clean(chart.Caption()); caption != s.Title {
			p.line("", caption, "")
		}
		for _, line := range chart.Text(p.Style) {
			p.out.WriteString(line + "\n")
		}
	}
	if len(s.Charts) > 0 && (s.Table != nil || len(s.Notes) > 0) {
		p.out.WriteByte('\n')
	}
}

func (p *printer) lines(lines []Line) {
	for _, l := range lines {
		mark := ""
		if l.Item {
			mark = bullet
		} else if l.Indented {
			mark = indent
		}
		p.line(mark, l.Text, colours[l.Tone])
		if l.Script != "" {
			p.out.WriteString(l.Script + "\n")
		}
	}
}

// line writes text, wrapped to p.Width. The first line begins with mark, and the
// others are indented by len(mark).
func (p *printer) line(mark, text, colour string) {
	width := p.Width
	if width > len(mark) {
		width -= len(mark)
	}
	for _, part := range Wrap(text, width) {
		part = mark + part
		mark = strings.Repeat(" ", len(mark))
		if p.Color && colour != "" {
			part = colour + part + plain
		}
		p.out.WriteString(part + "\n")
	}
}
