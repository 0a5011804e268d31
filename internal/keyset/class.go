package keyset

import (
	"math/bits"

	"slotbench/internal/rdb"
)

// The limits that decide which keys of a class are measured.
const (
	classMeasures = 10  // the first keys of a class are always measured, up to this number
	heavyPart     = 200 // a key is also measured if it probably has more than 1/heavyPart of all bytes so far
)

// The memory of most keys on a running server is estimated and not measured.
// class holds measurements of keys with similar names, the same type and
// similar lengths. The sizes of all other such keys are estimated from these
// measurements.
type class struct {
	keys  uint64 // the number of keys
	sizes ratio
	last  Key    // the last measured key
	draws uint64 // the state of the random generator; a choice at regular distances could follow a pattern in the keys

	guessedUnits, guessedBytes float64
}

// class returns the class of a key in this stratum.
func (st *stratum) class(kind rdb.Kind, length uint64) *class {
	at := classOf{kind, bits.Len64(length)}
	c := st.classes[at]
	if c == nil {
		c = &class{}
		st.classes[at] = c
	}
	return c
}

// unitsOf returns a number that is proportional to the expected size of a
// value. It is the length of the value, plus a constant for the size of an
// empty value.
func unitsOf(kind rdb.Kind, length uint64) float64 {
	const emptyString, emptyCollection = 64, 2 // the sizes of empty values, in bytes and in elements
	if kind == rdb.String {
		return emptyString + float64(length)
	}
	return emptyCollection + float64(length)
}

// next counts another key, and reports whether it must be measured. A key is
// measured if it is one of the first, if it is heavy, or if it is chosen at
// random, with a probability of 1 in sample. The generator by Knuth has a fixed
// seed, so that the same keys always give the same sample. The argument units
// is the length of the key as unitsOf returns it, and sum is the number of
// bytes of all keys so far.
func (c *class) next(sample int, units, sum float64) bool {
	c.keys++
	c.draws = c.draws*6364136223846793005 + 1442695040888963407
	return c.keys <= classMeasures || c.draws>>32%uint64(sample) == 0 || c.sizes.mean()*units*heavyPart > sum
}

// learn adds the measurement of a key to the class.
func (c *class) learn(e *Key, units float64) {
	if e.HasBytes {
		c.sizes.add(units, float64(e.Bytes))
	} else if c.last.HasBytes { // the key was deleted meanwhile, or the server does not report its size
		return
	}
	c.last = *e
}

// guess returns an estimate for a key that was not measured, in proportion to
// the measured sizes. If earlier estimates were too low or too high, the
// estimates for later keys compensate for that.
func (c *class) guess(units float64) Key {
	e := c.last
	e.Estimated = true
	if !e.HasBytes {
		return e
	}
	mean := c.sizes.mean()
	c.guessedUnits += units
	size := min(max(mean*c.guessedUnits-c.guessedBytes, mean*units/2), 2*mean*units)
	e.Bytes = uint64(size + 0.5)
	c.guessedBytes += float64(e.Bytes)
	return e
}

// ratio holds sums over the measured keys. The bytes per unit and their
// variance follow from these.
type ratio struct{ many, units, bytes, unitSquares, byteSquares, products float64 }

func (r *ratio) add(units, bytes float64) {
	r.many++
	r.units += units
	r.bytes += bytes
	r.unitSquares += units * units
	r.byteSquares += bytes * bytes
	r.products += units * bytes
}

// mean returns the bytes per unit.
func (r *ratio) mean() float64 { return r.bytes / max(r.units, 1) }

// variance returns the variance of the estimated sum over all keys. It assumes a
// simple random sample without replacement, which is justified because SCAN
// returns keys in a random order.
func (r *ratio) variance(keys uint64) float64 {
	all := float64(keys)
	if r.many < 2 || r.many >= all {
		return 0
	}
	mean := r.mean()
	residues := r.byteSquares - 2*mean*r.products + mean*mean*r.unitSquares
	return all * (all - r.many) / r.many * max(0, residues) / (r.many - 1)
}
