package size

import (
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// MaxNodes is the size of the largest cluster that is considered.
const MaxNodes = 1000

// demand is what each slot needs of one thing, and how much of it a node has.
type demand struct {
	name  string // Memory or Requests
	loads []float64
	room  float64
}

// The things that limit a node.
const (
	Memory   = "memory"
	Requests = "requests"
)

// leastNodes returns the number of nodes that would do if slots could be divided.
func (d demand) leastNodes() float64 { return max(1, math.Ceil(lists.Sum(d.loads)/d.room)) }

// layout is a placement of the slots.
type layout struct {
	owners  *slot.Topology
	fullest []float64 // the largest load of a node, for each demand
	fill    float64   // the largest of these, as a share of the room
}

func (l *layout) fits() bool { return l.fill <= 1 }

// search places slots on clusters of several sizes.
type search struct {
	demands []demand
	stop    <-chan struct{}
	placed  map[int]*layout
}

// smallest returns the smallest number of nodes, from least on, for which the
// planner finds a layout that fits. It returns 0 if there is none up to MaxNodes.
func (s *search) smallest(least int) int {
	failed := least - 1
	for _, d := range s.demands {
		failed = max(failed, int(min(d.leastNodes()-1, MaxNodes)))
	}
	// The bound is nearly always reached. Heavy slots that do not fit together may
	// need many more nodes, so the steps grow.
	enough := 0
	for step := 1; enough == 0; step *= 2 {
		if failed >= MaxNodes {
			return 0
		}
		if n := min(failed+step, MaxNodes); s.place(n).fits() {
			enough = n
		} else {
			failed = n
		}
	}
	for enough-failed > 1 {
		if n := (failed + enough) / 2; s.place(n).fits() {
			enough = n
		} else {
			failed = n
		}
	}
	return enough
}

// tolerance is by how much the fullest node may exceed the best possible one, unless
// that decides whether a cluster fits. It is the default of analyze plan.
const tolerance = 0.01

// place returns the best layout that the planner finds for n nodes. All demands get
// the same share of their room as a limit, so one that is far from its limit does
// not hinder the balance of the other.
func (s *search) place(n int) *layout {
	if best := s.placed[n]; best != nil {
		return best
	}
	floor := slices.Max(s.floors(n))
	aim := floor * (1 + tolerance)
	best := s.placeWithin(n, aim)
	if !best.fits() && floor <= 1 {
		if l := s.placeWithin(n, 1-1e-8); l.fill < best.fill { // the planner allows for rounding
			best = l
		}
	}
	s.placed[n] = best
	return best
}

// floors returns for each demand the share of its room that the fullest of n nodes
// has at least.
func (s *search) floors(n int) (floors []float64) {
	p := s.problem(n)
	for m, d := range s.demands {
		floors = append(floors, p.Floor(m).Imbalance*lists.Sum(d.loads)/float64(n)/d.room)
	}
	return floors
}

// placeWithin asks the planner for a layout that fills no node beyond a share of its room.
func (s *search) placeWithin(n int, fill float64) *layout {
	limits := lists.Map(s.demands, func(d demand) float64 { return fill * d.room })
	return s.assess(rebalance.Place(*s.problem(n), limits))
}

func (s *search) problem(n int) *rebalance.Problem {
	loads := lists.Map(s.demands, func(d demand) []float64 { return d.loads })
	return &rebalance.Problem{Before: evenRanges(n), Loads: loads, Cost: loads[0], Stop: s.stop}
}

// evenRanges returns the slots as a new cluster has them.
func evenRanges(n int) *slot.Topology { return slot.Even(slot.DefaultCount, make([]slot.Node, n)) }

func (s *search) assess(owners *slot.Topology) *layout {
	l := &layout{owners: owners}
	for _, d := range s.demands {
		fullest := slices.Max(ByNode(d.loads, owners))
		l.fullest = append(l.fullest, fullest)
		l.fill = max(l.fill, fullest/d.room)
	}
	return l
}

// ByNode adds up the loads of the slots by their owners.
func ByNode(loads []float64, owners *slot.Topology) []float64 {
	sums := make([]float64, len(owners.Nodes))
	for at, load := range loads {
		if node := owners.Owner(slot.Slot(at)); node != slot.NoOwner {
			sums[node] += load
		}
	}
	return sums
}
