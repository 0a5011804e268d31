// Package geo implements the calculations behind Redis's geo commands: the
// sorted-set scores of places on earth, their distances, and the ranges of
// scores that cover an area. Its results have the same digits as Redis's. Some
// formulas convert a product to float64 before adding it. This keeps the
// compiler from using a fused multiply-add, which rounds differently.
package geo

import (
	"math"
	"math/bits"
	"strconv"
)

// The largest longitude and latitude in degrees. Redis uses the limits of the
// Web Mercator projection.
const (
	MaxLongitude = 180
	MaxLatitude  = 85.05112878
)

// Place is a point on earth in degrees.
type Place struct{ Longitude, Latitude float64 }

// Valid reports whether a place can be stored.
func (p Place) Valid() bool {
	return math.Abs(p.Longitude) <= MaxLongitude && math.Abs(p.Latitude) <= MaxLatitude
}

// scoreBits is the number of bits that a score has for each coordinate.
const scoreBits = 26

// Score returns the score of a place. The bits of the longitude and the
// latitude alternate, beginning with the longitude.
func (p Place) Score() float64 { return float64(p.cell(scoreBits).bits()) }

// Of returns the place that a score encodes: the centre of a cell.
func Of(score float64) Place {
	bits := integer(score)
	c := cell{x: uint32(even(bits >> 1)), y: uint32(even(bits)), step: scoreBits}
	west, east := c.longitudes()
	south, north := c.latitudes()
	return Place{
		max(-MaxLongitude, min((west+east)/2, MaxLongitude)),
		max(-MaxLatitude, min((south+north)/2, MaxLatitude)),
	}
}

// integer converts a score to an integer. It gives the same result as x86
// processors, even for scores outside the range of integers.
func integer(score float64) uint64 {
	const signBit = 1 << 63
	switch {
	case score >= -signBit && score < signBit:
		return uint64(int64(score))
	case score >= signBit && score < 2*signBit:
		return uint64(int64(score-signBit)) ^ signBit
	case score >= 2*signBit:
		return 0
	}
	return signBit
}

const geohashDigits = "0123456789bcdefghjkmnpqrstuvwxyz"

// AppendGeohash appends the eleven digits of a place's standard geohash. The
// last one is always 0, since a score has too few bits for it.
func (p Place) AppendGeohash(dst []byte) []byte {
	x, y := part(p.Longitude, -180, 180, scoreBits), part(p.Latitude, -90, 90, scoreBits)
	bits := cell{x: x, y: y}.bits()
	for shift := 2*scoreBits - 5; shift > 0; shift -= 5 {
		dst = append(dst, geohashDigits[bits>>shift&31])
	}
	return append(dst, '0')
}

// cell is a rectangle on the map, which is divided into 2^step columns from west
// to east and as many rows from south to north.
type cell struct {
	x, y uint32
	step int
}

func (p Place) cell(step int) cell {
	return cell{part(p.Longitude, -MaxLongitude, MaxLongitude, step), part(p.Latitude, -MaxLatitude, MaxLatitude, step), step}
}

// part divides the range [from, to] into 2^step parts, and returns the index of
// the part that contains v.
func part(v, from, to float64, step int) uint32 {
	return uint32((v - from) / (to - from) * float64(uint64(1)<<step))
}

func (c cell) longitudes() (west, east float64)  { return c.edges(c.x, MaxLongitude) }
func (c cell) latitudes() (south, north float64) { return c.edges(c.y, MaxLatitude) }

func (c cell) edges(at uint32, limit float64) (low, high float64) {
	part := math.Float64frombits(uint64(1023-c.step) << 52) // 2^-step
	return -limit + float64(float64(at)*part*(2*limit)), -limit + float64(float64(at+1)*part*(2*limit))
}

// bits returns the bits of x and y, interleaved.
func (c cell) bits() uint64 { return spread(c.x)<<1 | spread(c.y) }

// halves holds the bit masks used by the functions spread and even.
var halves = [...]uint64{0x5555555555555555, 0x3333333333333333, 0x0f0f0f0f0f0f0f0f, 0x00ff00ff00ff00ff, 0x0000ffff0000ffff}

// spread puts a zero bit before each bit.
func spread(v uint32) uint64 {
	x := uint64(v)
	for i := len(halves) - 1; i >= 0; i-- {
		x = (x | x<<(1<<i)) & halves[i]
	}
	return x
}

// even returns the bits at even positions, without gaps.
func even(x uint64) uint64 {
	x &= halves[0]
	for i := 1; i < len(halves); i++ {
		x = (x | x>>(1<<(i-1))) & halves[i]
	}
	return uint64(uint32(x | x>>16))
}

// The numbers of decimals in replies.
const (
	degreeDecimals = 17
	lengthDecimals = 4
)

// AppendDegrees appends a coordinate with up to 17 decimals and without
// trailing zeros, as C's %.17Lf writes it. Its absolute value must be at most
// 180.
func AppendDegrees(dst []byte, degrees float64) []byte {
	fraction, exponent := math.Frexp(math.Abs(degrees))
	high, low := bits.Mul64(uint64(fraction*(1<<53)), 1e17)
	// The product high:low / 2^shift is split into its integer part (n), the
	// first 64 fractional bits (rest), and the remaining bits (lost).
	n, rest, lost := uint64(0), uint64(0), uint64(0)
	switch shift := uint(53 - exponent); {
	case shift < 64:
		n, rest = high<<(64-shift)|low>>shift, low<<(64-shift)
	case shift < 128:
		n, rest, lost = high>>(shift-64), high<<(128-shift)|low>>(shift-64), low<<(128-shift)
	}
	if half := uint64(1) << 63; rest > half || rest == half && (lost != 0 || n&1 != 0) {
		n++
	}
	if n == 0 {
		return append(dst, '0')
	}
	if degrees < 0 {
		dst = append(dst, '-')
	}
	dst = appendFixed(dst, n, degreeDecimals)
	for dst[len(dst)-1] == '0' {
		dst = dst[:len(dst)-1]
	}
	if last := len(dst) - 1; dst[last] == '.' {
		return dst[:last]
	}
	return dst
}

// AppendLength appends a length with four decimals.
func AppendLength(dst []byte, length float64) []byte {
	return appendFixed(dst, uint64(math.RoundToEven(length*1e4)), lengthDecimals)
}

// appendFixed appends n / 10^decimals.
func appendFixed(dst []byte, n uint64, decimals int) []byte {
	var scratch [20 + 1]byte
	text := strconv.AppendUint(scratch[:0], n, 10)
	for len(text) <= decimals {
		text = append(text[:1], text...)
		text[0] = '0'
	}
	whole := len(text) - decimals
	return append(append(append(dst, text[:whole]...), '.'), text[whole:]...)
}
