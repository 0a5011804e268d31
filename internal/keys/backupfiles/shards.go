package backupfiles

import (
	"math/bits"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
)

// The evidence for a cluster. Disjoint slots alone are none: the CRC16 is linear, so that a:0…a:999
// and b:0…b:999 may well share no slot. But only a cluster keeps slots in runs, or divides nearly all.
const (
	leastBorders = 8    // between saves, that chance must lead one to expect
	borderShare  = 0.25 // of those, that may occur
	nearlyAll    = 0.9
)

// overlap reports whether two saves have keys in the same ranges of slots, which shards of one backup have not.
func overlap(a, b *Save) bool {
	sameRange := a.used.commonSpan(&b.used) > most && min(a.used.count, b.used.count) >= leastBorders
	return (sameRange || a.used.intersects(&b.used)) && !haveOwnSlots(a, b)
}

// haveOwnSlots reports whether saves divide the slots as the nodes of one cluster do, even during a migration.
func haveOwnSlots(saves ...*Save) bool {
	d := divisionOf(saves)
	switch {
	case d.coversNearlyAll():
		return true
	case len(d.each) < 2, d.anyLacks(func(u slotUse) float64 { return u.alone }):
		return false
	case d.alone == d.used && !slices.ContainsFunc(saves, func(s *Save) bool { return s.keys > 0 && !s.header.Cluster }):
		return true
	}
	borders := (d.used+d.alone)/2 - d.inRun - 1 // a shared slot is one too, and the first run has none
	return d.randomBorders >= leastBorders && borders <= borderShare*d.randomBorders && !d.anyLacks(func(u slotUse) float64 { return u.inRun })
}

// isOneNodeWithEmptyOnes reports whether all keys are in a save of a cluster's node, as with a single hash tag,
// and the other saves were made with it.
func isOneNodeWithEmptyOnes(saves []*Save) bool {
	full := filtered(saves, func(s *Save) bool { return s.keys > 0 || s.damaged })
	return len(saves) > 1 && len(full) == 1 && full[0].header.Cluster &&
		!slices.ContainsFunc(saves, func(s *Save) bool { return !s.isOfMoment(full[0]) })
}

// areTaggedNodes reports whether saves with too few hash tags for haveOwnSlots fit a new cluster of as many nodes.
func areTaggedNodes(saves []*Save) bool {
	const leastNodes, keysPerTag = 3, 2
	if len(saves) < leastNodes || slices.ContainsFunc(saves, func(s *Save) bool { return s.damaged || s.keys < keysPerTag*uint64(s.used.count) }) {
		return false
	}
	return fitEvenCluster(saves)
}

// fitEvenCluster reports whether each save has only keys of its own node, if all have equal ranges of slots.
func fitEvenCluster(saves []*Save) bool {
	_, atHome := holders(saves, slot.Even(slot.DefaultCount, make([]slot.Node, len(saves))))
	return atHome > 0 && atHome == lists.SumOf(saves, func(s *Save) uint64 { return s.keys })
}

// slotUse counts the slots in which a save has keys.
type slotUse struct {
	used  float64
	alone float64 // no other save has keys in them
	inRun float64 // of those, the previous such slot is of the same save
}

// division is how the saves with keys divide the slots.
type division struct {
	each          []slotUse
	slotUse               // the sums
	randomBorders float64 // how many borders there would be if slots were given away at random
}

func divisionOf(saves []*Save) (d division) {
	var once, twice [len(slotSet{}.words)]uint64
	for _, s := range saves {
		for i := s.used.from; i < s.used.to; i++ {
			twice[i] |= once[i] & s.used.words[i]
			once[i] |= s.used.words[i]
		}
	}
	for _, s := range saves {
		var used, alone, inRun int
		var shifted, carry uint64
		for i := s.used.from; i < s.used.to; i++ {
			// Adding 1 just above each own slot carries through the vacant ones into the next slot that has an owner.
			own, vacant := s.used.words[i]&^twice[i], ^once[i]|twice[i]
			var next uint64
			next, carry = bits.Add64(vacant, own<<1|shifted, carry)
			shifted = own >> (wordSlots - 1)
			used += bits.OnesCount64(s.used.words[i])
			alone += bits.OnesCount64(own)
			inRun += bits.OnesCount64(next & own)
		}
		if used > 0 {
			d.each = append(d.each, slotUse{float64(used), float64(alone), float64(inRun)})
			d.used += float64(used)
			d.alone += float64(alone)
			d.inRun += float64(inRun)
		}
	}
	d.randomBorders = lists.SumOf(d.each, func(u slotUse) float64 { return u.used * (1 - u.used/d.used) })
	return d
}

// coversNearlyAll reports whether nearly each slot has keys of just one save, however scattered these slots are.
func (d *division) coversNearlyAll() bool {
	return d.randomBorders >= leastBorders && d.alone >= nearlyAll*float64(slot.DefaultCount) && !d.anyLacks(func(u slotUse) float64 { return u.alone })
}

// isScattered reports whether the saves may be nodes with scattered slots, as a rebalance leaves them. Numbered
// keys can avoid each other's slots too, but only in up to four blocks of 1,000.
func (d *division) isScattered() bool {
	return d.coversNearlyAll() || (d.alone == d.used && d.used > float64(slot.DefaultCount)/4)
}

// anyLacks reports whether a part is not most of the slots of some save. Among several, one with few slots proves nothing.
func (d *division) anyLacks(part func(slotUse) float64) bool {
	return slices.ContainsFunc(d.each, func(u slotUse) bool {
		return part(u) <= most*u.used && (u.used >= leastBorders || len(d.each) == 2)
	})
}
