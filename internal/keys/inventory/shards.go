package inventory

import (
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

// haveOwnSlots reports whether saves divide the slots as the nodes of one cluster do, even during a migration.
func haveOwnSlots(saves ...*Save) bool {
	saves = slices.DeleteFunc(slices.Clone(saves), func(s *Save) bool { return s.keys == 0 })
	if len(saves) < 2 {
		return false
	}
	type slots struct{ used, alone, inRun float64 }
	each := make([]slots, len(saves))
	previous := -1
	for at := range int(slot.DefaultCount) {
		users, user := 0, 0
		for i, s := range saves {
			if s.bySlot[at] > 0 {
				each[i].used++
				users++
				user = i
			}
		}
		if users == 1 {
			each[user].alone++
			if previous == user || previous < 0 {
				each[user].inRun++
			}
			previous = user
		}
	}
	all := lists.SumOf(each, func(s slots) float64 { return s.used })
	alone := lists.SumOf(each, func(s slots) float64 { return s.alone })
	borders := (all+alone)/2 - lists.SumOf(each, func(s slots) float64 { return s.inRun }) // a shared slot is one too
	byChance := lists.SumOf(each, func(s slots) float64 { return s.used * (1 - s.used/all) })
	anyLacks := func(part func(slots) float64) bool {
		return slices.ContainsFunc(each, func(s slots) bool { return part(s) <= most*s.used && (s.used >= leastBorders || len(saves) == 2) })
	}
	switch {
	case anyLacks(func(s slots) float64 { return s.alone }):
		return false
	case byChance >= leastBorders && alone >= nearlyAll*float64(slot.DefaultCount):
		return true
	case alone == all && !slices.ContainsFunc(saves, func(s *Save) bool { return !s.header.Cluster }):
		return true
	}
	return byChance >= leastBorders && borders <= borderShare*byChance && !anyLacks(func(s slots) float64 { return s.inRun })
}
