package account

import (
	"slices"
	"time"

	"slotbench/internal/app/diagnosis"
	"slotbench/internal/base/lists"
)

// This file chooses, among the readings of a node, those that stand for the times before and after
// a migration, and finds the peak between them.
//
//	readings   |   |   |   |   |   |   |   |   |   |   |
//	           floor   earliest└──moves──┘ended  settled  ceiling
//	                 ▲ before                      ▲ after

// The limits for these readings.
const (
	// settleTime lets a source drop its copy after an atomic handover, which Redis 8 and Valkey do in the background.
	settleTime = 500 * time.Millisecond
	// farthestLevel is the longest time between a migration and a reading that stands for its
	// start or end. A node that was silent for longer may have been restarted.
	farthestLevel = 10 * time.Second
)

// LevelSource returns the readings of the node with an address, oldest first.
type LevelSource = func(addr string) []diagnosis.Level

// levelBounds holds the times by which readings are chosen for a migration.
type levelBounds struct {
	floor    time.Time // the end of the migration before; zero: there is none
	earliest time.Time // no key had moved by then; zero: unknown
	began    time.Time
	ended    time.Time
	settled  time.Time // the nodes have dropped what they gave away
	ceiling  time.Time // the next step begins; zero: there is none
	turned   time.Time // the slots began to move back; zero: they moved once

	unfinished bool // the slots were still moving at the end
}

// before returns the last reading before the migration, or nil.
func (b levelBounds) before(levels []diagnosis.Level) *diagnosis.Level {
	for i, l := range slices.Backward(levels) {
		if l.Answered.After(b.earliest) {
			continue
		}
		if l.Asked.Before(b.floor) || b.earliest.Sub(l.Answered) > farthestLevel {
			return nil
		}
		return &levels[i]
	}
	return nil
}

// after returns the first reading after the migration has settled, or else the last since its end.
// It returns nil if there is none before the next step.
func (b levelBounds) after(levels []diagnosis.Level) (chosen *diagnosis.Level) {
	if b.unfinished {
		return nil
	}
	for i, l := range levels {
		if l.Asked.Before(b.ended) {
			continue
		}
		isLate := !b.ceiling.IsZero() && l.Answered.After(b.ceiling)
		if isLate || l.Asked.Sub(b.ended) > farthestLevel {
			break
		}
		chosen = &levels[i]
		if !l.Asked.Before(b.settled) {
			break
		}
	}
	return chosen
}

// peak returns the most memory that a node is known to have used from one reading to another, or
// nil. Either may be nil. If the node's own high-water mark has risen, that shows a peak which fell
// between two readings. Otherwise the mark is from some earlier time, and says nothing.
func (b levelBounds) peak(levels []diagnosis.Level, before, after *diagnosis.Level) *int64 {
	from, until := b.began, b.ended
	if before != nil {
		from = before.Asked
	}
	var highest int64
	if after != nil {
		until = after.Asked
		highest = after.UsedBytes
	}
	if !b.turned.IsZero() {
		until = b.turned
	}
	within := lists.Where(levels, func(l diagnosis.Level) bool { return !l.Asked.Before(from) && !l.Asked.After(until) })
	for _, l := range within {
		highest = max(highest, l.UsedBytes)
		if firstMark := within[0].PeakBytes; firstMark > 0 && l.PeakBytes > firstMark {
			highest = max(highest, l.PeakBytes)
		}
	}
	if highest <= 0 {
		return nil
	}
	return &highest
}
