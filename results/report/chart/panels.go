package chart

import (
	"fmt"
	"strings"
)

// Panels shows several small pictures with the same lines side by side.
type Panels struct {
	ID          string
	Title       string
	Description string
	Panels      []Lines // their titles are drawn above them
	Legend      []Line  // explains the lines of all panels; only Name and Dots are used
	Area        string  // explains the areas; "": there are none
}

// The size of a panel and of its surroundings, in pixels.
const (
	panelWidth  = 286
	panelHeight = 210
	panelHead   = 22
	legendRow   = 24
)

// Draw draws the panels in as many columns as fit into width pixels.
func (c Panels) Draw(width int) string {
	columns := min(max(1, width/panelWidth), max(1, len(c.Panels)))
	each := width / columns
	rows := (len(c.Panels) + columns - 1) / columns
	height := legendRow + rows*(panelHead+panelHeight)
	var b strings.Builder
	begin(&b, c.ID, width, height, c.Title, c.Description)
	c.drawLegend(&b)
	for i, panel := range c.Panels {
		x, y := i%columns*each, legendRow+i/columns*(panelHead+panelHeight)
		fmt.Fprintf(&b, `<text class="heading" x="%d" y="%d">%s</text>`, x+4, y+16, escape(panel.Title))
		panel.ID, panel.Height = fmt.Sprintf("%s-%d", c.ID, i), panelHeight
		fmt.Fprintf(&b, `<svg x="%d" y="%d" width="%d" height="%d">%s</svg>`, x, y+panelHead, each, panelHeight, panel.Draw(each).SVG)
	}
	b.WriteString("</svg>")
	return b.String()
}

func (c Panels) drawLegend(b *strings.Builder) {
	x := 4
	for i, line := range c.Legend {
		x = line.drawLegend(b, i, x)
	}
	if c.Area != "" {
		fmt.Fprintf(b, `<rect class="area" x="%d" y="4" width="22" height="12"/><text x="%d" y="14">%s</text>`, x, x+27, escape(c.Area))
	}
}
