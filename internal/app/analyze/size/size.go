// Package size finds the number of nodes that hold a keyset and serve its
// requests, and is the report of analyze size. It reads no input and no clock.
// The package knows no prices.
//
//	used_memory of a node = an empty server + its keys + their overhead
//	a cluster fits if on every node: used_memory ≤ memory × (1 − reserve)
//	                                 requests    ≤ rate × (1 − rate reserve)
//
// The slots are placed by package rebalance, so the answer allows for skew that no
// placement removes. A slot that is too heavy for one node makes every size fail.
package size

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Assumptions holds all that the answer depends on, besides the keyset.
type Assumptions struct {
	Node     Node     `json:"node"`
	Overhead Overhead `json:"overhead"` // if it is zero, New sets it
	Growth   Growth   `json:"growth"`
	Traffic  *Traffic `json:"traffic,omitempty"` // nil: requests limit nothing
	MinNodes int      `json:"min_nodes"`
	// Nodes, if not 0, is the number of primaries that is asked about. If Node has no
	// memory then, New finds the least that will do.
	Nodes    int `json:"nodes,omitempty"`
	Replicas int `json:"replicas"` // of each primary

	BaseGiven bool `json:"-"` // Node.BaseBytes is the user's, so the servers' figures do not replace it
	// If Server is not nil, the keyset has the sizes on that server, and Today is the same
	// keyset with those on the server that wrote it.
	Server *rdb.Info       `json:"-"`
	Today  *keyset.Summary `json:"-"`

	// With these inputs and flags, another command reads the same keyset.
	Arguments []string `json:"-"`
	Flags     []string `json:"-"`
	OwnFlags  []string `json:"-"` // with these too, analyze size gives the same answer
}

// Growth is by how much the keyset will have grown.
type Growth struct {
	Share float64 `json:"share"` // of all its memory
	// Keys, if not 0, is the number of keys of which the keyset is a sample. New then sets Share.
	Keys uint64 `json:"keys,omitempty"`
	// Slots holds the bytes by which single slots grow. They are a part of Share.
	// What is left of it is spread over the other slots, by their sizes.
	Slots     map[slot.Slot]float64 `json:"slots,omitempty"`
	NodeBytes float64               `json:"node_bytes,omitempty"` // what each node gains outside its keys
	From      string                `json:"from,omitempty"`       // how Share was found, unless it was given
	Remark    string                `json:"remark,omitempty"`     // the texts of the Notices on what it leaves out of that comparison, or adds
	Notices   notice.List           `json:"-"`
}

// apply returns the memory of each slot after the growth.
func (g Growth) apply(memory []float64) []float64 {
	left, others := g.Share*lists.Sum(memory), lists.Sum(memory)
	for at := range memory { // in order, since the sum of floats depends on it
		if bytes, own := g.Slots[slot.Slot(at)]; own {
			left -= bytes
			others -= memory[at]
		}
	}
	grown := make([]float64, len(memory))
	for at, now := range memory {
		if bytes, own := g.Slots[slot.Slot(at)]; own {
			grown[at] = now + bytes
		} else if now > 0 {
			grown[at] = now + now*max(left, 0)/others
		}
	}
	return grown
}

// Traffic holds the requests of the cluster, and what one node can serve. A request
// for several keys counts once for each.
type Traffic struct {
	PerSec     float64 `json:"per_sec"` // of all nodes today; if it is 0, New takes it from the logs
	From       string  `json:"from"`
	Growth     float64 `json:"growth"`
	NodePerSec float64 `json:"node_per_sec"`
	NodeFrom   string  `json:"node_from"`
	Reserve    float64 `json:"reserve"` // the share of NodePerSec that is kept free
}

func (t *Traffic) limitPerSec() float64 { return t.NodePerSec * (1 - t.Reserve) }

// Report is the report of analyze size, and its JSON output.
type Report struct {
	report.Header
	report.Totals
	Nodes int `json:"nodes"` // the answer; 0 if no number of nodes will do
	// DecidedBy is what one node fewer would lack: Memory or Requests. It is
	// "min_nodes" if fewer would do, and "slot" if a Giant rules out every size.
	DecidedBy   string  `json:"decided_by"`
	MemoryBytes float64 `json:"memory_bytes"` // of all keys with their overhead, after the growth
	LimitBytes  float64 `json:"node_limit_bytes"`
	Giants      []Giant `json:"giants,omitempty"`
	// Bottlenecks holds the slots that fit on a node, but keep more nodes from helping.
	Bottlenecks []Giant     `json:"limiting_slots,omitempty"`
	Sizes       []Size      `json:"sizes"`
	Assumed     Assumptions `json:"assumptions"`

	Commands []string `json:"commands,omitempty"` // those that test the answer

	// NeededBytes is the least memory of a node for Assumed.Nodes. MemoryFound is set
	// if that is the answer, since no memory was given.
	NeededBytes float64  `json:"node_memory_needed,omitempty"`
	MemoryFound bool     `json:"node_memory_found,omitempty"`
	Fits        bool     `json:"fits"` // the asked number of nodes does, or else some number
	Total       *Total   `json:"total,omitempty"`
	Upgrade     *Upgrade `json:"other_server,omitempty"`

	// ExcessBytes is by how much the sizes of the keys exceed the servers' used_memory. It is
	// not in MemoryBytes, unless another server is assumed.
	ExcessBytes float64 `json:"sizes_beyond_used_memory,omitempty"`

	covered   keyset.Covered
	usages    []Usage
	evenNodes int // the number of nodes that would do if slots could be divided
	logged    bool
}

// The values of Report.DecidedBy, besides Memory and Requests.
const (
	byMinNodes = "min_nodes"
	bySlot     = "slot"
)

// Giant is a slot that no node can take, or that limits what more nodes gain.
type Giant struct {
	By string `json:"by"` // Memory or Requests
	// Needs is the memory, or the requests a second, of a node that could take the
	// slot and keep its reserve. Load is that of the slot after the growth.
	Needs float64 `json:"node_needs"`
	Fill  float64 `json:"share_of_room"` // Load, as a share of what a node has room for
	plan.Giant
}

// Size is a cluster of one size, and the load of its fullest node.
type Size struct {
	Nodes      int     `json:"nodes"`
	Fits       bool    `json:"fits"`
	UsedBytes  float64 `json:"fullest_node_bytes"` // its used_memory
	PerSec     float64 `json:"busiest_node_per_sec,omitempty"`
	RoomToGrow float64 `json:"room_to_grow"` // the share by which all may grow further; negative if it does not fit
	// FitsUnplanned is set if the cluster also fits with even ranges of slots.
	FitsUnplanned bool     `json:"fits_with_even_ranges"`
	Ranges        []string `json:"slots_of_nodes"`

	owners *slot.Topology
}

// ErrStopped is returned if the search was ended before it had an answer.
var ErrStopped = errors.New("the search was interrupted, so there is no answer")

// New finds the smallest cluster for a keyset. Closing stop ends the search.
func New(s *keyset.Summary, a Assumptions, stop <-chan struct{}) (*Report, error) {
	if err := a.complete(s); err != nil {
		return nil, err
	}
	findings := a.accountForUsage(cmp.Or(a.Today, s))
	a.Node.BaseBytes += a.Growth.NodeBytes
	memory, usages := a.Overhead.BySlot(s), UsagesOf(cmp.Or(a.Today, s))
	if a.Server == nil {
		memory = WithoutExcess(memory, s)
	}
	if a.Growth.Keys > 0 {
		memory = a.project(memory)
	} else {
		memory = a.Growth.apply(memory)
	}
	var even *layout
	needed, memoryFound := 0.0, a.Node.MemoryBytes == 0
	if a.Nodes > 0 {
		even = placeMemory(memory, a.Nodes, stop)
		needed = a.Node.memoryFor(even.fullest[0])
		a.Node.MemoryBytes = cmp.Or(a.Node.MemoryBytes, needed)
	}
	if a.Node.RoomBytes() <= 0 {
		return nil, fmt.Errorf("no number of nodes helps: besides its keys, a node needs %s, and its headroom allows %s. %s",
			human.Bytes(a.Node.BaseBytes), human.Bytes(a.Node.LimitBytes()), strings.TrimSpace(strings.Join(append(findings.Texts(), a.Growth.Remark), " ")))
	}
	found := &search{stop: stop, placed: map[int]*layout{}}
	found.demands = []demand{{Memory, memory, a.Node.RoomBytes()}}
	if t := a.Traffic; t != nil {
		loads := lists.Map(requestShares(s), func(share float64) float64 { return share * t.PerSec * (1 + t.Growth) })
		found.demands = append(found.demands, demand{Requests, loads, t.limitPerSec()})
	}
	if even != nil {
		if l := found.assess(even.owners); l.fill < found.place(a.Nodes).fill {
			found.placed[a.Nodes] = l
		}
	}
	if memoryFound {
		a.MinNodes = a.Nodes
	}
	r := &Report{
		Totals:      report.TotalsOf(s),
		MemoryBytes: lists.Sum(memory),
		LimitBytes:  a.Node.LimitBytes(),
		Assumed:     a,
		NeededBytes: needed,
		MemoryFound: memoryFound,
		Upgrade:     a.upgrade(s),
		ExcessBytes: ExcessOf(usages),
		covered:     a.Covered(s),
		usages:      usages,
		evenNodes:   a.MinNodes,
		logged:      s.Ops > 0,
	}
	for _, d := range found.demands {
		r.evenNodes = max(r.evenNodes, int(min(d.leastNodes(), 1e9)))
		r.addGiant(s, d)
	}
	if len(r.Giants) == 0 {
		r.Nodes = found.smallest(a.MinNodes)
	}
	for _, d := range found.demands {
		r.addBottleneck(s, d)
	}
	for _, n := range r.shownSizes() {
		r.Sizes = append(r.Sizes, r.sizeOf(found, n))
	}
	r.DecidedBy = r.decider(found)
	select {
	case <-stop:
		return nil, ErrStopped
	default:
	}
	if n := r.chosen(); n > 0 {
		servers := n * (1 + a.Replicas)
		r.Fits = r.Size(n).Fits
		r.Total = &Total{n, servers, float64(servers) * a.Node.MemoryBytes}
	}
	r.addNotices(s, findings)
	r.Commands = r.commands(s)
	return r, nil
}

// Covered returns the slots for which all loads that decide the size are known.
func (a *Assumptions) Covered(s *keyset.Summary) keyset.Covered {
	if s.Recipe().PicksSlots { // the user wants a cluster for just these keys
		return nil
	}
	if a.Traffic != nil {
		return s.Covered(keyset.Ops)
	}
	return s.Covered(keyset.Bytes)
}

// complete fills in what follows from the keyset, or says what is missing.
func (a *Assumptions) complete(s *keyset.Summary) error {
	other := func(in keyset.Note) bool { return in.Format != keyset.SlotStats && in.Format != keyset.Monitor }
	switch {
	case slices.ContainsFunc(s.Inputs, func(in keyset.Note) bool { return in.Format == keyset.Twitter }):
		return errors.New("a cache trace has the keys that were requested, not those that are stored: want a keyspace, and MONITOR logs")
	case s.SlotsOnly && slices.ContainsFunc(s.Inputs, other):
		return errors.New("slot statistics together with another keyspace would count its keys twice: give one of them")
	case s.Keys == 0:
		return errors.New("there are no keys: nothing to size")
	case !s.HasBytes:
		return errors.New("the inputs have no sizes: want an RDB file, a running server, a summary file of one, or CSV with a column bytes")
	}
	switch {
	case a.Overhead.From != "":
	case a.Server != nil:
		a.Overhead = overheadOn(*a.Server, s, true)
	case a.Growth.Keys > 0: // what is measured on a small server is mostly a fixed cost
		a.Overhead = modelledOverhead(s, true)
	default:
		a.Overhead = OverheadOf(s, true)
	}
	if a.Growth.Keys > 0 {
		if err := a.completeProjection(s); err != nil {
			return err
		}
	}
	if a.Traffic == nil {
		return nil
	}
	t := *a.Traffic
	a.Traffic = &t
	if t.PerSec > 0 {
		t.From = Given
		return nil
	}
	seconds := loggedSeconds(s)
	if seconds == 0 {
		return errors.New("--node-rate: the inputs do not show the rate of requests: add --rate with the peak of the " +
			"whole cluster, MONITOR logs of all nodes from the same time, or --monitor 10s for a running cluster")
	}
	t.PerSec = float64(s.Ops) / seconds
	t.From = "the mean of " + human.Seconds(seconds) + " of MONITOR"
	return nil
}

// addGiant adds the heaviest slots, if they are too heavy for a node.
func (r *Report) addGiant(s *keyset.Summary, d demand) {
	if slices.Max(d.loads) > d.room {
		r.Giants = append(r.Giants, r.heaviestSlots(s, d, d.room)...)
	}
}

// smallCluster is a number of nodes to which any cluster may well grow.
const smallCluster = 10

// addBottleneck adds the heaviest slot, if it exceeds a node's fair share in a small
// cluster, or in one of twice the proposed size.
func (r *Report) addBottleneck(s *keyset.Summary, d demand) {
	fairShare := lists.Sum(d.loads) / float64(max(2*r.Nodes, 2*r.Assumed.Nodes, smallCluster))
	if r.Nodes > 0 && slices.Max(d.loads) > fairShare {
		r.Bottlenecks = append(r.Bottlenecks, r.heaviestSlots(s, d, d.room/2)...) // no two of these share a node
	}
}

// maxSlotsNamed limits the heavy slots of one demand that a report names.
const maxSlotsNamed = 3

// heaviestSlots describes the slot with the largest load, and the next ones if they
// exceed a load.
func (r *Report) heaviestSlots(s *keyset.Summary, d demand, above float64) (giants []Giant) {
	loads := slices.Clone(d.loads)
	for len(giants) == 0 || (len(giants) < maxSlotsNamed && slices.Max(loads) > above) {
		at := slices.Index(loads, slices.Max(loads))
		giants = append(giants, r.describeSlot(s, d, slot.Slot(at)))
		loads[at] = 0
	}
	return giants
}

func (r *Report) describeSlot(s *keyset.Summary, d demand, at slot.Slot) Giant {
	load := d.loads[at]
	g := Giant{By: d.name, Needs: (load + r.Assumed.Node.BaseBytes) / (1 - r.Assumed.Node.Reserve)}
	measure := plan.Bytes
	if d.name == Requests {
		g.Needs = load / (1 - r.Assumed.Traffic.Reserve)
		measure = plan.Keys
		if r.logged {
			measure = plan.Ops
		}
	}
	g.Giant = plan.GiantIn(s, measure, plan.Loads(s, slot.DefaultCount)[measure], at)
	g.Load = load
	g.Fill = load / d.room
	g.Share = load / lists.Sum(d.loads)
	return g
}

// shownSizes returns the answer with its neighbours. Without an answer, it returns
// sizes that show that more nodes gain nothing.
func (r *Report) shownSizes() []int {
	sizes := []int{r.Nodes - 2, r.Nodes - 1, r.Nodes, r.Nodes + 1, r.Nodes + 2}
	if r.Nodes == 0 {
		sizes = []int{r.evenNodes, r.evenNodes + 1, 2 * r.evenNodes}
	}
	sizes = append(sizes, r.Assumed.Nodes)
	slices.Sort(sizes)
	return slices.Compact(slices.DeleteFunc(sizes, func(n int) bool { return n < 1 || n > MaxNodes }))
}

func (r *Report) sizeOf(found *search, n int) Size {
	l := found.place(n)
	size := Size{
		Nodes:         n,
		Fits:          l.fits(),
		UsedBytes:     l.fullest[0] + r.Assumed.Node.BaseBytes,
		RoomToGrow:    1/l.fill - 1,
		FitsUnplanned: found.assess(evenRanges(n)).fits(),
		owners:        l.owners,
	}
	if len(l.fullest) > 1 {
		size.PerSec = l.fullest[1]
	}
	for node := range n {
		size.Ranges = append(size.Ranges, report.Ranges(l.owners.Owned(node)))
	}
	return size
}

// decider returns the value of DecidedBy.
func (r *Report) decider(found *search) string {
	switch {
	case len(r.Giants) > 0:
		return bySlot
	case r.Nodes == 1 || r.Nodes > 1 && found.place(r.Nodes-1).fits():
		return byMinNodes
	}
	need := found.floors(cmp.Or(r.Nodes, MaxNodes+1) - 1)
	return found.demands[slices.Index(need, slices.Max(need))].name
}

// Size returns the cluster with n nodes, or nil if it is not in the report.
func (r *Report) Size(n int) *Size {
	return lists.Find(r.Sizes, func(s *Size) bool { return s.Nodes == n })
}

// Err returns an error if the asked number of nodes, or else every number, is too small.
func (r *Report) Err() error {
	switch {
	case r.Fits:
		return nil
	case r.Assumed.Nodes > 0:
		return fmt.Errorf("it does not fit on %s", human.Counted(r.Assumed.Nodes, "such node"))
	}
	return errors.New("no cluster of such nodes fits")
}
