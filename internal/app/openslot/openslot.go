// Package openslot predicts how long a slot is open if it moves key by key, and words the
// warning that plans, the balancer, rehearsals and runs give of it. It contacts no server.
package openslot

import (
	"fmt"
	"math"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// What a move takes within the round trip nearby, with the breaks that the balancer gives
// a large slot. Machines and types of keys differ from that by spread in either direction.
const (
	secondsPerKey  = 21e-6
	secondsPerByte = 14e-9
	spread         = 3
	nearby         = 200 * time.Microsecond
)

// notableSeconds is the time from which clients give up their retries in an open slot.
const notableSeconds = 0.1

// Risk is what a dry run says if no slot is open for a notable time.
const Risk = "While a slot moves key by key, other clients' scripts and multi-key commands in it can get TRYAGAIN."

// Time is a predicted time with its range.
type Time struct {
	Seconds     float64 `json:"seconds"`
	SecondsLow  float64 `json:"seconds_low"`
	SecondsHigh float64 `json:"seconds_high"`
}

// Around returns a time that may be off by a factor.
func Around(seconds, factor float64) Time { return Time{seconds, seconds / factor, seconds * factor} }

// Typical returns the time of a slot from typical speeds and its round trips. The arguments are
// those of nodes.OpenTrips.
func Typical(keys, bytes float64, others int, roundTrip time.Duration) Time {
	t := Around(keys*secondsPerKey+bytes*secondsPerByte, spread)
	if keys == 0 || roundTrip <= nearby {
		return t
	}
	fewest, most := nodes.OpenTrips(int64(keys), int64(bytes), others, roundTrip)
	t.SecondsLow += float64(fewest) * (roundTrip - nearby).Seconds()
	t.SecondsHigh += float64(most) * (roundTrip - nearby).Seconds()
	t.Seconds = math.Sqrt(t.SecondsLow * t.SecondsHigh)
	return t
}

// InBatches is Typical for a batch size that the user has chosen, or 0 for the mover's own.
func InBatches(batch int, keys, bytes float64, others int, roundTrip time.Duration) Time {
	t := Typical(keys, bytes, others, roundTrip)
	if batch == 0 {
		return t
	}
	batches := math.Ceil(keys / float64(batch))
	t.SecondsLow = Typical(keys, bytes, others, 0).SecondsLow + batches*roundTrip.Seconds()
	t.SecondsHigh += 2 * batches * max(roundTrip, nearby).Seconds() // as in nodes.OpenTrips
	t.Seconds = math.Sqrt(t.SecondsLow * t.SecondsHigh)
	return t
}

// Estimate says how long a slot will be open.
type Estimate struct {
	Slot slot.Slot `json:"slot"`
	Keys float64   `json:"keys"`
	Tag  string    `json:"tag,omitempty"` // the hash tag that explains its size
	Time
}

// Notable reports whether the time deserves a warning. A nil Estimate does not.
func (e *Estimate) Notable() bool { return e != nil && e.Seconds >= notableSeconds }

// Warning returns a sentence about the slot. The caller adds what its user can do.
func (e *Estimate) Warning() string {
	what := human.Counted(int64(e.Keys), "key")
	if e.Tag != "" {
		what += fmt.Sprintf(", hash tag {%.60s}", e.Tag)
	}
	return fmt.Sprintf("Key by key, slot %d (%s) stays open for %s to %s, and its scripts and multi-key commands fail meanwhile (TRYAGAIN).",
		e.Slot, what, human.Seconds(e.SecondsLow), human.Seconds(e.SecondsHigh))
}
