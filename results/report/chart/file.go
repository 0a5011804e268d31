package chart

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// Picture is a chart that needs no interaction. It can be used in Markdown and
// in print.
type Picture interface {
	// Draw returns the picture as SVG, width pixels wide.
	Draw(width int) string
}

// File returns a picture of lines as a separate SVG file. The names of the lines
// are above it, and each band has its name beside it. The file follows the
// reader's colour scheme.
func File(c Lines, width int) string {
	unit := c.Y.Label
	c.Title, c.Y.Label = strings.TrimSpace(c.Title), ""
	legend := strings.Builder{}
	x := marginLeft
	for i, line := range c.Lines {
		x = line.drawLegend(&legend, i, x)
	}
	if x+charWidth*len([]rune(unit)) < width-marginRight {
		fmt.Fprintf(&legend, `<text x="%d" y="14" text-anchor="end">%s</text>`, width-marginRight, escape(unit))
	}
	p := c.Draw(width)
	end := strings.LastIndex(p.SVG, "</svg>")
	return standAlone(p.SVG[:end]+c.bandNames(p)+p.SVG[end:], legend.String())
}

// nameGap is the distance between the names of neighbouring bands, in pixels.
const nameGap = 14

// bandNames writes the names of the bands downwards, each to the right of the
// start of its band.
func (c Lines) bandNames(p Plot) string {
	scale := newScale(c.X, c.extent(func(l Line) []float64 { return l.X }), p.Left, p.Right, tickGap)
	bands := slices.Clone(c.Bands)
	slices.SortStableFunc(bands, func(a, b Band) int { return cmp.Compare(a.From, b.From) })
	var b strings.Builder
	last := math.Inf(-1)
	for _, band := range bands {
		at := scale.at(band.From)
		if band.Name == "" || !(at >= p.Left && at <= p.Right) {
			continue
		}
		last = max(at+4, last+nameGap)
		fmt.Fprintf(&b, `<text class="raised" transform="translate(%s %s)rotate(90)">%s</text>`, px(last), px(p.Top+4), escape(band.Name))
	}
	return b.String()
}

// PictureFile returns a picture without bands as a separate SVG file.
func PictureFile(p Picture, width int) string { return standAlone(p.Draw(width), "") }

// standAlone adds the colours to a picture, and the given content above it.
func standAlone(svg, above string) string {
	style := "<style>svg{" + Variables(false) + "background:var(--ground)}" +
		"@media (prefers-color-scheme:dark){svg{" + Variables(true) + "}}" + Style() + "</style>"
	open := strings.IndexByte(svg, '>') + 1
	return svg[:open] + style + above + svg[open:] + "\n"
}
