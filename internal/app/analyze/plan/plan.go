// Package plan turns the sums of a keyset and the wishes of a user into a
// problem for package rebalance, and reports on its solution. It moves no slot.
package plan

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
	_ "time/tzdata" // --window can name a time zone, and some machines lack the zone database

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

// Options describe a cluster, and the plan that is wanted for it.
type Options struct {
	Slots   int
	Nodes   int            // the number of nodes before the plan
	Current *slot.Topology // the owners of the slots; nil if they are divided evenly
	Guessed bool           // Current is known only for the slots with keys
	Order   []slot.Node    // the nodes by number; each keeps its number from the first reading
	Addrs   []string       // HOST:PORT of every node, added nodes last; may be empty
	IDs     []string       // the ids of the nodes, in the same order; may be empty

	Add     int       // the number of new nodes
	Joining []string  // see rebalance.Problem.Joining
	Remove  []int     // the nodes that leave
	Weights []float64 // the weight of every node; empty if all are equal

	Measures       []Measure // what to balance; empty for bytes if the inputs have them, else keys
	ByCount        bool      // follow the rule of valkey-cli instead
	Tolerance      float64   // how far a node may end above its target
	ToleranceText  string    // Tolerance as the user wrote it
	ToleranceGiven bool      // the user chose Tolerance, so slots move even if the gain is small
	GiantTolerance float64   // see rebalance.Problem.GiantTolerance
	Contiguity     float64   // how much extra data may move to keep ranges contiguous
	Pinned         []slot.Range
	SlotPrice      float64 // the fixed cost of moving a slot; the cost of its keys comes on top

	// Given, if not nil, holds the owners of the slots after a plan that was made
	// earlier. It is judged in place of the best one. Pinned slots stay all the same.
	Given *slot.Topology

	Speed   Speed // if it is known, the plan has a schedule
	Windows []rebalance.Window
	Begin   time.Time

	RoundTrip time.Duration // to the cluster; 0: it is nearby, or not running

	Stop <-chan struct{} // ends the search early; may be nil

	LacksReads bool // a replica has served reads that the inputs lack
}

// Measure is a quantity that a plan can balance: a keyset.Measure, or the
// number of slots.
type Measure int

// The measures.
const (
	Keys  = Measure(keyset.Keys)
	Bytes = Measure(keyset.Bytes)
	Ops   = Measure(keyset.Ops)
	Slots = Ops + 1
)

// MeasureNames holds the name of each measure.
var MeasureNames = []string{"keys", "bytes", "ops", "slots"}

// String returns the name of the measure.
func (m Measure) String() string { return MeasureNames[m] }

// Speed is the speed at which slots move.
type Speed struct {
	PerSecond float64 // 0: unknown
	Unit      Measure // byBytes or byKeys
	From      string  // the source of the figure
}

// SplitAddr parses HOST:PORT.
func SplitAddr(addr string) (slot.Node, error) {
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return slot.Node{}, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil || host == "" {
		return slot.Node{}, errors.New("want HOST:PORT")
	}
	return slot.Node{Host: host, Port: int(port)}, nil
}

// SetTopology sets the owners of the slots. Nodes keep the numbers that they had
// in the last one. If Addrs holds only the addresses of added nodes, those of the
// topology are put in front.
func (o *Options) SetTopology(t *slot.Topology) {
	o.Current = renumber(t, o.Order)
	o.Order = o.Current.Nodes
	o.Nodes = len(o.Current.Nodes)
	if len(o.Addrs) != o.Add {
		return
	}
	known := make([]string, 0, o.Nodes+o.Add)
	for _, node := range o.Current.Nodes {
		if node.Host == "" {
			return // the topology contains no addresses
		}
		known = append(known, node.Addr())
	}
	o.Addrs = append(known, o.Addrs...)
}

// renumber gives the nodes of a topology the same numbers as they had when it
// was last read, because flags such as --weights refer to nodes by number. A
// topology orders nodes by their first slot, so the numbers would otherwise
// change when slots move. A new node gets the number of a node that is gone.
func renumber(t *slot.Topology, earlier []slot.Node) *slot.Topology {
	if len(earlier) != len(t.Nodes) {
		return t
	}
	places := make([]int, len(t.Nodes))
	taken := make([]bool, len(t.Nodes))
	for i, n := range t.Nodes {
		places[i] = slices.IndexFunc(earlier, func(e slot.Node) bool { return e.ID == n.ID && e.Addr() == n.Addr() })
		if places[i] >= 0 {
			taken[places[i]] = true // at most one node gets this index, since IDs are unique
		}
	}
	nodes := make([]slot.Node, len(t.Nodes))
	for i, n := range t.Nodes {
		if places[i] < 0 {
			places[i] = slices.Index(taken, false)
			taken[places[i]] = true
		}
		nodes[places[i]] = n
	}
	again := slot.NewTopology(t.Count(), nodes)
	for i, place := range places {
		for _, r := range t.Owned(i) {
			again.SetRange(r, place)
		}
	}
	return again
}

// SetMeasures takes the values of --by. The error lists every invalid one.
func (o *Options) SetMeasures(names []string) error {
	var faults []error
	for _, name := range names {
		m := slices.Index(MeasureNames, name)
		switch {
		case name == "count" && len(names) == 1:
			o.ByCount = true
		case name == "count":
			faults = append(faults, errors.New("--by count is the rule of --cluster rebalance and cannot be combined; "+
				"to balance slot counts together with other measures, use slots"))
		case m < 0:
			faults = append(faults, fmt.Errorf("--by %q: want bytes, keys, ops, slots or count", name))
		case !slices.Contains(o.Measures, Measure(m)):
			o.Measures = append(o.Measures, Measure(m))
		}
	}
	return errors.Join(faults...)
}

// CountsRequests reports whether the requests of the inputs have to be counted for --count-for.
// The argument monitor is the value of --monitor.
func (o *Options) CountsRequests(inputs []string, monitor time.Duration) bool {
	wanted := slices.Contains(o.Measures, Ops) && monitor == 0
	return wanted && len(inputs) == 1 && keyset.IsLive(inputs[0]) && o.Slots == int(slot.DefaultCount)
}

// RankTags returns the measure by which hash tags are ranked. The report can
// then name the tag that keeps the nodes unbalanced.
func (o *Options) RankTags() keyset.Measure {
	if len(o.Measures) > 0 && o.Measures[0] != Slots {
		return keyset.Measure(o.Measures[0])
	}
	return keyset.Bytes
}

// CheckMeasures returns an error if the inputs lack a measure that is to be
// balanced. If there is none, it chooses one.
func (o *Options) CheckMeasures(s *keyset.Summary) error {
	if s.Keys == 0 && o.Given == nil {
		return errors.New("there are no keys: nothing to plan with")
	}
	if s.Keys == 0 { // a new cluster gets its slots before its keys
		o.Measures = []Measure{Slots}
	}
	if len(o.Measures) == 0 && !o.ByCount {
		o.Measures = []Measure{costMeasure(s)}
	}
	if slices.Contains(o.Measures, Ops) && !s.HasOps {
		return errors.New("--by ops: the inputs have no operations; want a running cluster as the only input, " +
			"a MONITOR log, slot statistics, or CSV with a column ops")
	}
	if slices.Contains(o.Measures, Bytes) && !s.HasBytes {
		return errors.New("--by bytes: the inputs have no bytes; want CSV with a column bytes, or an input that has values")
	}
	if o.Speed.Unit == Bytes && o.Speed.PerSecond > 0 && !s.HasBytes {
		return errors.New("--rate in bytes: the inputs have no bytes; want a rate such as 20000keys/s")
	}
	return nil
}
