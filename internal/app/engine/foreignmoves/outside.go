package foreignmoves

import (
	"cmp"
	"time"

	"slotbench/internal/base/hdr"
	"slotbench/results"
)

// calmPeriods returns the periods of a measurement in which no migration is known to have gone on.
//
// A migration may pause for up to quietTime, so a shorter period at either end of the measurement
// proves nothing. Nor does one before a migration whose start was not seen.
func calmPeriods(all []*Migration) (calm []*period) {
	for i, m := range all {
		if !m.startUnseen && (i > 0 || m.before.length() >= quietTime) {
			calm = append(calm, m.before)
		}
	}
	if last := all[len(all)-1]; !last.unfinished && last.after.until.Sub(last.ended) >= quietTime {
		calm = append(calm, last.after)
	}
	return calm
}

func (c *counts) length() time.Duration { return c.until.Sub(c.from) }

// Throughputs returns the requests that succeeded outside all migrations of a measurement, and in them.
func Throughputs(all []*Migration) *results.Throughputs {
	t := &results.Throughputs{}
	add := func(to *results.Served, p *period) {
		to.Requests += p.requests - p.errors
		to.Seconds += p.length().Seconds()
	}
	for _, p := range calmPeriods(all) {
		add(&t.Outside, p)
	}
	for _, m := range all {
		add(&t.During, m.during)
	}
	return t
}

// Outside returns the response times before, between and after all migrations of a measurement.
func Outside(all []*Migration) results.Latency {
	counts := map[int64]int64{}
	var unanswered results.LowerBounds
	for _, p := range calmPeriods(all) {
		for _, bar := range hdr.Bars(p.response) {
			counts[min(bar.To, int64(p.longest))] += bar.Count
		}
		if w := p.window(p.from); w != nil && w.LowerBounds > 0 {
			unanswered = min(cmp.Or(unanswered, w.LowerBounds), w.LowerBounds)
		}
	}
	outside := results.LatencyOf(counts)
	outside.LowerBounds = unanswered
	return outside
}
