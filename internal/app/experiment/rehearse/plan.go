package rehearse

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// newOptions returns the options that all plans for a source begin with.
func newOptions(s *source) *plan.Options {
	o := &plan.Options{
		Slots: int(slot.DefaultCount), Tolerance: balance.DefaultTolerance, ToleranceText: human.Percent(balance.DefaultTolerance),
	}
	o.SetTopology(s.owners)
	return o
}

// givenOptions returns the options with which analyze balance judges a plan file, once the
// nodes that it needs have joined.
func givenOptions(s *source, file *rebalance.Plan) (*plan.Options, error) {
	joined := s.owners.Clone()
	joined.Nodes = slices.Concat(joined.Nodes, make([]slot.Node, len(file.Nodes)))
	after, err := file.Outcome(joined)
	if err != nil {
		return nil, app.Usagef("--plan: %w", err)
	}
	if len(rebalance.Moves(joined, after)) == 0 {
		return nil, errors.New("--plan: no slot of the plan is left to move, so there is nothing to rehearse")
	}
	o := newOptions(s)
	o.Add = max(0, slices.Max(serving(after))+1-o.Nodes)
	after.Nodes = after.Nodes[:o.Nodes+o.Add]
	o.Given = after
	o.Measures = []plan.Measure{plan.Bytes}
	return o, nil
}

// givenFile returns the file of --plan. Either it or the source may lack the names of the nodes,
// so each node also gets a slot by which it is known, if the file has the slots before its moves.
func (e *Experiment) givenFile() *rebalance.Plan {
	file := *e.Plan
	before, err := slot.FromTexts(file.Before, slot.Count(file.Count))
	if err == nil && before.Slots(slot.NoOwner) == 0 && len(before.Nodes) <= len(file.Nodes) {
		file.Nodes = slices.Clone(file.Nodes)
		file.Anchor(before)
	}
	return &file
}

// planOptions returns the balancer's options for the wanted plan. Primaries
// that have joined, and have no slots yet, are the first of the new nodes.
func (e *Experiment) planOptions(s *source) (*plan.Options, error) {
	if e.Plan != nil {
		return givenOptions(s, e.givenFile())
	}
	o := newOptions(s)
	o.Pinned = slices.Clone(e.Pin)
	if len(e.By) == 0 {
		o.Measures = []plan.Measure{plan.Bytes}
	} else if err := o.SetMeasures(e.By); err != nil {
		return nil, app.Usage(err)
	}
	for _, name := range e.Remove {
		node, err := o.FindNode(name, o.Nodes)
		if err != nil {
			return nil, app.Usagef("--remove %s: %w", name, err)
		}
		if !slices.Contains(o.Remove, node) {
			o.Remove = append(o.Remove, node)
		}
	}
	from := len(serving(s.owners))
	to := cmp.Or(e.To, o.Nodes-len(o.Remove))
	switch {
	case to == 0:
		return nil, app.Usagef("--remove leaves no node for the slots")
	case to == from && len(o.Remove)+len(e.By) == 0:
		return nil, app.Usagef("--to %d: the cluster has that many primaries already; to even them out, add --by bytes or --by ops", to)
	}
	for _, node := range leavers(s.owners) {
		if o.Nodes-len(o.Remove) > to && !slices.Contains(o.Remove, node) {
			o.Remove = append(o.Remove, node)
		}
	}
	o.Add = to - (o.Nodes - len(o.Remove))
	balance.SetRules(o)
	return o, nil
}

// leavers returns the nodes in the order in which they leave unless the user chooses:
// those without slots, then from the highest address down.
func leavers(t *slot.Topology) (nodes []int) {
	for i := range slices.Backward(t.Nodes) {
		nodes = append(nodes, i)
	}
	slices.SortStableFunc(nodes, func(a, b int) int {
		x, y := t.Nodes[b], t.Nodes[a] // of names that differ in a number, the longer one is higher
		return cmp.Or(cmp.Compare(min(1, t.Slots(a)), min(1, t.Slots(b))),
			cmp.Compare(len(x.Host), len(y.Host)), cmp.Compare(x.Host, y.Host), cmp.Compare(x.Port, y.Port))
	})
	return nodes
}

// makePlan plans the moves. The slots of the staying keys do not move.
func (e *Experiment) makePlan(ctx context.Context, s *source, staying []BigKey) (*plan.Report, error) {
	o, err := e.planOptions(s)
	if err != nil {
		return nil, err
	}
	for _, k := range staying {
		o.Pinned = append(o.Pinned, slot.Range{First: k.Slot, Last: k.Slot})
	}
	if err := cmp.Or(o.CheckMeasures(s.summary), o.CheckCoverage(s.summary)); err != nil {
		return nil, err
	}
	o.LacksReads = s.summary.Notices().Has(tap.ReadsMissing)
	o.Stop = ctx.Done()
	planned, err := plan.New(o, s.summary)
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return nil, err
	}
	if planned.File.Len() == 0 && len(e.By) > 0 {
		why := lists.Map(planned.Headline(), func(l human.Line) string { return l.Text })
		return nil, fmt.Errorf("there is nothing to rehearse. %s", strings.Join(append(why, planned.OwnNotices().Serious().Texts()...), " "))
	}
	if planned.File.Len() == 0 {
		why := lists.Map(planned.Remarks(), func(l human.Line) string { return " " + l.Text })
		return nil, fmt.Errorf("no move would make the fullest node notably smaller, so there is nothing to rehearse.%s "+
			"Split what fills that node first: analyze keys lists it", strings.Join(why, ""))
	}
	planned.File.Anchor(s.owners)
	planned.File.Doubts = lists.Map(s.doubts.Texts(), human.Clean)
	return planned, nil
}

// planFile returns the file for the command. That of --plan keeps its doubts, and its names of new nodes.
func (r *rehearsal) planFile() *rebalance.Plan {
	if r.e.Plan != nil {
		return r.e.givenFile()
	}
	return r.plan.File
}

// isRefused reports whether the command will refuse a plan file for its doubts. It judges
// the moves by bytes, whatever they balance.
func isRefused(from *source, file *rebalance.Plan) bool {
	if len(file.Doubts) == 0 {
		return false
	}
	o, err := givenOptions(from, file)
	if err != nil {
		return false
	}
	judged, err := plan.New(o, from.summary)
	return err == nil && balance.LeavesUneven(judged)
}

// Node is a primary before and after the resharding.
type Node struct {
	Name        string  `json:"name"` // its address, if that is known
	New         bool    `json:"new"`  // it has yet to join
	SlotsBefore int     `json:"slots_before"`
	SlotsAfter  int     `json:"slots_after"`
	BytesBefore float64 `json:"bytes_before"`
	BytesAfter  float64 `json:"bytes_after"`
	// UsedAfter is its memory afterwards, as maxmemory counts it. LimitBytes is its
	// maxmemory: 0 for none, and null if that is unknown.
	UsedAfter  float64  `json:"used_memory_after"`
	LimitBytes *float64 `json:"maxmemory"`
	// MayEvict is set for a new node of a full cache, which needs no headroom.
	MayEvict bool `json:"may_evict,omitempty"`

	id       string
	replicas []slot.Node
}

// leaves reports whether the plan empties the node.
func (n *Node) leaves() bool { return n.SlotsBefore > 0 && n.SlotsAfter == 0 }

// neededBytes returns the smallest maxmemory with which the balancer fills the node.
func (n *Node) neededBytes() float64 {
	if n.MayEvict {
		return n.UsedAfter
	}
	return n.UsedAfter / (1 - balance.DefaultHeadroom)
}

// overflows reports whether the node is known to lack room for what it receives.
func (n *Node) overflows() bool {
	return n.BytesAfter > n.BytesBefore && n.LimitBytes != nil && *n.LimitBytes > 0 && n.neededBytes() > *n.LimitBytes
}

// nodesOf returns the nodes of a plan. limitBytes, if not 0, is the maxmemory of all.
func nodesOf(planned *plan.Report, from *source, limitBytes float64) (nodes []Node) {
	all := footprint.Sum(from.summary.Servers())
	servers := slices.Concat(from.summary.Servers(), from.empty)
	fullCache := slices.ContainsFunc(servers, func(s footprint.Server) bool {
		return s.Evicted > 0 && s.Limit > 0 && float64(s.Limited) >= (1-balance.DefaultHeadroom)*float64(s.Limit)
	})
	overhead := 1.0 // the memory that a byte of keys takes with the server's tables
	if all.Compared && all.Keys > 0 {
		overhead = max(1, float64(all.Keys+all.Tables)/float64(all.Keys))
	}
	for i, p := range planned.Nodes {
		n := Node{
			Name: cmp.Or(p.Addr, p.File, fmt.Sprint("node ", i)), New: i >= len(from.owners.Nodes), id: p.ID, replicas: from.replicas[p.ID],
			SlotsBefore: p.SlotsBefore, SlotsAfter: p.SlotsAfter, BytesBefore: p.BytesBefore, BytesAfter: p.BytesAfter,
			UsedAfter: p.BytesAfter * overhead, MayEvict: fullCache && p.SlotsBefore == 0,
		}
		if own := lists.Find(servers, func(s *footprint.Server) bool { return s.Addr == p.Addr }); own != nil {
			n.UsedAfter = max(0, float64(own.Limited)+(p.BytesAfter-p.BytesBefore)*overhead)
			n.LimitBytes = new(float64(own.Limit))
		}
		if limitBytes > 0 {
			n.LimitBytes = &limitBytes
		}
		nodes = append(nodes, n)
	}
	return nodes
}
