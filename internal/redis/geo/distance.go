package geo

import "math"

const (
	earthRadius = 6372797.560856 // metres
	radian      = math.Pi / 180
)

// Distance returns the distance between two places in metres, along a great
// circle.
func Distance(a, b Place) float64 { return from(a).to(b) }

// origin is a place from which distances are measured.
type origin struct {
	longitude, latitude, cosine float64 // the angles are in radians
}

func from(p Place) origin {
	latitude := p.Latitude * radian
	return origin{p.Longitude * radian, latitude, cosine(latitude)}
}

// to returns the distance to a place in metres, by the haversine formula.
func (o origin) to(p Place) float64 {
	v := sine((p.Longitude*radian - o.longitude) / 2)
	latitude := p.Latitude * radian
	if v == 0 { // both places have the same longitude
		return earthRadius * math.Abs(latitude-o.latitude)
	}
	u := sine((latitude - o.latitude) / 2)
	haversine := float64(u*u) + float64(o.cosine*cosine(latitude)*v*v)
	return 2 * earthRadius * arcsine(math.Sqrt(min(haversine, 1))) // for opposite places, rounding can give more than 1
}

// The results of package math are off by up to one unit in the last place,
// which would show in stored distances. Redis uses C's functions, which nearly
// always return the nearest float64. The functions below achieve the same with
// double-double arithmetic.

// exact is a number with about twice as many digits as a float64. It represents
// the sum of its two fields, the second of which is much smaller.
type exact struct{ value, rest float64 }

// sum returns a + b. The first operand must be 0 or have the greater magnitude.
func sum(a, b float64) exact {
	s := a + b
	return exact{s, b - (s - a)}
}

func (a exact) times(b exact) exact {
	p := float64(a.value * b.value)
	return sum(p, math.FMA(a.value, b.value, -p)+(float64(a.value*b.rest)+float64(a.rest*b.value)))
}

func (a exact) plus(b exact) exact {
	if math.Abs(a.value) < math.Abs(b.value) {
		a, b = b, a
	}
	s := sum(a.value, b.value)
	return sum(s.value, s.rest+a.rest+b.rest)
}

func (a exact) negative() exact { return exact{-a.value, -a.rest} }

// angle holds the sine and the cosine of an angle.
type angle struct{ sine, cosine exact }

// angles holds the sine and cosine of the multiples of 1/angleParts up to pi.
var angles = multiples()

const angleParts = 64

func multiples() (all [angleParts*22/7 + 2]angle) {
	one := angle{exact{0.015624364224883372, -1.2650937552759816e-19}, exact{0.9998779321710066, 3.216122229972341e-17}}
	all[0] = angle{cosine: exact{value: 1}}
	for i := range all[1:] {
		a := all[i]
		all[i+1] = angle{
			a.sine.times(one.cosine).plus(a.cosine.times(one.sine)),
			a.cosine.times(one.cosine).plus(a.sine.times(one.sine).negative()),
		}
	}
	return all
}

// nearest returns the entry of angles that is nearest to x, and the difference.
// x must be between 0 and pi.
func nearest(x float64) (a *angle, rest float64) {
	i := int(x*angleParts + 0.5)
	return &angles[i], x - float64(i)/angleParts
}

// rotate returns a·cos h + b·sin h. The angle h is at most half of
// 1/angleParts.
func rotate(a, b exact, h float64) exact {
	q := h * h
	cosine := q * (-1.0/2 + q*(1.0/24-q/720))     // cos h - 1
	sine := h * q * (-1.0/6 + q*(1.0/120-q/5040)) // sin h - h
	p := float64(b.value * h)
	s := sum(a.value, p)
	if a.value == 0 {
		s = exact{value: p}
	}
	return sum(s.value, s.rest+math.FMA(b.value, h, -p)+(a.rest+a.value*cosine+b.value*sine+b.rest*h))
}

func exactSine(x float64) exact {
	a, rest := nearest(x)
	return rotate(a.sine, a.cosine, rest)
}

// sine returns the sine of an angle between -pi and pi.
func sine(x float64) float64 { return math.Copysign(exactSine(math.Abs(x)).value, x) }

// cosine returns the cosine of an angle between -pi and pi.
func cosine(x float64) float64 {
	a, rest := nearest(math.Abs(x))
	return rotate(a.cosine, a.sine.negative(), rest).value
}

// quickSine returns the sine of an angle between -pi and pi with a relative error
// below 1e-14.
func quickSine(x float64) float64 {
	q := x * x
	if q > 0.04 {
		return sine(x)
	}
	return x * (1 + q*(-1.0/6+q*(1.0/120+q*(-1.0/5040+q/362880))))
}

// arcsine returns the arcsine of a number between 0 and 1.
func arcsine(x float64) float64 {
	y := math.Asin(x)
	slope := math.Sqrt((1 - x) * (1 + x))
	if slope == 0 {
		return y
	}
	s := exactSine(y)
	return y + (x-s.value-s.rest)/slope
}
