package plot

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/text/human"
)

// pixels returns a position in pixels with one decimal.
func pixels(v float64) string {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return "0"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", v), ".0")
}

// head returns the beginning of a picture: its size, title and description.
func head(name string, width, height int, title, description string) string {
	id := html.EscapeString(fmt.Sprintf("%s-%d", name, width))
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" class="chart" viewBox="0 0 %[1]d %[2]d" width="%[1]d" height="%[2]d" `+
		`role="img" aria-labelledby="%[3]s-t %[3]s-d"><title id="%[3]s-t">%[4]s</title><desc id="%[3]s-d">%[5]s</desc>`,
		width, height, id, html.EscapeString(title), html.EscapeString(description))
}

// canvas collects the elements of a picture.
type canvas struct{ strings.Builder }

// add appends markup. It writes numbers as pixels, and text as text.
func (c *canvas) add(format string, args ...any) {
	safe := slices.Clone(args)
	for i, arg := range args {
		switch v := arg.(type) {
		case float64:
			safe[i] = pixels(v)
		case string:
			safe[i] = html.EscapeString(human.Clean(v))
		}
	}
	fmt.Fprintf(c, format, safe...)
}

// picture returns the complete picture.
func (c *canvas) picture(id string, width int, height float64, title, description string) string {
	return head(id, width, int(height), human.Clean(title), human.Clean(description)) + c.String() + "</svg>"
}

// xAxis draws the ticks of a horizontal axis with their grid lines, and its label.
func (c *canvas) xAxis(x Scale, label string, width int, top, bottom float64) {
	c.add(`<g class="xticks">`)
	for _, t := range x.Ticks {
		at := x.At(t.At)
		text := cut(t.Label, maxTickLabel)
		c.add(`<path class="grid" d="M%s %sV%s"/>`, at, top, bottom)
		c.add(`<text class="tick" x="%s" y="%s" text-anchor="middle">%s</text>`, min(at, float64(width)-textWidth(text)/2), bottom+16, text)
	}
	label = cut(label, int(float64(width)/letterWidth))
	middle := min((x.a+x.b)/2, float64(width)-textWidth(label)/2)
	c.add(`</g><text x="%s" y="%s" text-anchor="middle">%s</text>`, middle, bottom+35, label)
}

// The size of text, in pixels. The width is a generous mean for the font of Style.
const (
	letterWidth = 6.8
	boldWidth   = 7.8
	textHeight  = 18.0
)

func textWidth(text string) float64 { return letterWidth * float64(displaywidth.String(text)) }

func boldTextWidth(text string) float64 { return boldWidth * float64(displaywidth.String(text)) }

// cut shortens a text in its middle to the given number of columns, because names
// that are alike tend to differ at one of their ends.
func cut(text string, columns int) string {
	letters := []rune(human.Clean(text))
	text = string(letters)
	for keep := min(len(letters), columns) - 1; keep >= 0 && displaywidth.String(text) > columns; keep-- {
		text = string(letters[:keep/2]) + "…" + string(letters[len(letters)-(keep-keep/2):])
	}
	return text
}

// legend places entries from left to right, in as many rows as they need.
type legend struct {
	canvas *canvas
	width  float64
	x, y   float64 // of the next entry; y is the middle of its row
}

// The room for the sample before the name of an entry, and after the name, in pixels.
const (
	sampleWidth = 30.0
	entryGap    = 14.0
)

func newLegend(c *canvas, width int) *legend {
	return &legend{canvas: c, width: float64(width), x: edge, y: textHeight / 2}
}

// entry writes a name, and returns where the caller draws its sample.
func (l *legend) entry(name string) (x, y float64) {
	name = cut(name, int((l.width-sampleWidth-edge)/letterWidth))
	if l.x > edge && l.x+sampleWidth+textWidth(name) > l.width {
		l.x = edge
		l.y += textHeight
	}
	x = l.x
	l.canvas.add(`<text x="%s" y="%s" dy="0.32em">%s</text>`, x+sampleWidth, l.y, name)
	l.x += sampleWidth + textWidth(name) + entryGap
	return x, l.y
}

// bottom returns where the legend ends.
func (l *legend) bottom() float64 {
	if l.x == edge {
		return 0
	}
	return l.y + textHeight/2 + edge
}
