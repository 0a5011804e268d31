package results

import (
	"fmt"
	"math"
	"math/bits"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/hdr"
)

// MaxNanos is the longest duration that histograms hold: an hour. Longer
// durations are counted as an hour, and a Check reports how many there were.
const MaxNanos = int64(3600e9)

// fineDigits is the number of significant decimal digits in the histograms of
// the run's result.
const fineDigits = 3

// histogramRange describes the range and resolution of these histograms in the
// record.
const histogramRange = "1 ns to 1 h, 3 significant digits; a longer time is counted as 1 h"

// moments holds exact statistics of a set of durations in nanoseconds.
type moments struct {
	n        int64
	sum      sum
	min, max int64 // min is math.MaxInt64 if there are no samples
	over     int64 // samples above MaxNanos
	negative int64 // samples below 0, counted as 0
	// unanswered is the number of samples of requests without a reply.
	unanswered int64
}

// add adds n samples of the given duration. It returns the duration clamped to
// the histogram's range.
func (m *moments) add(nanos, n int64) (counted int64) {
	counted = nanos
	if uint64(nanos) > uint64(MaxNanos) {
		nanos, counted = m.outside(nanos, n)
	}
	m.n += n
	m.sum.add(uint64(nanos), uint64(n))
	m.min = min(m.min, nanos)
	m.max = max(m.max, nanos)
	return counted
}

// outside handles a duration that is negative or above MaxNanos. It returns the
// value to add to the exact sum, and the value to record in the histogram.
func (m *moments) outside(nanos, n int64) (exact, counted int64) {
	if nanos < 0 {
		m.negative += n
		return 0, 0
	}
	m.over += n
	return nanos, MaxNanos
}

func (m *moments) merge(from *moments) {
	m.n += from.n
	m.sum.merge(from.sum)
	m.min = min(m.min, from.min)
	m.max = max(m.max, from.max)
	m.over += from.over
	m.negative += from.negative
	m.unanswered += from.unanswered
}

// dist is a high-resolution distribution of durations in nanoseconds.
type dist struct {
	moments
	h *hdrhistogram.Histogram
}

func newDist() *dist {
	return &dist{moments{min: math.MaxInt64}, hdrhistogram.New(1, MaxNanos, fineDigits)}
}

// record adds n samples of the given duration.
func (d *dist) record(nanos, n int64) {
	// RecordValues cannot fail: add returns only values within the
	// histogram's range.
	_ = d.h.RecordValues(d.add(nanos, n), n)
}

// merge adds the samples of another distribution.
func (d *dist) merge(from *dist) {
	if from.n > 0 {
		for _, bar := range hdr.Bars(from.h) {
			_ = d.h.RecordValues(bar.From, bar.Count) // both have the same range
		}
		d.moments.merge(&from.moments)
	}
}

// quantile returns the given percentile in nanoseconds. The result is capped at
// the largest sample, because the histogram returns the upper bound of a bucket.
func (d *dist) quantile(percent float64) int64 {
	return min(d.h.ValueAtPercentile(percent), d.max)
}

func (d *dist) latency() Latency { return d.moments.latency(d.quantile) }

// LatencyOf returns the summary of durations, given how often each number of
// nanoseconds occurred.
func LatencyOf(counts map[int64]int64) Latency {
	d := newDist()
	for nanos, n := range counts {
		d.record(nanos, n)
	}
	return d.latency()
}

// hdr returns the whole histogram; see encodeHistogram.
func (d *dist) hdr() string { return encodeHistogram(d.h) }

// latency summarises the distribution in microseconds, for the run record.
func (m *moments) latency(quantile func(percent float64) int64) Latency {
	if m.n == 0 {
		return Latency{}
	}
	micros := func(percent float64) float64 { return float64(quantile(percent)) / 1e3 }
	return Latency{
		Count: m.n,
		Min:   float64(m.min) / 1e3,
		Mean:  m.sum.float() / float64(m.n) / 1e3,
		P50:   micros(50),
		P90:   micros(90),
		P95:   micros(95),
		P99:   micros(99),
		P999:  micros(99.9),
		P9999: micros(99.99),
		Max:   float64(m.max) / 1e3,

		LowerBounds: lowerBounds(m.unanswered, m.n, quantile),
	}
}

// sum is an exact sum of nanoseconds in 128 bits. 64 bits would hold only 5
// million hours. A million requests that queue for a day at an overloaded
// target reach that.
type sum struct{ high, low uint64 }

func (s *sum) add(v, times uint64) {
	high, low := bits.Mul64(v, times)
	s.merge(sum{high, low})
}

func (s *sum) merge(other sum) {
	var carry uint64
	s.low, carry = bits.Add64(s.low, other.low, 0)
	s.high += other.high + carry
}

func (s sum) float() float64 { return float64(s.high)*(1<<64) + float64(s.low) }

// Histogram decodes a histogram of nanosecond durations from a record. It
// returns nil for "", which means that there were no samples.
func Histogram(text string) (*hdrhistogram.Histogram, error) {
	if text == "" {
		return nil, nil
	}
	h, err := hdrhistogram.Decode([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("histogram: %w", err)
	}
	return h, nil
}
