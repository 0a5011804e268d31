package keys

import (
	"fmt"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Actual describes the real nodes, in a report on assumed ones.
type Actual struct {
	Skew         nodesSkew    `json:"skew"`
	Nodes        []nodeReport `json:"nodes"`
	SlotsGuessed bool         `json:"slots_guessed,omitempty"` // as in Report
}

// ActualOf sums up the keys by the nodes that hold them.
func ActualOf(s *keyset.Summary, owners *slot.Topology, slotsGuessed bool) *Actual {
	r := Report{SlotsGuessed: slotsGuessed}
	r.addNodes(owners, loadsBySlot(s), s, nil)
	return &Actual{r.Skew, r.Nodes, slotsGuessed}
}

// String returns a sentence on the skew.
func (a *Actual) String() string {
	skews := lists.Map(a.Skew.known(), func(n measureSkew) string {
		return fmt.Sprintf("%s by %s (%s)", human.Ratio(n.MaxOverMean), n.by, a.Nodes[n.Fullest].name())
	})
	return fmt.Sprintf("The files are of %s, with a real slot skew of %s.", human.Counted(len(a.Nodes), "node"), human.Enumerate(skews, "and"))
}

func loadsBySlot(s *keyset.Summary) (bySlot [3][]uint64) {
	for m := range bySlot {
		bySlot[m] = s.Bins.BySlot(keyset.Measure(m), slot.DefaultCount)
	}
	return bySlot
}

// moveStrays counts keys for the node that holds them, instead of the owner of their slot.
func (r *Report) moveStrays(owners *slot.Topology, strays []keyset.Stray) {
	for _, s := range strays {
		r.Nodes[s.Node].Keys += s.Keys
		r.Nodes[s.Node].Bytes += s.Bytes
		if owner := owners.Owner(s.Slot); owner == slot.NoOwner {
			r.OrphanKeys -= s.Keys
		} else {
			r.Nodes[owner].Keys -= s.Keys
			r.Nodes[owner].Bytes -= s.Bytes
		}
	}
}
