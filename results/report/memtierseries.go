package report

import (
	"math"

	"slotbench/results"
)

// memtierSecond is one second of a "Time-Serie".
type memtierSecond struct {
	BytesIn, BytesOut, Count int64
	samples
}

// timeSerie is a "Time-Serie", keyed by second. Each entry covers exactly one
// second, since other tools treat an entry's count as a rate.
type timeSerie map[int]*memtierSecond

// maxSerieSeconds limits the length of a series to one day.
const maxSerieSeconds = 86_400

// add adds an interval of the totals.
func (t timeSerie) add(i results.Interval) {
	var response samples
	if h := histogram(i.ResponseHDR); h != nil {
		response = samples{results.Latency{Count: h.TotalCount(), Min: float64(h.Min()) / 1e3, Mean: h.Mean() / 1e3, Max: i.MaxUS}, h}
	}
	t.spread(i, memtierSecond{i.BytesIn, i.BytesOut, i.Requests, response})
}

// addOperation adds the intervals of an operation. It reports whether the record has them.
func (t timeSerie) addOperation(op *results.OperationIntervals, intervals []results.Interval) bool {
	n := len(intervals)
	if op == nil || min(len(op.Requests), len(op.MinUS), len(op.MeanUS), len(op.MaxUS), len(op.ResponseHDR)) < n {
		return false
	}
	for i, interval := range intervals {
		latency := results.Latency{Count: op.Requests[i], Min: op.MinUS[i], Mean: op.MeanUS[i], Max: op.MaxUS[i]}
		t.spread(interval, memtierSecond{
			BytesIn: elementOrZero(op.BytesIn, i), BytesOut: elementOrZero(op.BytesOut, i), // the bytes may be unknown
			Count: op.Requests[i], samples: samples{latency, histogram(op.ResponseHDR[i])},
		})
	}
	return true
}

func elementOrZero[T any](list []T, i int) (element T) {
	if i < len(list) {
		return list[i]
	}
	return element
}

// spread adds the requests of an interval. Short intervals within the same second are
// merged. The count of a longer interval is spread evenly over its seconds, and each of
// these seconds gets the latencies of the whole interval.
func (t timeSerie) spread(i results.Interval, from memtierSecond) {
	// Round up an interval that begins just before a second: the first
	// interval may begin a little before 0, which shifts all others.
	first := int(min(max(0, math.Floor(i.AtSeconds+i.Seconds/20)), maxSerieSeconds))
	length := int(min(max(1, math.Round(i.Seconds)), maxSerieSeconds))
	for k := range length {
		s := t[first+k]
		if s == nil {
			s = &memtierSecond{}
			t[first+k] = s
		}
		s.Count += evenPart(from.Count, k, length)
		s.BytesIn += evenPart(from.BytesIn, k, length)
		s.BytesOut += evenPart(from.BytesOut, k, length)
		s.samples.add(from.samples)
	}
}

// seconds returns the number of seconds from 0 to the last one of the series.
func (t timeSerie) seconds() (n int) {
	for at := range t {
		n = max(n, at+1)
	}
	return n
}

// evenPart divides n into almost equal parts, which differ by at most 1. It
// returns part k.
func evenPart(n int64, k, parts int) int64 {
	upTo := func(k int) int64 { return n/int64(parts)*int64(k) + n%int64(parts)*int64(k)/int64(parts) }
	return upTo(k+1) - upTo(k)
}
