package plot

import (
	"fmt"
	"math"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// The layout of a Slots chart, in pixels.
const (
	slotsLeft    = 48.0 // for the labels of the vertical axis
	slotsHeight  = 130.0
	hotLabelRoom = 24.0 // above the highest slot
	legendIndent = 14.0
	minColumn    = 0.9
	nodesWidth   = 300.0
	panelGap     = 28.0
)

// From logFactor times the median column's peak, the axis is logarithmic. On a linear one,
// that column would be less than five pixels high.
const logFactor = 30

// SVG implements human.Chart. The nodes stand beside the slots, or on a narrow screen above them.
func (c Slots) SVG(id string, width int) string {
	var out canvas
	top := 0.0
	letters := int((float64(width) - 2*edge) / letterWidth)
	for _, line := range human.Wrap(human.Clean(c.Finding), letters) {
		top += textHeight
		out.add(`<text class="value" x="%s" y="%s">%s</text>`, edge, top-5, cut(line, letters))
	}
	top += 2 * edge

	area, bottom := box{edge, top, float64(width) - 2*edge, 0}, 0.0
	switch {
	case len(c.Nodes) < 2:
	case area.w < 2*nodesWidth+panelGap:
		area.y = c.drawNodes(&out, area) + 3*edge
	default:
		area.w -= nodesWidth + panelGap
		bottom = c.drawNodes(&out, box{area.x + area.w + panelGap, top, nodesWidth, 0})
	}
	if len(c.Loads) > 0 {
		bottom = max(bottom, c.drawSlots(&out, area))
	}
	return out.picture(id, width, bottom+edge, c.Title, c.Finding)
}

// slotsDrawing is the part of a Slots chart that has the slots on its horizontal axis.
type slotsDrawing struct {
	Slots
	out     *canvas
	plot    box
	columns []slotColumn
	hot     []int
	y       Scale
}

// drawSlots draws the slots from the top of an area, and returns where they end.
func (c Slots) drawSlots(out *canvas, area box) (bottom float64) {
	d := slotsDrawing{Slots: c, out: out, plot: box{area.x + slotsLeft, area.y, area.w - slotsLeft, hotLabelRoom + slotsHeight}}
	d.columns = c.columns(int(d.plot.w / minColumn))
	d.y = d.scale()

	d.backdrop()
	for _, t := range d.y.Ticks {
		out.add(`<path class="grid" d="M%s %sh%s"/>`, d.plot.x, d.y.At(t.At), d.plot.w)
		out.add(`<text class="tick" x="%s" y="%s" dy="0.32em" text-anchor="end">%s</text>`, d.plot.x-6, d.y.At(t.At), t.Label)
	}
	d.outline("peaks", func(c slotColumn) float64 { return c.peak })
	d.outline("load", func(c slotColumn) float64 { return c.mean })

	bottom = d.strips(d.floor()+2) + 15
	const parts = 4
	for i, anchor := range [parts + 1]string{"start", "middle", "middle", "middle", "end"} {
		s := i * len(c.Loads) / parts
		out.add(`<text class="tick" x="%s" y="%s" text-anchor="%s">%d</text>`, d.x(s), bottom, anchor, min(s, len(c.Loads)-1))
	}
	out.add(`<text x="%s" y="%s" text-anchor="end">slot</text>`, d.plot.x-6, bottom)
	bottom += textHeight + edge
	d.legend(bottom)
	d.hot = c.hotSlots(d.columns)
	for i, s := range d.hot {
		bottom = d.pin(s, i+1, bottom)
	}
	return bottom
}

// x returns the left edge of a slot.
func (d *slotsDrawing) x(slot int) float64 {
	return d.plot.x + d.plot.w*float64(slot)/float64(len(d.Loads))
}

func (d *slotsDrawing) floor() float64 { return d.plot.y + d.plot.h }

// top returns where a column with the given load ends. Any load is at least a pixel high.
func (d *slotsDrawing) top(load float64) float64 {
	if !(load > 0) {
		return d.floor()
	}
	return min(d.y.At(load), d.floor()-1)
}

func (d *slotsDrawing) scale() Scale {
	axis, extent := Axis{Origin: true, Format: Count}, [2]float64{0, 1}
	if d.InBytes {
		axis.Format = Bytes
	}
	if peaks := usedPeaks(d.columns); len(peaks) > 0 {
		extent[1] = slices.Max(peaks)
		if extent[1] >= logFactor*lists.Median(peaks) {
			axis.Log = true
			axis.Tight = true
			extent[0] = slices.Min(peaks) / 4
		}
	}
	y := NewScale(axis, extent, d.floor(), d.floor()-slotsHeight, textHeight+2*edge)
	y.Ticks = slices.DeleteFunc(y.Ticks, func(t Tick) bool { return t.At != math.Round(t.At) }) // there are no half keys
	return y
}

// outline draws a value of each column as one shape.
func (d *slotsDrawing) outline(class string, value func(slotColumn) float64) {
	d.out.add(`<path class="%s" d="M%s %s`, class, d.plot.x, d.floor())
	last := pixels(d.floor())
	for _, c := range d.columns {
		if y := pixels(d.top(value(c))); y != last {
			d.out.add(`H%sV%s`, d.x(c.first), y)
			last = y
		}
	}
	d.out.add(`H%sV%sz"/>`, d.x(len(d.Loads)), d.floor())
}

// pin marks a hot slot. The hottest is labelled at its tip. The others get their rank there,
// and their label in a line below y, so that no label covers another. pin returns where
// the lines end.
func (d *slotsDrawing) pin(slot, rank int, y float64) float64 {
	x, tip := (d.x(slot)+d.x(slot+1))/2, d.top(d.Loads[slot])
	d.out.add(`<g class="hot"><path d="M%s %sV%s"/><circle cx="%[1]s" cy="%[3]s" r="3"/></g>`, x, d.floor(), tip)

	figures := fmt.Sprintf(" slot %d, %s", slot, human.Percent(d.Loads[slot]/lists.Sum(d.Loads)))
	name := cut(d.Names[slot], int((d.plot.w-legendIndent-textWidth(figures))/boldWidth))
	if rank == 1 {
		half := (boldTextWidth(name) + textWidth(figures)) / 2
		x = max(d.plot.x+half, min(x, d.plot.x+d.plot.w-half))
		d.out.add(`<text x="%s" y="%s" text-anchor="middle"><tspan class="heading">%s</tspan>%s</text>`, x, tip-8, name, figures)
		return y
	}
	y += textHeight
	const rankRoom = 18
	crowds := func(other int) bool { return other > slot && d.x(other) < x+rankRoom }
	if x+rankRoom > d.plot.x+d.plot.w || slices.ContainsFunc(d.hot, crowds) {
		x -= rankRoom / 2
	} else {
		x += rankRoom / 2
	}
	d.out.add(`<text class="hot" x="%s" y="%s" dy="0.32em" text-anchor="middle">%d</text><text class="hot" x="%s" y="%s">%[3]d</text>`, x, tip, rank, d.plot.x+1, y)
	d.out.add(`<text x="%s" y="%s"><tspan class="value">%s</tspan>%s</text>`, d.plot.x+legendIndent, y, name, figures)
	return y
}

// legend explains the columns in a line at y.
func (d *slotsDrawing) legend(y float64) {
	x := d.plot.x
	entry := func(class, text string) {
		d.out.add(`<rect class="%s" x="%s" y="%s" width="10" height="10"/><text x="%s" y="%s">%s</text>`, class, x, y-9, x+legendIndent, y, text)
		x += legendIndent + textWidth(text) + 2*edge
	}
	if each := d.columns[0].end; each > 1 {
		entry("peaks", "largest")
		entry("load", "mean of "+strconv.Itoa(each)+" slots")
	}
	if d.y.log {
		d.out.add(`<text x="%s" y="%s" text-anchor="end">log scale</text>`, d.plot.x+d.plot.w, y)
	}
}
