package rehearse

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"slotbench/internal/app/openslot"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// openGroup is what some slots took that were open together.
type openGroup struct {
	Volume
	batches                  float64 // about how many MIGRATEs
	keySeconds, otherSeconds float64 // for its keys; to open it and hand it over
}

// groupsOf returns the groups in which slots have moved key by key, the largest first.
func groupsOf(moved []targets.Moved, volumes map[slot.Slot]Volume) []openGroup {
	byStart := map[time.Time]openGroup{}
	for _, m := range moved {
		g := byStart[m.Started]
		g.add(volumes[m.Slot])
		g.batches += float64(m.Keys) / float64(max(1, m.Batch))
		g.keySeconds = m.Phases.Snapshot.Took.Seconds()
		g.otherSeconds = m.Took.Seconds() - g.keySeconds
		byStart[m.Started] = g
	}
	return slices.SortedFunc(maps.Values(byStart), func(a, b openGroup) int { return cmp.Compare(b.sending(), a.sending()) })
}

// sending returns a measure of the time in which the keys of a volume move, in bytes of values.
func (v Volume) sending() float64 {
	const perSlot, perKey = 8 << 10, 1 << 10
	return min(v.Slots, v.Keys)*perSlot + v.Keys*perKey + v.Bytes
}

const (
	openTrips  = 10 // to open a slot and hand it over
	batchTrips = 3  // to measure a batch, to the source, and on to the destination
	openSpread = 2  // the factor by which the real time may differ
)

// openTime returns a function that predicts how long a slot stays open. Its speed is that of the
// largest groups, as many as together match the largest slot, which the sample need not have.
func openTime(groups []openGroup, largest float64, network Network) func(Volume) float64 {
	var work, seconds, batches float64
	for _, g := range groups {
		if work < largest/2 {
			work += g.sending()
			seconds += g.keySeconds
			batches += g.batches
		}
	}
	fixed := lists.Median(lists.Map(groups, func(g openGroup) float64 { return g.otherSeconds })) + openTrips*network.RTTSeconds
	usual := lists.Median(lists.Map(groups, func(g openGroup) float64 { return g.keySeconds })) // a small slot waits for its group
	return func(v Volume) float64 {
		scale := v.sending() / max(work, 1)
		trips := batches * batchTrips * scale
		if rtt := time.Duration(network.RTTSeconds * float64(time.Second)); nodes.IsDistant(rtt) { // batches are larger than here
			_, most := nodes.OpenTrips(int64(v.Keys), int64(v.Bytes), 0, rtt)
			trips = min(trips, float64(most))
		}
		return fixed + network.transfer(v.Bytes) + max(usual, seconds*scale+trips*network.RTTSeconds)
	}
}

// fillOpen predicts the longest time for which a slot is open.
func (r *rehearsal) fillOpen(row *Method, m *mover) {
	if m.strategy != targets.KeyByKey || len(m.timed) == 0 {
		return
	}
	split := func(s slot.Slot) (small Volume, bigSeconds float64) {
		small = r.from.volumeOf(s)
		if k := lists.Find(row.BigKeys, func(k *BigKey) bool { return k.Slot == s && k.PauseSeconds != nil }); k != nil {
			small.add(Volume{Keys: -1, Bytes: -min(k.Bytes, small.Bytes)})
			bigSeconds = *k.PauseSeconds
		}
		return small, bigSeconds
	}
	largest := 0.0
	for _, move := range r.moves {
		small, _ := split(move.Slot)
		largest = max(largest, small.sending())
	}
	predict := openTime(groupsOf(m.timed, r.sample.volumes), largest, r.e.Network)
	row.LongestOpen = r.plan.LongestOpenBy(r.from.summary, func(s slot.Slot) openslot.Time {
		small, bigSeconds := split(s)
		return openslot.Around(predict(small)+bigSeconds, openSpread)
	})
}
