package human

import (
	"errors"
	"strings"

	"github.com/olekukonko/tablewriter"
	"github.com/olekukonko/tablewriter/renderer"
	"github.com/olekukonko/tablewriter/tw"

	"slotbench/internal/base/lists"
)

// tablewriter pads and aligns the cells. They reach it escaped, folded and wrapped: it
// escapes only pipes, and its own limit on the width would cut numbers.

// terminalLayout returns a table without borders. Two spaces between columns are easy
// to read, and grep and awk can process the lines. A cell may have several lines.
func terminalLayout(columns []Column, heads []string, rows [][]string) string {
	bare := tw.Rendition{Borders: tw.BorderNone, Settings: tw.Settings{Lines: tw.LinesNone, Separators: tw.SeparatorsNone}}
	var text strings.Builder
	for line := range strings.Lines(layOut(renderer.NewBlueprint(bare), columns, heads, rows)) {
		text.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return text.String()
}

// markdownLayout returns a table whose columns are aligned in the raw text too.
func markdownLayout(columns []Column, heads []string, rows [][]string) string {
	return layOut(renderer.NewMarkdown(), columns, heads, rows)
}

func layOut(style tw.Renderer, columns []Column, heads []string, rows [][]string) string {
	var text strings.Builder
	table := tablewriter.NewTable(&text,
		tablewriter.WithRenderer(style),
		tablewriter.WithAlignment(lists.Map(columns, alignment)),
		tablewriter.WithHeaderAutoFormat(tw.Off),
		tablewriter.WithHeaderAutoWrap(tw.WrapNone),
		tablewriter.WithRowAutoWrap(tw.WrapNone),
		tablewriter.WithTrimSpace(tw.Off),
		tablewriter.WithTrimLine(tw.Off),
		tablewriter.WithEastAsian(tw.Off)) // as in folding, and whatever the locale is
	if heads != nil {
		table.Header(heads)
	}
	if err := errors.Join(table.Bulk(rows), table.Render()); err != nil {
		panic("human: laying out strings in memory: " + err.Error())
	}
	return text.String()
}

func alignment(c Column) tw.Align {
	if c.Kind == NumberColumn {
		return tw.AlignRight
	}
	return tw.AlignLeft
}
