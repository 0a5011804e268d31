package plan

import (
	"time"

	"slotbench/internal/app/openslot"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// LongestOpenBy returns the moving slot with the longest predicted time, or nil if none takes any.
func (r *Report) LongestOpenBy(s *keyset.Summary, predict func(slot.Slot) openslot.Time) *openslot.Estimate {
	var o openslot.Estimate
	for m := range r.File.Slots() {
		if own := predict(m.Slot); own.Seconds > o.Seconds {
			o = openslot.Estimate{Slot: m.Slot, Time: own}
		}
	}
	if o.Seconds == 0 {
		return nil
	}
	giant := GiantIn(s, Keys, Loads(s, slot.Count(r.Slots))[Keys], o.Slot)
	o.Keys = giant.Load
	if giant.TagShare >= leastCause {
		o.Tag = giant.Tag
	}
	return &o
}

// addLongestOpen sets LongestOpen from typical speeds.
func (r *Report) addLongestOpen(s *keyset.Summary, loads [][]float64, roundTrip time.Duration) {
	typical := func(at slot.Slot) openslot.Time {
		return openslot.Typical(loads[Keys][at], loads[Bytes][at], r.Plan.SlotsMoved-1, roundTrip)
	}
	if o := r.LongestOpenBy(s, typical); o.Notable() {
		r.LongestOpen = o
	}
}

// OpenWarning returns a line about an open slot, or none if o is nil or its time is short.
func OpenWarning(o *openslot.Estimate) []human.Line {
	if !o.Notable() {
		return nil
	}
	const remedy = " Move it atomically if the servers can (Valkey 9, Redis 8.4), or keep it in place with --pin."
	return []human.Line{{Tone: human.Fair, Text: o.Warning() + remedy}}
}
