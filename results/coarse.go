package results

import (
	"math"
	"math/bits"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/hdr"
)

// A coarse distribution divides each power of two into coarseCells cells of 16
// ns or more. A quantile is therefore at most 0.8 % too high, or at most 16 ns
// too high for values below 2 µs.
const (
	coarseCellBits = 7
	coarseCells    = 1 << coarseCellBits
	coarseUnitBits = 4
	// coarseSize is the number of cells. MaxNanos, the longest duration,
	// falls in cell 4049.
	coarseSize = 4096
)

// coarseDist is a distribution of durations with lower resolution than dist. It
// has the layout of an HDR histogram with two significant digits.
//
// The recorder uses it for the many per-node and per-interval distributions, and
// for request lag. These are updated most often, and hundreds are merged during
// a load. Updating and merging are several times faster with a plain array than
// with the library's histogram.
type coarseDist struct {
	moments
	cells [coarseSize]uint64
}

func newCoarseDist() *coarseDist {
	return &coarseDist{moments: moments{min: math.MaxInt64}}
}

// coarseCell returns the index of the cell that holds a duration.
func coarseCell(nanos int64) int {
	units := uint64(nanos) >> coarseUnitBits
	shift := bits.Len64(units|(2*coarseCells-1)) - (coarseCellBits + 1)
	return shift<<coarseCellBits + int(units>>shift)
}

// coarseTop returns the longest duration that falls in a cell.
func coarseTop(cell int) int64 {
	shift := max(0, cell>>coarseCellBits-1)
	units := int64(cell-shift<<coarseCellBits) + 1
	return units<<(shift+coarseUnitBits) - 1
}

// record adds n samples of the given duration.
func (d *coarseDist) record(nanos, n int64) {
	d.cells[coarseCell(d.add(nanos, n))%coarseSize] += uint64(n)
}

// merge adds the samples of another distribution.
func (d *coarseDist) merge(from *coarseDist) {
	if from.n == 0 {
		return
	}
	first, last := coarseCell(min(from.min, MaxNanos)), coarseCell(min(from.max, MaxNanos))
	for i := first; i <= last; i++ {
		d.cells[i] += from.cells[i]
	}
	d.moments.merge(&from.moments)
}

// reset empties the distribution.
func (d *coarseDist) reset() {
	if d.n > 0 {
		clear(d.cells[coarseCell(min(d.min, MaxNanos)) : coarseCell(min(d.max, MaxNanos))+1])
	}
	d.moments = moments{min: math.MaxInt64}
}

// quantile returns the given percentile in nanoseconds, or 0 if there are no
// samples.
func (d *coarseDist) quantile(percent float64) int64 {
	rank := uint64(hdr.Rank(percent, d.n))
	seen := uint64(0)
	for i, n := range &d.cells {
		seen += n
		if seen >= rank && n > 0 {
			return min(coarseTop(i), d.max)
		}
	}
	return 0
}

// micros returns a quantile in microseconds.
func (d *coarseDist) micros(percent float64) float64 { return float64(d.quantile(percent)) / 1e3 }

func (d *coarseDist) latency() Latency { return d.moments.latency(d.quantile) }

// hdr returns the distribution as an HDR histogram with the same cells; see
// encodeHistogram.
func (d *coarseDist) hdr() string {
	h := hdrhistogram.New(1<<coarseUnitBits, MaxNanos, 2)
	d.recordIn(h)
	return encodeHistogram(h)
}

func (d *coarseDist) recordIn(h *hdrhistogram.Histogram) {
	for cell, n := range &d.cells {
		if n > 0 {
			_ = h.RecordValues(min(coarseTop(cell), MaxNanos), int64(n)) // cannot fail: the value is within the histogram's range
		}
	}
}

// fine returns the distribution as a dist, with each sample at the upper end of its cell.
func (d *coarseDist) fine() *dist {
	fine := newDist()
	fine.moments = d.moments
	d.recordIn(fine.h)
	return fine
}
