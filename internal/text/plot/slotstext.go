package plot

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// The limits of the nodes' bars in a terminal.
const (
	maxTextNodes = 16 // rows; a screen gives them at most a third of its height
	textExtremes = 6  // rows, if there are more nodes
	usualColumns = 80 // if the style has no width
	maxTextName  = 28 // columns
	minNodeBar   = 8  // columns
	maxNodeBar   = 24 // columns
)

// The colours of the bars in a terminal, as indices of ansi.
const (
	fullestColour  = 1
	ordinaryColour = 4
)

// Text implements human.Chart. It returns a row for each node, or for the extremes of many.
func (c Slots) Text(style human.Style) []string {
	if len(c.Nodes) == 0 {
		return nil
	}
	maxRows := maxTextNodes
	if style.Height > 0 {
		maxRows = max(textExtremes, min(maxRows, style.Height/3))
	}
	width := max(minColumns, cmp.Or(style.Width, usualColumns))
	listed := c.listed(maxRows, textExtremes)
	table := c.textTable(listed, maxTextName)

	// The cause follows the bar if it fits, if need be instead of the loads. On a screen, the
	// report's first line is in view and names it.
	beside := "  " + human.Clean(c.Cause)
	if c.Cause == "" || style.Height > 0 || table.without(loadColumn).width()+minNodeBar+displaywidth.String(beside) > width {
		beside = ""
	}
	room := width - displaywidth.String(beside)
	table = c.fitted(table, listed, room-minNodeBar)
	room = max(1, min(maxNodeBar, room-table.width()))
	longest := slices.Max(lists.Map(c.Nodes, func(n SlotOwner) float64 { return n.Load }))

	lines := []string{table.row(0)}
	for row, i := range listed {
		if i == leftOut {
			lines = append(lines, " "+c.leftOutText(listed))
			continue
		}
		figures, bar := table.row(row+1), blocks(float64(room)*c.Nodes[i].Load/longest)
		if i != c.Fullest {
			lines = append(lines, figures+paint(style, ordinaryColour, bar))
			continue
		}
		lines = append(lines, figures+paint(style, fullestColour, bar)+beside)
	}
	return lists.Map(lines, func(line string) string { return strings.TrimRight(line, " ") })
}

// textTable holds the columns before the bars, each with its header first.
type textTable [][]string

// The first columns of a textTable.
const (
	nameColumn = iota
	slotsColumn
	loadColumn
)

func (c Slots) textTable(listed []int, nameColumns int) textTable {
	labels := c.labels(nameColumns)
	measure := human.Clean(c.Measure)
	t := textTable{{"node"}, {"slots"}, {measure}, {"of " + measure}, {"× mean"}}
	for _, i := range listed {
		cells := make([]string, len(t))
		if i != leftOut {
			n := c.Nodes[i]
			cells = []string{labels[i], c.ownedText(i), c.format(n.Load), c.share(n.Load), human.Ratio(n.Load / c.fair(n))}
		}
		for k, cell := range cells {
			t[k] = append(t[k], cell)
		}
	}
	if c.Guessed {
		t[slotsColumn] = make([]string, len(listed)+1)
	}
	return t
}

func (t textTable) without(column int) textTable { return slices.Concat(t[:column], t[column+1:]) }

func (t textTable) width() int { return displaywidth.String(t.row(0)) }

// fitted leaves out the loads, then the slots, and then shortens the names, until the table fits.
func (c Slots) fitted(t textTable, listed []int, width int) textTable {
	for _, column := range []int{loadColumn, slotsColumn} {
		if t.width() > width {
			t = t.without(column)
		}
	}
	if over := t.width() - width; over > 0 {
		letters := max(1, widest(t[nameColumn])-over)
		t[nameColumn] = c.textTable(listed, letters)[nameColumn]
		t[nameColumn][0] = cut(t[nameColumn][0], letters)
	}
	return t
}

// row returns a row with its cells aligned, and the gap that follows it.
func (t textTable) row(row int) string {
	text := " "
	for k, cells := range t {
		padding := strings.Repeat(" ", widest(cells)-displaywidth.String(cells[row]))
		if k == nameColumn {
			text += cells[row] + padding + "  "
		} else if cells[0] != "" {
			text += padding + cells[row] + "  "
		}
	}
	return text
}

func widest(cells []string) int { return slices.Max(lists.Map(cells, displaywidth.String)) }

// ownedText returns a node's range of slots, or their number if they are no single range.
func (c Slots) ownedText(node int) string {
	first, last, owned := slices.Index(c.Owners, node), 0, 0
	for s, owner := range c.Owners {
		if owner == node {
			last = s
			owned++
		}
	}
	if owned > 1 && last-first+1 == owned {
		return strconv.Itoa(first) + "-" + strconv.Itoa(last)
	}
	return human.Counted(owned, "slot")
}

// blocks returns a bar of the given length in columns, to an eighth. Only 0 has no bar.
func blocks(length float64) string {
	if !(length > 0) {
		return ""
	}
	eighths := max(1, int(math.Round(8*length)))
	return strings.Repeat("█", eighths/8) + [8]string{"", "▏", "▎", "▍", "▌", "▋", "▊", "▉"}[eighths%8]
}
