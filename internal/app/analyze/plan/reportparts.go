package plan

import (
	"time"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// Outcome is the state of the cluster after a plan, with the cost of getting
// there.
type Outcome struct {
	Moved      float64            `json:"moved"`
	MovedShare float64            `json:"moved_share"`
	SlotsMoved int                `json:"slots_moved"`
	Ranges     int                `json:"ranges"`          // the number of ranges that all nodes own together
	Imbalance  map[string]float64 `json:"max_over_target"` // by measure
	balanced   []string
}

// Worst returns the largest imbalance over all balanced measures. It returns -1
// if a node that should be empty has load.
func (o *Outcome) Worst() float64 {
	worst := 0.0
	for _, name := range o.balanced {
		if o.Imbalance[name] < 0 {
			return -1
		}
		worst = max(worst, o.Imbalance[name])
	}
	return worst
}

// planWhole holds the cost and the outcome of a plan that is not worthwhile.
type planWhole struct {
	Moved     float64 `json:"moved"`
	Slots     int     `json:"slots_moved"`
	Ranges    int     `json:"ranges_moved"`
	Imbalance float64 `json:"max_over_target"`
	tolerance string  // the value of --tolerance that selects this plan
}

// planFloor is the lowest imbalance that any distribution of whole slots can
// reach, with the slots that cause it.
type planFloor struct {
	By        string      `json:"by"`
	Imbalance float64     `json:"max_over_target"`
	Slots     []slot.Slot `json:"slots,omitempty"`
	Together  int         `json:"together,omitempty"` // at least one node must hold this many of the heaviest slots
	SlotShare float64     `json:"slot_share,omitempty"`
	Tag       string      `json:"tag,omitempty"`       // the heaviest hash tag in the first of the slots
	TagShare  float64     `json:"tag_share,omitempty"` // Tag's share of that slot's load (a lower bound)
	Key       string      `json:"key,omitempty"`       // the key that has most of that slot's load
	noun      string      // as in Giant
	nameless  bool        // the inputs contain slot statistics, without keys and tags
}

// newPlanFloor returns the report on a floor: a lower bound on the imbalance,
// set by slots that cannot be divided. The report names the heaviest hash tag
// of the slot that causes the floor.
func newPlanFloor(m Measure, floor rebalance.Floor, loads [][]float64, s *keyset.Summary) planFloor {
	f := planFloor{
		By:        m.String(),
		Imbalance: floor.Imbalance,
		Slots:     floor.Slots,
		Together:  floor.Together,
		nameless:  s.SlotsOnly,
	}
	if len(floor.Slots) == 0 || m == Slots {
		return f
	}
	heaviest := floor.Slots[0]
	giant := GiantIn(s, m, loads[m], heaviest)
	f.SlotShare = giant.Share
	f.Tag = giant.Tag
	f.TagShare = giant.TagShare
	f.Key = giant.Key
	f.noun = giant.noun
	return f
}

// planNode is a node before and after the plan.
type planNode struct {
	Node        int     `json:"node"`
	Addr        string  `json:"addr,omitempty"`
	File        string  `json:"file,omitempty"` // names a node without an address
	ID          string  `json:"id,omitempty"`
	Weight      float64 `json:"weight"`
	SlotsBefore int     `json:"slots_before"`
	SlotsAfter  int     `json:"slots_after"`
	KeysBefore  float64 `json:"keys_before"`
	KeysAfter   float64 `json:"keys_after"`
	BytesBefore float64 `json:"bytes_before"`
	BytesAfter  float64 `json:"bytes_after"`
	OpsBefore   float64 `json:"ops_before"`
	OpsAfter    float64 `json:"ops_after"`
	// OverBefore and OverAfter are the node's load divided by its target, for
	// the measure with the largest ratio. They are 0 for a node that leaves.
	OverBefore float64 `json:"over_target_before"`
	OverAfter  float64 `json:"over_target_after"`
	RangeAfter string  `json:"range_after"`
}

// planMove is a range of slots that moves.
type planMove struct {
	Start int     `json:"start"`
	End   int     `json:"end"`
	From  int     `json:"from"`
	To    int     `json:"to"`
	Keys  float64 `json:"keys"`
	Bytes float64 `json:"bytes"`
	Ops   float64 `json:"ops"`
}

// planRate is the speed at which slots move.
type planRate struct {
	PerSecond float64 `json:"per_second"`
	Unit      string  `json:"unit"`
	From      string  `json:"from"`
}

// planSpan is a period during which slots move, with the amount moved.
type planSpan struct {
	Begin     time.Time `json:"begin"`
	End       time.Time `json:"end"`
	Slots     int       `json:"slots"`
	Moved     float64   `json:"moved"` // in the unit of the rate
	FirstSlot int       `json:"first_slot"`
}
