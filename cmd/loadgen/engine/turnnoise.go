package engine

import (
	"time"

	"slotbench/results"
)

// turnNoise tells a side's recorder which of its timestamps fall in a
// disturbance. The recorder counts time as if the side's measured turns
// followed each other without a gap. The Watch counts real time, so turnNoise
// converts between the two.
//
// Methods that modify a turnNoise are called between turns, when no worker
// runs.
type turnNoise struct {
	watch   results.Moments // nil until the first measured turn, and if the machine is not watched
	nanos   int64           // length of the measured part of a turn
	offsets []int64         // for each turn so far, the Watch's clock minus the recorder's
}

// begin notes that the measured part of the side's next turn begins at the
// given time on the Watch's clock.
func (t *turnNoise) begin(at time.Duration) {
	t.offsets = append(t.offsets, int64(at)-int64(len(t.offsets))*t.nanos)
}

// Known implements results.Moments.
func (t *turnNoise) Known() int64 {
	if len(t.offsets) == 0 {
		return 0
	}
	return t.watch.Known() - t.offsets[len(t.offsets)-1]
}

// Disturbed implements results.Moments.
func (t *turnNoise) Disturbed(at int64) bool {
	if len(t.offsets) == 0 {
		return false
	}
	turn := min(max(0, int(at/t.nanos)), len(t.offsets)-1)
	return t.watch.Disturbed(at + t.offsets[turn])
}
