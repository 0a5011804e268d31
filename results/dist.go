package results

import (
	"fmt"
	"math"
	"math/bits"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// MaxNanos is the longest time that histograms hold: an hour. Longer times are
// counted as an hour, and a Check reports their number.
const MaxNanos = int64(3600e9)

// fineDigits is the number of significant decimal digits in the histograms of
// the run's result.
const fineDigits = 3

// histogramRange describes the range and resolution of these histograms in the
// record.
const histogramRange = "1 ns to 1 h, 3 significant digits; a longer time is counted as 1 h"

// moments holds exact sums over a number of times in nanoseconds.
type moments struct {
	n        int64
	sum      sum
	min, max int64 // min is math.MaxInt64 if there are no times
	over     int64 // times above MaxNanos
	negative int64 // times below 0, counted as 0
}

// add adds the given time n times. It returns the time to record in the
// histogram, which has a limited range.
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

// outside handles a time that is negative or above MaxNanos. It returns the
// time to add to the exact sum, and the time to record in the histogram.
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
}

// dist is a distribution of times in nanoseconds with high resolution.
type dist struct {
	moments
	h *hdrhistogram.Histogram
}

func newDist() *dist {
	return &dist{moments{min: math.MaxInt64}, hdrhistogram.New(1, MaxNanos, fineDigits)}
}

// record adds a time n times.
func (d *dist) record(nanos, n int64) {
	// RecordValues cannot fail: add returns only times within the
	// histogram's range.
	_ = d.h.RecordValues(d.add(nanos, n), n)
}

// merge adds the times of another distribution.
func (d *dist) merge(from *dist) {
	if from.n > 0 {
		d.h.Merge(from.h)
		d.moments.merge(&from.moments)
	}
}

// quantile returns the time in nanoseconds that is not exceeded by the given
// percentage of the times. The histogram returns the upper end of a bucket,
// which may be above the longest time.
func (d *dist) quantile(percent float64) int64 {
	return min(d.h.ValueAtPercentile(percent), d.max)
}

func (d *dist) latency() Latency { return d.moments.latency(d.quantile) }

// hdr returns the whole histogram; see encodeHistogram.
func (d *dist) hdr() string { return encodeHistogram(d.h) }

// latency returns the distribution in microseconds, in the form of the record.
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

// Histogram decodes a histogram of times in nanoseconds from a record. It
// returns nil for "", which stands for no sample.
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

// encodeHistogram returns a histogram in the form of the record: HDR V2,
// compressed, in base64. It returns "" if the histogram is empty.
func encodeHistogram(h *hdrhistogram.Histogram) string {
	if h.TotalCount() == 0 {
		return ""
	}
	text, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase) // cannot fail: the format is valid, and the output is memory
	return string(text)
}
