package plan

import (
	"fmt"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// What a move key by key takes between nearby servers, with the breaks that the balancer gives
// a large slot. Machines and types of keys differ from that by openSpread in either direction.
const (
	secondsPerKey  = 21e-6
	secondsPerByte = 14e-9
	openSpread     = 3
)

// NotableOpenSeconds is the time from which clients give up their retries in an open slot.
const NotableOpenSeconds = 0.1

// OpenSlot predicts how long a slot is half moved if it moves key by key.
type OpenSlot struct {
	Slot        slot.Slot `json:"slot"`
	Keys        float64   `json:"keys"`
	Tag         string    `json:"tag,omitempty"` // the hash tag that explains its size
	Seconds     float64   `json:"seconds"`
	SecondsLow  float64   `json:"seconds_low"`
	SecondsHigh float64   `json:"seconds_high"`
}

// LongestOpenBy returns the moving slot with the longest predicted time, which may be off by
// the factor spread. It returns nil if none takes any.
func (r *Report) LongestOpenBy(s *keyset.Summary, seconds func(slot.Slot) float64, spread float64) *OpenSlot {
	var o OpenSlot
	for m := range r.File.Slots() {
		if own := seconds(m.Slot); own > o.Seconds {
			o = OpenSlot{Slot: m.Slot, Seconds: own, SecondsLow: own / spread, SecondsHigh: own * spread}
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
func (r *Report) addLongestOpen(s *keyset.Summary, loads [][]float64) {
	typical := func(at slot.Slot) float64 { return loads[Keys][at]*secondsPerKey + loads[Bytes][at]*secondsPerByte }
	if o := r.LongestOpenBy(s, typical, openSpread); o.notable() {
		r.LongestOpen = o
	}
}

func (o *OpenSlot) notable() bool { return o != nil && o.Seconds >= NotableOpenSeconds }

// Warning returns a line about the slot, or none if o is nil or its time is short.
func (o *OpenSlot) Warning() []human.Line {
	if !o.notable() {
		return nil
	}
	what := human.Counted(int64(o.Keys), "key")
	if o.Tag != "" {
		what += fmt.Sprintf(", hash tag {%s}", report.Shorten(o.Tag))
	}
	return []human.Line{{Tone: human.Fair, Text: fmt.Sprintf("Key by key, slot %d (%s) stays open for %s to %s, and its scripts and "+
		"multi-key commands fail meanwhile. Move it atomically if the servers can (Valkey 9, Redis 8.4), or keep it in place with --pin.",
		o.Slot, what, human.Seconds(o.SecondsLow), human.Seconds(o.SecondsHigh))}}
}
