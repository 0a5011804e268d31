package report

import (
	"encoding/json"
	"math"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/results"
)

// memtierSecond is one second of a "Time-Serie". Latencies are in milliseconds.
// A second without samples has no latencies.
type memtierSecond struct {
	BytesIn, BytesOut, Count int64
	histogram                *hdrhistogram.Histogram // nanoseconds
}

// MarshalJSON returns the second with the field names of memtier_benchmark.
func (s memtierSecond) MarshalJSON() ([]byte, error) {
	all := map[string]any{"Bytes RX": s.BytesIn, "Bytes TX": s.BytesOut, "Count": s.Count}
	if h := s.histogram; h != nil && s.Count > 0 {
		mean := h.Mean() / 1e6
		all["Average Latency"] = finite3(mean)
		all["Accumulated Latency"] = int64(math.Round(mean * float64(s.Count)))
		all["Min Latency"], all["Max Latency"] = finite3(float64(h.Min())/1e6), finite3(float64(h.Max())/1e6)
		for _, p := range memtierPercentiles {
			all[memtierPercentile(p)] = quantileMillis(h, p)
		}
	}
	return json.Marshal(all)
}

// timeSerie is a "Time-Serie", by second. It has whole seconds, since other
// tools use the count of a second as a rate.
type timeSerie map[int]*memtierSecond

// maxSerieSeconds is the longest series, in seconds: a day.
const maxSerieSeconds = 86_400

// add adds an interval. Shorter intervals of the same second are joined. The
// count of a longer interval is spread evenly over its seconds, and each of
// these seconds gets the latencies of the whole interval.
func (t timeSerie) add(i results.Interval) {
	// Round up an interval that begins just before a second: the first
	// interval may begin a little before 0, which shifts all others.
	first := int(min(max(0, math.Floor(i.AtSeconds+i.Seconds/20)), maxSerieSeconds))
	length := int(min(max(1, math.Round(i.Seconds)), maxSerieSeconds))
	h := histogram(i.ResponseHDR)
	for k := range length {
		s := t[first+k]
		if s == nil {
			s = &memtierSecond{}
			t[first+k] = s
		}
		s.Count += evenPart(i.Requests, k, length)
		s.BytesIn += evenPart(i.BytesIn, k, length)
		s.BytesOut += evenPart(i.BytesOut, k, length)
		switch {
		case h == nil:
		case s.histogram == nil:
			s.histogram = h
		default: // merge into a copy, because other seconds may have the same histogram
			s.histogram = hdrhistogram.Import(s.histogram.Export())
			s.histogram.Merge(h)
		}
	}
}

// evenPart divides n into almost equal parts, which differ by at most 1. It
// returns part k.
func evenPart(n int64, k, parts int) int64 {
	upTo := func(k int) int64 { return n/int64(parts)*int64(k) + n%int64(parts)*int64(k)/int64(parts) }
	return upTo(k+1) - upTo(k)
}
