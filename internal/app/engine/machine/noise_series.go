package machine

import (
	"time"

	"slotbench/results"
)

// maxSamples is the largest number of samples that a series keeps. When the
// series is full, every other sample is dropped, and new samples are taken half
// as often.
const maxSamples = 1 << 10

// minSampleEvery is the shortest time between two samples. It is much longer
// than 10 ms, because the kernel counts steal time in steps of 10 ms.
const minSampleEvery = 100 * time.Millisecond

// series holds samples of the machine's counters in chronological order.
type series struct{ samples []sample }

type sample struct {
	at        int64 // nanoseconds since the watch started
	usage     Usage
	disturbed int64 // number of disturbed moments so far
	longest   int64 // longest delay of a jitter probe since the previous sample
}

// sample adds a sample to the series at regular intervals until the watch ends.
func (w *Watch) sample(interval time.Duration) {
	every := max(interval, minSampleEvery)
	for {
		w.takeSample()
		if len(w.series.samples) == maxSamples {
			w.series.thin()
			every *= 2
		}
		select {
		case <-w.ends:
			w.takeSample()
			return
		case <-time.After(every):
		}
	}
}

// takeSample adds the present values of the counters to the series.
func (w *Watch) takeSample() {
	w.series.samples = append(w.series.samples, sample{w.now(), ReadUsage(), w.disturbed.Load(), w.longest.Swap(0)})
}

// thin removes every other sample.
func (s *series) thin() {
	kept := s.samples[:1]
	for i := 2; i < len(s.samples); i += 2 {
		one := s.samples[i]
		one.longest = max(one.longest, s.samples[i-1].longest)
		kept = append(kept, one)
	}
	s.samples = kept
}

// FullShare returns the share of the watch in which no CPU can have been idle. It adds up the
// samples, so a burst of other processes shows even if the machine was idle otherwise. It
// returns -1 if the kernel counts the waits themselves, or not even idle time.
func (w *Watch) FullShare() float64 {
	if countsWaits || len(w.last.cpus) == 0 {
		return -1
	}
	return w.series.fullShare()
}

func (s *series) fullShare() float64 {
	var full, all float64
	for i := 1; i < len(s.samples); i++ {
		before, after := s.samples[i-1].usage, s.samples[i].usage
		if length := after.at.Sub(before.at); length >= minSampleEvery { // the last one may be shorter than a tick
			full += after.fullSince(before) * length.Seconds()
			all += length.Seconds()
		}
	}
	if all == 0 {
		return 0
	}
	return full / all
}

// Fill adds the disturbances to the intervals of the load. If a sample covers
// several intervals, Fill divides its values among them in proportion to their
// overlap. Fill does nothing if it is unknown when the load began.
func (w *Watch) Fill(intervals []results.Interval) {
	origin := float64(w.origin.Load())
	if origin == 0 {
		return
	}
	for i := range intervals {
		interval := &intervals[i]
		from := origin + interval.AtSeconds*1e9
		interval.Noise = w.series.between(from, from+interval.Seconds*1e9)
	}
}

// between returns the disturbances between two timestamps, or nil if no sample
// covers that period.
func (s *series) between(from, to float64) *results.Noise {
	var n results.Noise
	var covered, disturbed float64
	for i := 1; i < len(s.samples); i++ {
		before, after := &s.samples[i-1], &s.samples[i]
		start, end := float64(before.at), float64(after.at)
		common := min(to, end) - max(from, start)
		if common <= 0 || end <= start {
			continue
		}
		part := common / (end - start)
		covered += common
		disturbed += part * float64(after.disturbed-before.disturbed) * momentNanos
		n.StealShare += common * after.usage.StealSince(before.usage)
		n.ThrottledSeconds += part * after.usage.ThrottledSince(before.usage).Seconds()
		n.WakeMaxUS = max(n.WakeMaxUS, float64(after.longest)/1e3)
	}
	if covered == 0 {
		return nil
	}
	n.DisturbedShare, n.StealShare = min(1, disturbed/covered), n.StealShare/covered
	return &n
}
