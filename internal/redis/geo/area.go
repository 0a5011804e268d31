package geo

import (
	"cmp"
	"math"
)

// Area is a circle or a box around a place.
type Area struct {
	Centre        Place
	Box           bool
	Radius        float64 // of a circle
	Width, Height float64 // of a box
	Unit          float64 // metres per unit of Radius, Width and Height
}

// Search finds places in an area.
type Search struct {
	area   Area
	origin origin
	sine   float64 // sine of the centre's latitude
	reach  float64 // half the height of a box, or the radius, in metres
	limit  float64 // haversine of half the width of a box, or of the radius
}

// Hit is a place within the area of a search.
type Hit struct {
	Score     float64
	haversine float64 // haversine of the distance from the centre, nearly exact
}

// slack is a tolerance factor that covers the relative error of a haversine.
const slack = 1 + 1e-9

// NewSearch returns a search of an area, whose centre must be valid.
func NewSearch(a Area) *Search {
	s := &Search{area: a, origin: from(a.Centre), reach: a.Radius * a.Unit, limit: 1}
	s.sine = math.Sin(s.origin.latitude)
	halfWidth := s.reach
	if a.Box {
		s.reach, halfWidth = a.Height*a.Unit/2, a.Width*a.Unit/2
	}
	if half := halfWidth / earthRadius / 2; half < math.Pi/2 {
		s.limit = math.Pow(math.Sin(half), 2)
	}
	return s
}

// Within reports whether the place of a score is inside the area. It computes
// the exact distance only for places close to the edge.
func (s *Search) Within(score float64) (h Hit, inside bool) {
	p := Of(score)
	northward := p.Latitude*radian - s.origin.latitude
	if s.area.Box && earthRadius*math.Abs(northward) > s.reach {
		return h, false
	}
	u, v := quickSine(northward/2), quickSine((p.Longitude*radian-s.origin.longitude)/2)
	cosine := s.origin.cosine*(1-2*u*u) - s.sine*2*u*math.Sqrt(1-u*u) // cosine of the place's latitude
	h = Hit{score, u*u + s.origin.cosine*cosine*v*v}
	measured := h.haversine
	if s.area.Box { // the width of a box is measured along the place's latitude
		measured = cosine * cosine * v * v
	}
	switch {
	case measured > s.limit*slack:
		return h, false
	case measured < s.limit/slack:
		return h, true
	case s.area.Box:
		return h, Distance(p, Place{s.area.Centre.Longitude, p.Latitude}) <= s.area.Width*s.area.Unit/2
	}
	return h, s.Metres(h) <= s.reach
}

// Metres returns the distance of a place from the centre.
func (s *Search) Metres(h Hit) float64 { return s.origin.to(Of(h.Score)) }

// Compare compares the distances of two places from the centre, like
// cmp.Compare.
func (s *Search) Compare(a, b *Hit) int {
	switch {
	case a.haversine*slack < b.haversine:
		return -1
	case b.haversine*slack < a.haversine:
		return 1
	case a.Score == b.Score:
		return 0
	}
	return cmp.Compare(s.Metres(*a), s.Metres(*b))
}

// Range is a range of scores. It does not include Max.
type Range struct{ Min, Max float64 }

// The cells that Redis searches, in Redis's order: the centre cell, then the
// neighbours to the north, south, east, west, north-east, north-west,
// south-east and south-west.
var neighbours = [9]struct{ east, north int }{{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}}

func (c cell) neighbour(east, north int) cell {
	last := uint32(1)<<c.step - 1
	if east != 0 {
		c.x = (c.x + uint32(east)) & last
	}
	if north != 0 {
		c.y = (c.y + uint32(north)) & last
	}
	return c
}

// Ranges returns ranges of scores. Every place in the area has a score in one
// of them.
func (a Area) Ranges() []Range {
	west, east, south, north := a.bounds()
	step := a.step()
	c := a.Centre.cell(step)
	_, top := c.neighbour(0, 1).latitudes()
	bottom, _ := c.neighbour(0, -1).latitudes()
	_, right := c.neighbour(1, 0).longitudes()
	left, _ := c.neighbour(-1, 0).longitudes()
	if step > 1 && (top < north || bottom > south || right < east || left > west) { // the neighbours do not cover the area
		step--
		c = a.Centre.cell(step)
	}
	left, right = c.longitudes()
	bottom, top = c.latitudes()
	ranges := make([]Range, 0, len(neighbours))
	var last cell
	for i, n := range neighbours {
		if step >= 2 && (n.north < 0 && bottom < south || n.north > 0 && top > north || n.east < 0 && left < west || n.east > 0 && right > east) {
			continue // the area does not reach this neighbour
		}
		next := c.neighbour(n.east, n.north)
		if i > 0 && next == last {
			continue // on a map of few cells, neighbours in opposite directions are the same
		}
		if i > 0 {
			last = next
		}
		first, shift := next.bits(), 2*(scoreBits-step)
		ranges = append(ranges, Range{float64(first << shift), float64((first + 1) << shift)})
	}
	return ranges
}

// bounds returns the limits of the area in degrees.
func (a Area) bounds() (west, east, south, north float64) {
	width, height := a.Unit*a.Radius, a.Unit*a.Radius
	if a.Box {
		width, height = a.Unit*(a.Width/2), a.Unit*(a.Height/2)
	}
	up := height / earthRadius / radian
	widest := a.Centre.Latitude + up // a degree of longitude is shortest near the pole
	if a.Centre.Latitude < 0 {
		widest = a.Centre.Latitude - up
	}
	halfWidth := width / earthRadius / math.Cos(widest*radian) / radian
	return a.Centre.Longitude - halfWidth, a.Centre.Longitude + halfWidth, a.Centre.Latitude - up, a.Centre.Latitude + up
}

// step returns the precision of the cells to search. At step n, the map has 2^n
// columns and 2^n rows of cells. The precision is chosen so that a cell and its
// neighbours usually cover the area.
func (a Area) step() int {
	const mapWidth = 20037726.37 // metres from the middle of the map to its edge
	reach := a.Radius
	if a.Box {
		reach = math.Sqrt(float64(a.Width/2*(a.Width/2)) + float64(a.Height/2*(a.Height/2)))
	}
	reach *= a.Unit
	if reach == 0 {
		return scoreBits
	}
	step := -1
	for ; reach < mapWidth; reach *= 2 {
		step++
	}
	latitude := math.Abs(a.Centre.Latitude)
	if latitude > 66 {
		step--
	}
	if latitude > 80 {
		step--
	}
	return max(1, min(step, scoreBits))
}
