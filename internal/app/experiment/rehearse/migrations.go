package rehearse

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/base/lists"
)

// migration is one step of Dragonfly. It has a fixed cost, and nearly none for each slot.
type migration struct {
	step       int     // its number in the balancer's log
	endSeconds float64 // in the time of a history
	payload    float64
}

// migrations holds the steps of a rehearsal, in their order.
type migrations []migration

// add records that a slot has moved in a step.
func (all *migrations) add(step int, seconds float64, v Volume) {
	if n := len(*all); n == 0 || (*all)[n-1].step != step {
		*all = append(*all, migration{step: step})
	}
	last := &(*all)[len(*all)-1]
	last.endSeconds = seconds
	last.payload += v.payload()
}

// What a sample does not show of a Dragonfly is taken from these measurements on loopback.
const (
	usualEmptySeconds   = 0.05 // of a migration without keys
	usualBytesPerSecond = 40e6
)

const (
	priceSpread  = 4    // the factor by which the real price of a migration may differ
	leastSending = 0.25 // keys that add less than this share to an empty migration's time show no speed
)

// price returns the payload that could move in the time of an empty migration. It matters only as
// far as the sample's migrations differ in size from the real ones. emptySeconds is 0 if it is unknown.
func price(emptySeconds, meanSeconds, meanPayload float64) float64 {
	sending := meanSeconds - emptySeconds
	if emptySeconds == 0 || meanPayload == 0 || sending < leastSending*emptySeconds {
		return cmp.Or(emptySeconds, usualEmptySeconds) * usualBytesPerSecond
	}
	return emptySeconds * meanPayload / sending
}

// estimate extrapolates migrations that began at startSeconds to a plan with the given steps
// and payload. emptySeconds is as for price. It reports false if nothing has moved.
func (all migrations) estimate(startSeconds, emptySeconds, steps, payload float64) (d duration, ok bool) {
	if len(all) == 0 {
		return d, false
	}
	n := float64(len(all))
	seconds := all[len(all)-1].endSeconds - startSeconds
	moved := lists.SumOf(all, func(m migration) float64 { return m.payload })
	at := func(price float64) float64 { return startSeconds + seconds*(steps*price+payload)/(n*price+moved) }
	own := price(emptySeconds, seconds/n, moved/n)
	times := lists.Map([]float64{own / priceSpread, own * priceSpread, usualEmptySeconds * usualBytesPerSecond}, at)
	factor := 1 + max(leastSpread, all.spread(startSeconds, own))
	return duration{best: at(own), low: slices.Min(times) / factor, high: slices.Max(times) * factor}, true
}

// spread returns half the width of the 95 % interval of the migrations' mean pace, as a share of it.
func (all migrations) spread(startSeconds, price float64) float64 {
	var paces []float64
	for _, m := range all {
		paces = append(paces, (m.endSeconds-startSeconds)/(price+m.payload))
		startSeconds = m.endSeconds
	}
	n := float64(len(paces))
	mean := lists.Sum(paces) / n
	if n < 2 || mean == 0 {
		return 0
	}
	variance := lists.SumOf(paces, func(x float64) float64 { return (x/mean - 1) * (x/mean - 1) }) / (n - 1)
	return studentT * math.Sqrt(variance/n)
}
