package report

import (
	"encoding/json"
	"fmt"
	"html/template"
	"math"

	"slotbench/internal/lists"
	"slotbench/results/report/chart"
)

// drawn is a figure that was drawn for both screen widths.
type drawn struct {
	ID, Title, Description string
	Wide, Narrow           template.HTML
	Names                  []string
	Data                   template.JS // positions and texts of the points, for the page's script
	Table                  *pageTable
	Zoom                   bool
	Events                 []chart.Band
}

// pictureData holds the data of one drawing for the page's script.
type pictureData struct {
	Left   float64     `json:"left"`
	Right  float64     `json:"right"`
	Top    float64     `json:"top"`
	Bottom float64     `json:"bottom"`
	X      [][]float64 `json:"x"`
	Y      [][]*number `json:"y"` // null: not drawn
}

// number is a position in pixels. Its JSON has one decimal.
type number float64

// MarshalJSON writes exactly one decimal, without the rounding errors of binary
// fractions.
func (n number) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, "%.1f", float64(n)), nil }

func newPictureData(p chart.Plot) pictureData {
	d := pictureData{Left: p.Left, Right: p.Right, Top: p.Top, Bottom: p.Bottom}
	for i := range p.PX {
		xs, ys := make([]float64, len(p.PX[i])), make([]*number, len(p.PY[i]))
		for j := range xs {
			xs[j] = math.Round(p.PX[i][j]*10) / 10
			if y := p.PY[i][j]; !math.IsNaN(y) {
				ys[j] = (*number)(&y)
			}
		}
		d.X, d.Y = append(d.X, xs), append(d.Y, ys)
	}
	return d
}

// draw draws a figure for both screen widths.
func draw(f *figure, run string) drawn {
	f.ID = run + "-" + f.ID
	wide, narrow := f.Draw(wideChart), f.Draw(narrowChart)
	d := drawn{
		ID: f.ID, Title: f.Title, Description: f.Description, Zoom: f.zoom, Events: f.Bands,
		Wide: template.HTML(wide.SVG), Narrow: template.HTML(narrow.SVG), Table: newPageTable(f.Title, f.table),
		Names: lists.Map(f.Lines.Lines, func(line chart.Line) string { return line.Name }),
	}
	data := struct {
		Wide   pictureData `json:"wide"`
		Narrow pictureData `json:"narrow"`
		Names  []string    `json:"names"`
		X      []string    `json:"xt"` // the x values of the longest line, as text
		Y      [][]string  `json:"yt"`
		From   float64     `json:"from"` // times at the ends of the x axis in seconds, if the reader can zoom
		To     float64     `json:"to"`
	}{Wide: newPictureData(wide), Narrow: newPictureData(narrow), Names: d.Names}
	for _, line := range f.Lines.Lines {
		if len(line.X) > len(data.X) {
			data.X = lists.Map(line.X, f.xText)
			data.From, data.To = line.X[0], line.X[len(line.X)-1]
		}
		data.Y = append(data.Y, lists.Map(line.Y, f.yText))
	}
	d.Data = script(data)
	return d
}

// script returns a value as JavaScript. encoding/json escapes the characters
// that could end the script element.
func script(v any) template.JS {
	text, err := json.Marshal(v)
	if err != nil { // happens only for NaN and infinity
		return "null"
	}
	return template.JS(text)
}
