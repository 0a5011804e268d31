package chart

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"math"
	"strings"
)

// opacity returns the opacity of a slot's colour, 0 … 1. share is the position
// of the slot's value on the scale. The opacity grows slowly at first, so that
// heavily loaded slots stand out.
func opacity(share float64) float64 {
	share = min(max(share, 0), 1)
	return minOpacity + (1-minOpacity)*share*share
}

// minOpacity is the opacity of the smallest value.
const minOpacity = 0.1

// Side returns the side length of the smallest square with room for the given
// number of slots.
func Side(slots int) int { return int(math.Ceil(math.Sqrt(float64(slots)))) }

// SlotMap is a square of slots, row by row. The larger the logarithm of a slot's
// value, the more its colour differs from the background; slots whose value is 0
// stay empty.
type SlotMap struct {
	Title, Description string
	Values             []float64
	Format             func(float64) string
}

// Sizes in pixels: the side of a slot, the margin below a map, and the width of
// the colour scale drawn in that margin.
const (
	slotPixels = 4
	mapMargin  = 24
	keyWidth   = 160
)

// keySteps is the number of steps in the colour scale.
const keySteps = 10

// File returns the map as a separate SVG file, which follows the reader's colour
// scheme. It returns an error if the map's image cannot be encoded, which does
// not happen at usual sizes.
func (m SlotMap) File() (string, error) {
	side := Side(len(m.Values))
	low, high := m.extent()
	mask := image.NewGray(image.Rect(0, 0, side, side)) // the page's colour scheme determines the colour, the mask only the opacity
	for i, v := range m.Values {
		if v > 0 {
			mask.SetGray(i%side, i/side, color.Gray{Y: uint8(math.Round(255 * opacity(logShare(v, low, high))))})
		}
	}
	var encoded bytes.Buffer
	if err := png.Encode(&encoded, mask); err != nil {
		return "", fmt.Errorf("slot map: %w", err)
	}
	edge := side * slotPixels
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" class="chart" viewBox="0 0 %d %d" width="%d" height="%d" role="img" aria-labelledby="t d">`,
		edge+2, edge+2+mapMargin, edge+2, edge+2+mapMargin)
	fmt.Fprintf(&b, `<title id="t">%s</title><desc id="d">%s</desc>`, escape(m.Title), escape(m.Description))
	fmt.Fprintf(&b, `<style>svg{%sbackground:var(--ground)}@media (prefers-color-scheme:dark){svg{%s}}%s</style>`, Variables(false), Variables(true), Style())
	fmt.Fprintf(&b, `<mask id="m"><image x="1" y="1" width="%d" height="%d" style="image-rendering:pixelated" href="data:image/png;base64,%s"/></mask>`,
		edge, edge, base64.StdEncoding.EncodeToString(encoded.Bytes()))
	fmt.Fprintf(&b, `<rect x="1" y="1" width="%d" height="%d" style="fill:var(--hot)" mask="url(#m)"/>`, edge, edge)
	fmt.Fprintf(&b, `<rect x="0.5" y="0.5" width="%d" height="%d" style="fill:none;stroke:var(--muted)"/>`, edge+1, edge+1)
	m.key(&b, edge+7, low, high)
	b.WriteString("</svg>\n")
	return b.String(), nil
}

// key draws the scale that explains the colours, at height y.
func (m SlotMap) key(b *strings.Builder, y int, low, high float64) {
	b.WriteString(`<defs><linearGradient id="k">`)
	for i := range keySteps + 1 {
		share := float64(i) / keySteps
		fmt.Fprintf(b, `<stop offset="%.2f" style="stop-color:var(--hot);stop-opacity:%.3f"/>`, share, opacity(share))
	}
	fmt.Fprintf(b, `</linearGradient></defs><rect x="1" y="%d" width="%d" height="12" fill="url(#k)"/>`, y, keyWidth)
	fmt.Fprintf(b, `<text x="%d" y="%d">%s … %s</text>`, keyWidth+8, y+11, escape(m.Format(low)), escape(m.Format(high)))
}

// extent returns the smallest and the largest of the values above 0.
func (m SlotMap) extent() (low, high float64) {
	low = math.Inf(1)
	for _, v := range m.Values {
		if v > 0 {
			low, high = min(low, v), max(high, v)
		}
	}
	if high == 0 {
		low = 0
	}
	return low, high
}

// logShare returns the position of a value between two others on a logarithmic
// scale.
func logShare(v, low, high float64) float64 {
	if high <= low {
		return 1
	}
	return math.Log(v/low) / math.Log(high/low)
}
