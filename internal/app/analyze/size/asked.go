package size

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// Total is the chosen cluster with its replicas.
type Total struct {
	Primaries   int     `json:"primaries"`
	Servers     int     `json:"servers"`
	MemoryBytes float64 `json:"memory_bytes"`
}

// chosen returns the number of primaries that the answer is about, or 0.
func (r *Report) chosen() int {
	if r.Assumed.Nodes > 0 {
		return r.Assumed.Nodes
	}
	return r.Nodes
}

// memoryFor returns the memory of a node that holds some bytes of keys and keeps its
// headroom. It is rounded up to the three digits that a report shows.
func (n Node) memoryFor(keysBytes float64) float64 {
	bytes := math.Ceil((keysBytes + n.BaseBytes + 1) / (1 - n.Reserve))
	step := math.Pow(10, max(0, math.Floor(math.Log10(bytes))-2))
	return math.Ceil(bytes/step) * step
}

// placeMemory returns the best layout of memory on n nodes, whatever their size. Even
// ranges of slots are preferred if they are nearly as good, since they need no migration.
func placeMemory(memory []float64, n int, stop <-chan struct{}) *layout {
	// With this room the planner first aims at its tolerance, and that always fits.
	s := &search{stop: stop, placed: map[int]*layout{}, demands: []demand{{Memory, memory, 2 * lists.Sum(memory)}}}
	const nearly = 1.03
	best := s.place(n)
	if ranges := s.assess(evenRanges(n)); ranges.fill <= nearly*best.fill {
		return ranges
	}
	return best
}

// answerAsked returns the answer for the number of nodes that the user has given.
func (r *Report) answerAsked() []human.Line {
	a, size := &r.Assumed, r.Size(r.Assumed.Nodes)
	cluster := fmt.Sprintf("%s of %s", human.Counted(a.Nodes, "node"), human.Bytes(a.Node.MemoryBytes))
	fullest := fmt.Sprintf("The fullest would use %s, and %s headroom allows %s.",
		human.Bytes(size.UsedBytes), human.Percent(a.Node.Reserve), human.Bytes(r.LimitBytes))
	if t := a.Traffic; t != nil {
		fullest += fmt.Sprintf(" The busiest would get %s, of %s allowed.", human.Rate(size.PerSec), human.Rate(t.limitPerSec()))
	}
	var first human.Line
	var advice []string
	switch {
	case size.Fits && r.MemoryFound:
		first = human.Line{Tone: human.Good, Text: fmt.Sprintf("%s or more, for %s.", cluster, r.describeDemand())}
	case size.Fits:
		first = human.Line{Tone: human.Good, Text: fmt.Sprintf("It fits: %s, for %s.", cluster, r.describeDemand())}
		fullest += fmt.Sprintf(" All may grow by %s.", human.Percent(size.RoomToGrow))
		if r.Nodes > 0 && r.Nodes < a.Nodes {
			advice = append(advice, human.Counted(r.Nodes, "such node")+" would do.")
		}
	default:
		first = human.Line{Tone: human.Bad, Text: fmt.Sprintf("It does not fit: %s, for %s.", cluster, r.describeDemand())}
		if r.Nodes > 0 {
			advice = append(advice, "It takes "+human.Counted(r.Nodes, "such node")+".")
		}
		if size.UsedBytes > r.LimitBytes {
			advice = append(advice, fmt.Sprintf("With %s, each needs %s.", human.Counted(a.Nodes, "node"), human.Bytes(r.NeededBytes)))
		}
	}
	return slices.Concat([]human.Line{first}, human.Say(strings.Join(append([]string{fullest}, advice...), " ")))
}

// describeTotal returns a sentence on the cluster with its replicas, if it has any.
func (r *Report) describeTotal() []human.Line {
	if r.Total == nil || r.Assumed.Replicas == 0 {
		return nil
	}
	return human.Say(fmt.Sprintf("With %s for each primary, that is %d servers with %s in all.",
		human.Counted(r.Assumed.Replicas, "replica"), r.Total.Servers, human.Bytes(r.Total.MemoryBytes)))
}

// Upgrade compares the keys on another server with those on the one that wrote them.
type Upgrade struct {
	From      string  `json:"from"`
	To        string  `json:"to"`
	FromBytes float64 `json:"from_bytes"` // of today's keys with their overhead
	ToBytes   float64 `json:"to_bytes"`
}

func (r *Report) describeUpgrade() []human.Line {
	u := r.Upgrade
	if u == nil {
		return nil
	}
	return human.Say(fmt.Sprintf("That is for %s in cluster mode (a standalone server needs less): by a model of both servers, today's keys go from %s on %s to %s (%s).",
		u.To, human.Bytes(u.FromBytes), u.From, human.Bytes(u.ToBytes), human.Change(u.ToBytes/u.FromBytes-1)))
}

// upgrade returns the comparison, or nil if no other server is assumed.
func (a *Assumptions) upgrade(s *keyset.Summary) *Upgrade {
	if a.Server == nil {
		return nil
	}
	writer := writerOf(a.Today)
	return &Upgrade{
		From:      human.Clean(fmt.Sprint(writer.Product, " ", writer.Server)),
		To:        fmt.Sprint(a.Server.Product, " ", a.Server.Server),
		FromBytes: lists.Sum(overheadOn(writer, a.Today, true).BySlot(a.Today)),
		ToBytes:   lists.Sum(overheadOn(*a.Server, s, true).BySlot(s)),
	}
}
