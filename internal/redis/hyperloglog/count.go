package hyperloglog

import (
	"encoding/binary"
	"math"
)

// tallies holds, for each rank, the number of registers with this rank.
type tallies [64]int

// Count estimates the number of elements of a sketch.
func Count(s []byte) (uint64, error) {
	if IsDense(s) {
		return tallyDense(s[headerBytes:denseBytes]).estimate(), nil
	}
	var t tallies
	register := 0
	for at := headerBytes; at < len(s); at++ {
		n, rank := int(lengths[s[at]]), rankOf(s[at])
		if n == 0 {
			n = longRun(s, at)
			at++
		}
		t[rank] += n
		register += n
	}
	if register != registers {
		return 0, ErrCorrupt
	}
	return t.estimate(), nil
}

// Count estimates the number of elements.
func (r *Registers) Count() uint64 {
	var t [4]tallies
	for at := 0; at < registers; at += 4 {
		four := r[at : at+4 : at+4]
		t[0][four[0]&63]++
		t[1][four[1]&63]++
		t[2][four[2]&63]++
		t[3][four[3]&63]++
	}
	return sum(&t).estimate()
}

// tallyDense counts a dense sketch's registers by rank. It uses four counters for
// each rank, because the processor can add to different counters at the same
// time.
func tallyDense(packed []byte) *tallies {
	var t [4]tallies
	for ; len(packed) >= 8; packed = packed[6:] {
		x := binary.LittleEndian.Uint64(packed)
		t[0][x&63]++
		t[1][x>>6&63]++
		t[2][x>>12&63]++
		t[3][x>>18&63]++
		t[0][x>>24&63]++
		t[1][x>>30&63]++
		t[2][x>>36&63]++
		t[3][x>>42&63]++
	}
	var last [8]byte // the last eight registers take only six bytes
	copy(last[:], packed)
	for x, i := binary.LittleEndian.Uint64(last[:]), 0; i < 8; i++ {
		t[0][x>>(6*i)&63]++
	}
	return sum(&t)
}

func sum(t *[4]tallies) *tallies {
	for rank := range t[0] {
		t[0][rank] += t[1][rank] + t[2][rank] + t[3][rank]
	}
	return &t[0]
}

// estimate returns the number of elements that leads to these tallies on
// average, by the method of Otmar Ertl, "New cardinality estimation algorithms
// for HyperLogLog sketches" (arXiv:1702.01284). The conversions to float64 keep
// the compiler from using a fused multiply-add, which would round differently.
func (t *tallies) estimate() uint64 {
	const m = float64(registers)
	z := m * tau((m-float64(t[maxRank]))/m)
	for rank := maxRank - 1; rank >= 1; rank-- {
		z = (z + float64(t[rank])) * 0.5
	}
	z += float64(m * sigma(float64(t[0])/m))
	const alpha = 0.5 / math.Ln2
	return uint64(math.Round(alpha * m * m / z))
}

// sigma and tau are the functions of the same names in Ertl's paper.
func sigma(x float64) float64 {
	if x == 1 {
		return math.Inf(1)
	}
	y, z := 1.0, x
	for before := math.NaN(); z != before; y += y {
		x *= x
		before = z
		z += float64(x * y)
	}
	return z
}

func tau(x float64) float64 {
	if x == 0 || x == 1 {
		return 0
	}
	y, z := 1.0, 1-x
	for before := math.NaN(); z != before; {
		x = math.Sqrt(x)
		before = z
		y *= 0.5
		z -= float64((1 - x) * (1 - x) * y)
	}
	return z / 3
}
