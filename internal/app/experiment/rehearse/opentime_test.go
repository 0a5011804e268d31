package rehearse

import (
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// A key takes 50 µs, and the sample has only pairs of slots with 100 keys each.
func TestOpenTimeOfASlotThatWasNotSampled(t *testing.T) {
	volumes := map[slot.Slot]Volume{}
	var moved []targets.Moved
	for s := range slot.Slot(50) {
		volumes[s] = Volume{Slots: 1, Keys: 100, Bytes: 10_000}
		m := targets.Moved{Move: targets.Move{Slot: s}, Keys: 100, Batch: 50, Started: time.Unix(int64(s/2), 0), Took: 13 * time.Millisecond}
		m.Phases.Snapshot.Took = 10 * time.Millisecond
		moved = append(moved, m)
	}
	queue := Volume{Slots: 1, Keys: 20_000, Bytes: 2e6}
	for rtt, want := range map[float64]float64{0: 1, 0.001: 2.2, 0.03: 12} {
		if got := openTime(groupsOf(moved, volumes), queue.sending(), Network{RTTSeconds: rtt})(queue); got < 0.9*want || got > 1.1*want {
			t.Errorf("%v s away: got %.2f s, want %v", rtt, got, want)
		}
	}
}
