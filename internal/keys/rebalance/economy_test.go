package rebalance

import (
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/redis/slot"
)

// giant returns a three-node cluster whose slots all have the same load, except
// for two on the first node: one carries about twice a node's target load, and
// the other a tenth as much.
func giant() *Problem {
	loads := make([]float64, slot.DefaultCount)
	for s := range loads {
		loads[s] = 100
	}
	loads[5], loads[1000] = 3_270_000, 327_000
	return &Problem{Before: even(3), Loads: [][]float64{loads}, Cost: loads, Tolerance: 0.02, GiantTolerance: 0.1}
}

// plan returns the outcome of these moves.
func (p *Problem) plan(moves ...PlanMove) *Outcome {
	after := p.Before.Clone()
	for _, m := range moves {
		after.SetRange(slot.Range{First: slot.Slot(m.Start), Last: slot.Slot(m.End)}, m.To)
	}
	return p.Assess(after)
}

// scattered returns moves of every second slot. The slots go to two nodes in
// turn.
func scattered(first, last int) (moves []PlanMove) {
	for s := first; s <= last; s += 2 {
		moves = append(moves, PlanMove{s, s, 0, 1 + s/2%2})
	}
	return moves
}

// TestLightSlotsLeaveInRanges checks that scattered slots are replaced by two
// ranges with the same load, and that the heavy slot moves as planned.
func TestLightSlotsLeaveInRanges(t *testing.T) {
	p := giant()
	got := p.gather(p.plan(append(scattered(2000, 3999), PlanMove{1000, 1000, 0, 2})...))
	want := []PlanMove{{500, 1000, 0, 2}, {4961, 5460, 0, 1}}
	if moves := Moves(p.Before, got.After); !slices.Equal(moves, want) {
		t.Errorf("got moves %v, want %v", moves, want)
	}
}

// TestFewSlotsStayScattered checks that scattered slots move as planned if a
// range with the same load would need far more slots.
func TestFewSlotsStayScattered(t *testing.T) {
	p := giant()
	for s := range 5461 {
		if s%100 != 0 && s != 5 {
			p.Loads[0][s] = 0
		}
	}
	plan := p.plan(PlanMove{2000, 2000, 0, 1}, PlanMove{3000, 3000, 0, 1}, PlanMove{4000, 4000, 0, 1})
	if got := p.gather(plan); !slices.Equal(Moves(p.Before, got.After), Moves(p.Before, plan.After)) {
		t.Error("gather changed the plan; got moves", Moves(p.Before, got.After))
	}
}

// TestWorthwhileMoves checks a node that stays too full. The heavy slot must
// leave the node. Light slots must leave only if they hold enough load.
func TestWorthwhileMoves(t *testing.T) {
	p := giant() // the load of an average slot is 320
	heavy, light := PlanMove{1000, 1000, 0, 2}, PlanMove{1001, 3000, 0, 2}
	if got := Moves(p.Before, p.worthwhile(p.plan(heavy, light)).After); !slices.Equal(got, []PlanMove{heavy}) {
		t.Errorf("light slots: got moves %v, want only the heavy slot", got)
	}
	for s := 1001; s <= 3000; s++ {
		p.Loads[0][s] = 250
	}
	all := PlanMove{1000, 3000, 0, 2}
	if got := Moves(p.Before, p.worthwhile(p.plan(heavy, light)).After); !slices.Equal(got, []PlanMove{all}) {
		t.Errorf("slots with enough load: got moves %v, want all to move", got)
	}
	p.SlotPrice, p.Cost = 1000, slices.Clone(p.Cost) // announcing a slot's new owner takes longer than moving 250 bytes
	for s := range p.Cost {
		p.Cost[s] += p.SlotPrice
	}
	if got := Moves(p.Before, p.worthwhile(p.plan(heavy, light)).After); !slices.Equal(got, []PlanMove{heavy}) {
		t.Errorf("slots with little data: got moves %v, want only the heavy slot", got)
	}
	p.Loads[0][5] = 100 // without the giant, the tolerance can be reached
	if got := Moves(p.Before, p.worthwhile(p.plan(all, PlanMove{4000, 4000, 0, 1})).After); len(got) != 2 {
		t.Errorf("without a giant: got moves %v, want 2 moves", got)
	}
}

// TestEconomize checks that slots which one plan leaves in place also stay in
// the next plan, and that Economize(true) moves them.
func TestEconomize(t *testing.T) {
	p := giant()
	p.GiantTolerance = 0.02
	r, err := Search(p)
	if err != nil {
		t.Fatal(err)
	}
	r.Economize(true)
	if all := r.Plan.Slots; all < 1000 || r.Plan != r.Whole {
		t.Errorf("Economize(true): %s, %d slots moved; want the whole plan, at least 1000 slots", r, all)
	}
	r.Economize(false)
	if r.Plan.Slots != 1 || r.Whole.Slots < 1000 || !r.Within() {
		t.Errorf("Economize(false): %s, %d of %d slots moved, within tolerance: %v; want 1 of at least 1000, and true", r, r.Plan.Slots, r.Whole.Slots, r.Within())
	}
	next := *p
	next.Before = r.Plan.After
	if r, err = Search(&next); err != nil {
		t.Fatal(err)
	}
	if r.Economize(false); r.Plan.Slots != 0 || r.Whole.Slots < 1000 {
		t.Errorf("second plan: %s, %d of %d slots moved; want 0 of at least 1000", r, r.Plan.Slots, r.Whole.Slots)
	}
}

// TestRepeatedPlansEnd repeatedly rebalances clusters with various giant slots.
// Each plan must make the cluster more even, and after a few plans nothing must
// be left to move.
func TestRepeatedPlansEnd(t *testing.T) {
	for seed := range uint64(12) {
		random := rand.New(rand.NewPCG(seed, 0))
		nodes := 2 + random.IntN(6)
		loads := make([]float64, 1024)
		for s := range loads {
			loads[s] = random.ExpFloat64() * float64(1+s*nodes/len(loads)%3)
		}
		for range 1 + random.IntN(3) {
			loads[random.IntN(len(loads))] = 1024 * random.Float64()
			loads[random.IntN(len(loads))] = 100 * random.Float64()
		}
		p := &Problem{Before: slot.Even(1024, make([]slot.Node, nodes)), Loads: [][]float64{loads}, Cost: loads, Tolerance: 0.02, GiantTolerance: 0.1}
		const maxPlans = 4
		for plan := 0; ; plan++ {
			r, err := Search(p)
			if err != nil {
				t.Fatal(err)
			}
			r.Economize(false)
			if r.Plan.Slots == 0 {
				break
			}
			before, _ := p.stateAfter(p.Before).overloadAndCost()
			after, _ := p.stateAfter(r.Plan.After).overloadAndCost()
			if after >= before || plan == maxPlans {
				t.Errorf("seed %d, plan %d: %s; overload went from %.4f to %.4f, want a decrease and at most maxPlans plans", seed, plan, r, before, after)
				break
			}
			next := *p
			next.Before = r.Plan.After
			p = &next
		}
	}
}
