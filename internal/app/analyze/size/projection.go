package size

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// This file sizes a keyspace that does not exist yet, from a sample of its keys.

// completeProjection derives the growth from Growth.Keys.
func (a *Assumptions) completeProjection(s *keyset.Summary) error {
	if a.Growth.Keys < s.Keys {
		return fmt.Errorf("--keys %d: the inputs have %s already; want at least that many", a.Growth.Keys, human.Counted(s.Keys, "key"))
	}
	a.Growth.Share = float64(a.Growth.Keys)/float64(s.Keys) - 1
	if s.TaggedKeys > 0 {
		a.Growth.Notices.Add(GrowthInDoubt.New("The sample has hash tags, but --keys spreads the new keys evenly over the slots. " +
			"If they will share the tags of the sample, use --growth instead."))
	}
	return nil
}

// project returns the memory of each slot once there are Growth.Keys keys. The new keys
// have the sample's mean size, and are spread evenly: multiplying each slot would keep
// them in the few slots that a small sample happens to use.
func (a *Assumptions) project(memory []float64) []float64 {
	tables := a.Overhead.SlotBytes
	keys := lists.Map(memory, func(bytes float64) float64 { return max(0, bytes-tables) })
	added := a.Growth.Share * lists.Sum(keys) / float64(len(keys))
	return lists.Map(keys, func(bytes float64) float64 { return bytes + added + tables })
}
