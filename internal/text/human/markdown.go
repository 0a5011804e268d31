package human

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
)

// Markdown writes the document in GitHub's Markdown. It draws charts with
// characters, so that the text needs no other file.
func (d *Document) Markdown(w io.Writer) error { return d.MarkdownWith(w, nil) }

// MarkdownWith is like Markdown, but shows each chart and picture as the image whose
// file name the function returns. The name that it gets is "" for a chart.
func (d *Document) MarkdownWith(w io.Writer, file func(name string, image Image) string) error {
	var out bytes.Buffer
	fmt.Fprintf(&out, "# %s\n", escape(Clean(d.Title)))
	if origin := d.Origin.String(); origin != "" {
		markdownLines(&out, Say(origin))
	}
	medium := InMarkdown
	if file != nil {
		medium = InMarkdownFiles
	}
	sections := d.Filled(medium)
	folds := len(sections) > 0 && sections[0].Role.staysUnfolded()
	var details bytes.Buffer
	for _, s := range sections {
		switch {
		case !folds || s.Role.staysUnfolded():
			s.markdown(&out, file)
		case s.ID == NoticesID: // never folded, since the answer may be wrong without them
			markdownLines(&out, s.Lead)
		default:
			s.markdown(&details, file)
		}
	}
	for i, chapter := range d.Chapters {
		chapter.markdownWarnings(&out, i+1)
		details.WriteByte('\n')
		if err := chapter.MarkdownWith(&details, file); err != nil {
			return err
		}
	}
	fold(&out, "Details", &details)
	_, err := w.Write(out.Bytes())
	return err
}

// markdownWarnings writes the errors and warnings of a chapter that is folded away.
// Its number tells it from others with the same title.
func (d *Document) markdownWarnings(out *bytes.Buffer, number int) {
	prominent := notice.Merge(d.Notices).Prominent()
	if len(prominent) == 0 {
		return
	}
	fmt.Fprintf(out, "\n**%d. %s**\n", number, escape(Clean(d.Title)))
	markdownLines(out, cleanLines(lists.Map(prominent, NoticeLine)))
}

// fold writes Markdown that the reader can unfold, unless it is empty.
func fold(out *bytes.Buffer, summary string, content *bytes.Buffer) {
	if content.Len() > 0 {
		fmt.Fprintf(out, "\n<details><summary>%s</summary>\n%s\n</details>\n", summary, content)
	}
}

func (s *Section) markdown(out *bytes.Buffer, file func(name string, image Image) string) {
	if s.Title != "" {
		fmt.Fprintf(out, "\n## %s\n", escape(s.Title))
	}
	markdownLines(out, s.Lead)
	if len(s.Drawing) > 0 {
		fmt.Fprintf(out, "\n```\n%s\n```\n", strings.Join(s.Drawing, "\n"))
	}
	for _, chart := range s.Charts {
		markdownChart(out, chart, s.Title, file)
	}
	if s.Table != nil {
		s.Table.markdown(out)
	}
	markdownLines(out, s.Notes)
	for _, p := range s.Pictures {
		title := escape(Clean(p.Image.Caption()))
		fmt.Fprintf(out, "\n**%s**\n\n![%s](%s)\n", title, title, file(p.Name, p.Image))
	}
}

// markdownChart writes a chart below its caption, unless the heading says the same.
func markdownChart(out *bytes.Buffer, chart Chart, heading string, file func(name string, image Image) string) {
	caption := Clean(chart.Caption())
	if caption != heading {
		fmt.Fprintf(out, "\n**%s**\n", escape(caption))
	}
	if file != nil {
		fmt.Fprintf(out, "\n![%s](%s)\n", escape(caption), file("", chart))
		return
	}
	text := strings.Join(chart.Text(Style{}), "\n")
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	fmt.Fprintf(out, "\n%s\n%s\n%[1]s\n", fence, text)
}

// markdownLines writes consecutive items as one list, and other lines as
// paragraphs.
func markdownLines(out *bytes.Buffer, lines []Line) {
	listed := false
	for _, l := range lines {
		if !l.Item || !listed {
			out.WriteByte('\n')
		}
		listed = l.Item
		if l.Item {
			out.WriteString(bullet)
		}
		fmt.Fprintln(out, escapeStart(escape(KeepUnits(l.Text))))
		if l.Script != "" {
			const code = "\n      " // indented enough to be code also within an item
			fmt.Fprintln(out, code+strings.ReplaceAll(l.Script, "\n", code))
		}
	}
}

func (t *Table) markdown(out *bytes.Buffer) {
	heads := t.Heads()
	out.WriteByte('\n')
	if heads == nil { // a Markdown table must have a header row
		t.markdownList(out)
		return
	}
	rows := make([][]string, len(t.Rows))
	for r, row := range t.Rows {
		for i, cell := range row {
			rows[r] = append(rows[r], t.Columns[i].markdown(cell))
		}
	}
	out.WriteString(markdownLayout(t.Columns, lists.Map(heads, escape), rows))
}

// markdownList writes a table without headers as a list. Each item has a name,
// a figure and its explanation.
func (t *Table) markdownList(out *bytes.Buffer) {
	for _, row := range t.Rows {
		fmt.Fprintf(out, "%s**%s**", bullet, escape(row[0]))
		before := " "
		for i, cell := range row[1:] {
			if text := t.Columns[i+1].markdown(cell); text != "" {
				out.WriteString(before + text)
				before = ": "
			}
		}
		out.WriteByte('\n')
	}
}

// markdown returns a cell of the column in Markdown.
func (c Column) markdown(cell string) string {
	if c.Kind == NameColumn {
		return code(cell)
	}
	if text := strings.TrimLeft(cell, " "); c.Kind == TextColumn && text != "" {
		indent := strings.Repeat("&nbsp;", len(cell)-len(text)) // rendering drops plain spaces
		return indent + escape(KeepUnits(text))
	}
	return escape(KeepUnits(cell))
}

// markdownEscapes escapes the characters that are special at any position in a
// line of Markdown.
var markdownEscapes = strings.NewReplacer(
	`\`, `\\`, "`", "\\`", "*", `\*`, "_", `\_`, "<", `\<`, ">", `\>`, "[", `\[`, "]", `\]`, "|", `\|`, "~", `\~`, "#", `\#`, "&", `\&`, "$", `\$`)

func escape(text string) string { return markdownEscapes.Replace(text) }

// marks matches the characters that are special only at the start of a line,
// where they begin a list item or underline a heading.
var marks = regexp.MustCompile(`^(\d*)([-+=.)]+)(\s|$)`)

func escapeStart(text string) string { return marks.ReplaceAllString(text, `$1\$2$3`) }

// code returns a cell as inline code, in which GitHub does not replace emoji (as
// in user:100:cart), mentions or links.
func code(text string) string {
	switch {
	case strings.TrimSpace(text) == "":
		return ""
	case strings.Contains(text, `\|`): // GitHub would end the cell there
		return escape(text)
	}
	fence := "`"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	if text[0] == '`' || text[len(text)-1] == '`' || text[0] == ' ' && text[len(text)-1] == ' ' {
		text = " " + text + " "
	}
	return fence + strings.ReplaceAll(text, "|", `\|`) + fence
}
