package plot

import (
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// This file draws the nodes of a Slots chart: their bars, and their ranges as bands.

// The layout of the nodes.
const (
	maxBarNodes = 12   // rows
	barExtremes = 10   // rows, if there are more nodes
	maxNodeName = 21   // letters: an IPv4 address with its port
	nodeRow     = 19.0 // pixels
	minBarRoom  = 80.0 // pixels
	stripHeight = 17.0 // pixels
)

// drawNodes draws a bar for each listed node from the top of an area, and returns where they end.
func (c Slots) drawNodes(out *canvas, area box) (bottom float64) {
	listed := c.listed(maxBarNodes, barExtremes)
	figures := func(n SlotOwner) string {
		if c.Planned {
			return human.Then(strings.TrimSuffix(c.share(n.Before), " %"), strings.TrimSuffix(c.share(n.Load), " %")) + " %"
		}
		return c.share(n.Load)
	}
	var figuresWidth, longest float64
	nameLetters, labels := 0, c.labels(maxNodeName)
	for _, i := range listed {
		if i != leftOut {
			n := c.Nodes[i]
			nameLetters = max(nameLetters, displaywidth.String(labels[i]))
			figuresWidth = max(figuresWidth, boldTextWidth(figures(n)))
			longest = max(longest, n.Load, n.Before, c.fair(n))
		}
	}
	nameLetters = min(nameLetters, int((area.w-minBarRoom-figuresWidth)/boldWidth))
	labels = c.labels(nameLetters)
	namesWidth := float64(nameLetters) * boldWidth
	left := area.x + namesWidth + 2*edge
	length := func(load float64) float64 { return (area.w - namesWidth - figuresWidth - 4*edge) * load / longest }

	y := area.y + textHeight
	for _, i := range listed {
		middle := y + nodeRow/2
		if i == leftOut {
			out.add(`<text x="%s" y="%s" dy="0.32em">%s</text>`, area.x, middle, c.leftOutText(listed))
			y += nodeRow
			continue
		}
		n, text, bar := c.Nodes[i], "value", "load"
		if i == c.Fullest {
			text, bar = "heading", "fullest"
		}
		owned := ""
		if !c.Guessed {
			owned = c.ownedText(i) + ", "
		}
		out.add(`<g><title>%s: %s%s %s</title>`, n.Name, owned, c.Measure, c.format(n.Load))
		out.add(`<text class="%s" x="%s" y="%s" dy="0.32em">%s</text>`, text, area.x, middle, labels[i])
		if c.Planned {
			out.add(`<rect class="before" x="%s" y="%s" width="%s" height="5"/>`, left, y+2, length(n.Before))
			out.add(`<rect class="%s" x="%s" y="%s" width="%s" height="8"/>`, bar, left, y+8, length(n.Load))
		} else {
			out.add(`<rect class="%s" x="%s" y="%s" width="%s" height="%s"/>`, bar, left, middle-barHeight/2, length(n.Load), barHeight)
		}
		out.add(`<path class="fair" d="M%s %sv%s"/>`, left+length(c.fair(n)), y, nodeRow)
		out.add(`<text class="%s" x="%s" y="%s" dy="0.32em" text-anchor="end">%s</text></g>`, text, area.x+area.w, middle, figures(n))
		y += nodeRow
	}

	first := c.Nodes[listed[0]]
	fair := "mean " + c.format(c.fair(first))
	if c.Planned {
		fair = "fair share"
		y += textHeight
		out.add(`<rect class="before" x="%s" y="%s" width="14" height="5"/><text x="%s" y="%s">before</text>`, left, y-7, left+18, y)
		out.add(`<rect class="load" x="%s" y="%s" width="14" height="8"/><text x="%s" y="%s">after</text>`, left+72, y-8, left+90, y)
	}
	x := max(area.x+textWidth(fair)/2, min(left+length(c.fair(first)), area.x+area.w-textWidth(fair)/2))
	out.add(`<text x="%s" y="%s" text-anchor="middle">%s</text>`, x, area.y+textHeight-5, fair)
	return y
}

// band is a stretch of the horizontal axis that one node owns.
type band struct {
	node     int
	from, to float64
	moved    bool // the node gets it by a migration
}

// bands returns the ranges of the nodes, exact to a column. A column of several nodes goes
// to the owner of its hottest slot, so that a hot slot always stands in its node's band.
func (d *slotsDrawing) bands(owners, before []int) (bands []band) {
	if len(d.Nodes) < 2 {
		return nil
	}
	for _, c := range d.columns {
		s := c.hottest
		b := band{node: owners[s], from: d.x(c.first), to: d.x(c.end), moved: before != nil && before[s] != owners[s]}
		if d.Guessed && c.peak == 0 {
			b.node = -1
		}
		if last := len(bands) - 1; last >= 0 && bands[last].node == b.node && bands[last].moved == b.moved {
			bands[last].to = b.to
		} else {
			bands = append(bands, b)
		}
	}
	return slices.DeleteFunc(bands, func(b band) bool { return b.node < 0 })
}

// backdrop shades every second band behind the slots, and highlights those of the fullest
// node. If slots move, these are the bands before that.
func (d *slotsDrawing) backdrop() {
	owners := d.Owners
	if d.OwnersBefore != nil {
		owners = d.OwnersBefore
	}
	for i, b := range d.bands(owners, nil) {
		class := "range"
		if b.node == d.Fullest {
			class = "range fullest"
		} else if i%2 == 1 {
			continue
		}
		d.out.add(`<rect class="%s" x="%s" y="%s" width="%s" height="%s"/>`, class, b.from, d.plot.y, b.to-b.from, d.plot.h)
	}
}

// strips draws the owners below the slots, from y on, and returns where they end.
func (d *slotsDrawing) strips(y float64) (bottom float64) {
	switch {
	case len(d.Nodes) < 2:
		return y
	case d.OwnersBefore == nil:
		return d.strip("node", d.bands(d.Owners, nil), y)
	}
	y = d.strip("before", d.bands(d.OwnersBefore, nil), y)
	return d.strip("after", d.bands(d.Owners, d.OwnersBefore), y+2)
}

// strip draws bands in a row, each with as much of its node's name as fits.
func (d *slotsDrawing) strip(title string, bands []band, y float64) (bottom float64) {
	middle := y + stripHeight/2
	d.out.add(`<text x="%s" y="%s" dy="0.32em" text-anchor="end">%s</text>`, d.plot.x-6, middle, title)
	short := distinctParts(lists.Map(d.Nodes, func(n SlotOwner) string { return n.Name }), "")
	for _, b := range bands {
		class, name, width := "owner", d.Nodes[b.node].Name, b.to-b.from
		if b.moved {
			class = "owner moved"
		} else if b.node == d.Fullest {
			class = "owner fullest"
		}
		d.out.add(`<rect class="%s" x="%s" y="%s" width="%s" height="%s"><title>%s</title></rect>`, class, b.from, y, max(1, width-1), stripHeight, name)
		for _, text := range []string{name, short[b.node]} {
			if textWidth(text)+2*edge <= width {
				d.out.add(`<text class="value" x="%s" y="%s" dy="0.32em" text-anchor="middle">%s</text>`, b.from+width/2, middle, text)
				break
			}
		}
	}
	return y + stripHeight
}
