package plot

import (
	"math"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Bars is a chart of horizontal bars that begin at zero, each with its figure. It
// implements human.Chart.
type Bars struct {
	Title       string
	Description string // one sentence for readers who cannot see the picture
	Bars        []Bar
}

// Bar is one bar. Neighbours of the same Group stand under its name, and bars of
// the same Name have the same colour.
type Bar struct {
	Group, Name string
	Value       float64 // there is no bar unless it is above 0
	Text        string  // the figure, or why there is none
	// Only SVG shows the following.
	Low, High float64    // the interval of Value; there is none unless Low < High
	Remark    human.Line // a few words before Text, such as how the value changed
}

// The layout of bars.
const (
	barRow     = 20.0 // pixels
	barHeight  = 13.0 // pixels
	maxBarText = 14   // columns
	// maxBarInterval limits the length of a drawn interval, as a multiple of the longest bar.
	maxBarInterval = 1.5
)

// Caption implements human.Chart.
func (c Bars) Caption() string { return c.Title }

func (c Bars) colour(b Bar) int {
	return rank(c.Bars, func(b Bar) string { return b.Name }, b.Name) % Colours
}

// opens reports whether the bar with the given index is the first of its group.
func (c Bars) opens(i int) bool {
	return c.Bars[i].Group != "" && (i == 0 || c.Bars[i-1].Group != c.Bars[i].Group)
}

// share returns the length of a bar as a share of the room.
func (c Bars) share(b Bar) float64 {
	if math.IsInf(b.Value, 0) {
		return 0
	}
	return c.shareOf(b.Value)
}

// shareOf returns the position of a value as a share of the room, which fits the
// longest bar and the intervals.
func (c Bars) shareOf(v float64) float64 {
	longest, reach := 0.0, 0.0
	for _, b := range c.Bars {
		if b.Value > 0 && !math.IsInf(b.Value, 0) {
			longest = max(longest, b.Value)
		}
		if b.Low < b.High {
			reach = max(reach, b.High)
		}
	}
	if !(v > 0) || longest == 0 {
		return 0
	}
	return v / max(longest, min(reach, maxBarInterval*longest))
}

// divide returns how many of the columns the names take, and how many the bars.
func (c Bars) divide(columns int) (names, bars int) {
	texts := 0
	for _, b := range c.Bars {
		names = max(names, displaywidth.String(cut(b.Name, columns*2/5)))
		texts = max(texts, displaywidth.String(cut(b.Text, maxBarText)))
	}
	return names, max(1, columns-names-texts-4)
}

// labels returns the names of the bars, shortened to some columns.
func (c Bars) labels(columns int) []string {
	return cutAll(lists.Map(c.Bars, func(b Bar) string { return b.Name }), columns)
}

// Text implements human.Chart.
func (c Bars) Text(style human.Style) (lines []string) {
	names, room := c.divide(columnsOf(style) - 1)
	labels := c.labels(names)
	for i, b := range c.Bars {
		if c.opens(i) {
			lines = append(lines, " "+cut(b.Group, columnsOf(style)-1))
		}
		name := labels[i]
		bar := strings.Repeat("█", int(math.Round(c.share(b)*float64(room))))
		if bar == "" && c.share(b) > 0 {
			bar = "▏"
		}
		name += strings.Repeat(" ", max(0, names-displaywidth.String(name)))
		lines = append(lines, "   "+name+" "+paint(style, c.colour(b), bar)+" "+cut(b.Text, maxBarText))
	}
	return lines
}

// SVG implements human.Chart. On a narrow screen, each bar stands below its texts.
func (c Bars) SVG(id string, width int) string {
	columns := int(float64(width) / letterWidth)
	names, room := c.divide(columns)
	var out canvas
	y := barRow / 2
	labels := map[int][]string{} // by their width
	for i, b := range c.Bars {
		if c.opens(i) {
			y += edge
			out.add(`<text class="heading" x="%s" y="%s" dy="0.32em">%s</text>`, edge, y, cut(b.Group, columns*5/6))
			y += barRow
		}
		x, anchor := float64(width)-edge, "end"
		text := cut(b.Text, columns/2)
		if width <= Narrow {
			names = int((x - textWidth(b.Remark.Text) - boldWidth*float64(displaywidth.String(text)+2)) / letterWidth)
			c.bar(&out, b, box{edge, y + 10, x - edge, barHeight})
		} else {
			text = cut(text, maxBarText)
			x, anchor = edge+c.bar(&out, b, box{float64(names+2) * letterWidth, y - barHeight/2, float64(room) * letterWidth, barHeight}), "start"
		}
		if labels[names] == nil {
			labels[names] = c.labels(max(names, 1))
		}
		out.add(`<text class="value" x="%s" y="%s" dy="0.32em">%s</text>`, edge, y, labels[names][i])
		out.add(`<text class="%s" x="%s" y="%s" dy="0.32em" text-anchor="%s">%s <tspan class="heading">%s</tspan></text>`,
			b.Remark.Tone, x, y, anchor, b.Remark.Text, text)
		y += barRow
		if width <= Narrow {
			y += barHeight + edge
		}
	}
	return out.picture(id, width, y-barRow/2, c.Title, c.Description)
}

// bar draws a bar and its interval into the room, and returns where they end. An
// interval that is longer than the room has no upper end.
func (c Bars) bar(out *canvas, b Bar, room box) (end float64) {
	end = room.x + c.share(b)*room.w
	if end > room.x {
		out.add(`<rect class="m%d" x="%s" y="%s" width="%s" height="%s" rx="2"/>`, c.colour(b), room.x, room.y, max(end-room.x, 1), room.h)
	}
	if !(b.Low < b.High) {
		return end
	}
	low := room.x + min(1, c.shareOf(b.Low))*room.w
	high := room.x + min(1, c.shareOf(b.High))*room.w
	out.add(`<path class="whisker" d="M%s %sv8m0 -4H%s`, low, room.y+room.h/2-4, high)
	if c.shareOf(b.High) <= 1 {
		out.add(`m0 -4v8`)
	}
	out.add(`"/>`)
	return max(end, high)
}
