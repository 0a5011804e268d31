package plot

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/base/lists"
)

// Cursor lets the reader of a page read the values of Curves with pointer and keys,
// and hide lines. The points of all lines must have the same X, but lines may end early.
type Cursor struct {
	X, Y  func(float64) string // format the values, with more digits than the axes show
	Zoom  bool                 // the x axis is in seconds, and the reader can zoom into it
	Start time.Time            // if not zero: the time at second 0, for ticks with the time of day in UTC
}

// Positions says where the points of a drawn chart are, in pixels, for a page's script.
type Positions struct {
	Left   float64   `json:"left"`
	Right  float64   `json:"right"`
	Top    float64   `json:"top"`
	Bottom float64   `json:"bottom"`
	X      [][]Pixel `json:"x"` // by line and point
	Y      [][]Pixel `json:"y"`
}

// Pixel is a position. It is NaN for a point that is not drawn.
type Pixel float64

// MarshalJSON writes at most one decimal, and null for a point that is not drawn.
func (p Pixel) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(p)) || math.IsInf(float64(p), 0) {
		return []byte("null"), nil
	}
	return []byte(pixels(float64(p))), nil
}

// Interactive is like SVG for a chart with a Cursor. It leaves the legend to the page,
// and also returns where the points are.
func (c Curves) Interactive(id string, width int) (string, Positions) {
	d := c.draw(width, frame{height: plotHeight, interactive: true})
	p := Positions{Left: d.left, Right: d.right, Top: d.top, Bottom: d.bottom}
	for _, l := range c.Lines {
		p.X = append(p.X, lists.Map(l.Points, func(p Point) Pixel { return Pixel(d.x.At(p.X)) }))
		p.Y = append(p.Y, lists.Map(l.Points, func(p Point) Pixel { return Pixel(d.y.At(p.Y)) }))
	}
	return d.picture(id, width, d.bottom+belowPlot, c.Title, c.Description), p
}

// Sample returns a short piece of a line as SVG, for a legend.
func (c Curves) Sample(l Line) string {
	return fmt.Sprintf(`<svg width="26" height="8" aria-hidden="true"><path %s d="M1 4H25"/></svg>`, c.pen(l))
}
