package balance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/dflycluster"
	"slotbench/targets/nodes"
)

// The moves of a plan file need the sizes of the slots that move, to find big keys and to
// check the room. The other slots only enter the report, as the total of each node.

// sampledSlotEvery selects the slots from which the size of those that stay is estimated.
const sampledSlotEvery = 64

// errReadAll means that all keys have to be read, or are so few that they may as well be.
var errReadAll = errors.New("the nodes' own statistics cannot stand for the keys that stay")

// TimeReading returns how long --apply reads the cluster before and after the moves of
// o.Plan. It fails where --apply would read all keys.
func (o *Options) TimeReading(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	n, err := o.connect(ctx, true)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	if admin.IsPushed(ctx, n) {
		const readings = 2 // timing one spares the cluster
		_, err := dflycluster.Over(n).SlotStats(ctx)
		return readings * time.Since(began), err
	}
	if _, _, err := o.weighMoves(ctx); err != nil {
		return 0, err
	}
	// Of what follows the moves, only the time counts.
	_, _ = o.weighNodes(ctx)
	_, _ = n.Strays(ctx)
	return time.Since(began), nil
}

// weighMoves reads what the moves of o.Plan need, and says how it has measured. After an
// error, the whole cluster must be read.
func (o *Options) weighMoves(ctx context.Context) (_ *keyset.Summary, measuredBy string, err error) {
	if o.Plan == nil || len(o.Plan.Doubts) > 0 || o.Replication || o.SampleGiven { // doubts are tested against all keys
		return nil, "", errReadAll
	}
	return o.weigh(ctx, o.Plan)
}

// weighNodes reads only the totals of the nodes.
func (o *Options) weighNodes(ctx context.Context) (*keyset.Summary, error) {
	summary, _, err := o.weigh(ctx, &rebalance.Plan{})
	return summary, err
}

// weigh reads the totals of the nodes, and the sizes of the slots that a plan moves.
func (o *Options) weigh(ctx context.Context, plan *rebalance.Plan) (_ *keyset.Summary, measuredBy string, err error) {
	n, err := o.connect(ctx, false)
	if err != nil {
		return nil, "", err
	}
	defer n.Close()
	if admin.IsPushed(ctx, n) { // it reports the sizes of all slots
		return nil, "", errReadAll
	}
	t, err := n.Topology(ctx)
	if err != nil {
		return nil, "", err
	}
	entryBytes := make([]float64, len(t.Nodes))
	servers, err := nodes.AskServing(t, func(i int) (*footprint.Server, error) {
		info, err := n.Do(ctx, i, "INFO")
		entryBytes[i] = keyset.MeanEntryBytes(serverinfo.Parse(fmt.Sprint(info)))
		return footprint.Parse(t.Nodes[i].Addr(), fmt.Sprint(info)), err
	})
	if err != nil || !areTelling(t, servers) {
		return nil, "", errors.Join(errReadAll, err)
	}
	w := newWeighing(plan)
	measuredBy = measuredBySlotStats
	if stats, err := n.SlotStats(ctx); err != nil || !w.take(slices.Concat(stats...)) {
		measuredBy = measuredByMoves
	}
	held, err := nodes.AskServing(t, func(i int) (footprint.Server, error) {
		slots := slices.Collect(slot.In(t.Owned(i)))
		if measuredBy == measuredByMoves {
			keys, bytes, err := n.SlotMemory(ctx, i, slots, w.isWeighed, o.Limits.Share)
			if err != nil {
				return footprint.Server{}, err
			}
			w.spread(slots, keys, bytes, *servers[i])
		}
		tableBytes := w.addEntries(slots, entryBytes[i])
		keys := lists.SumOf(slots, func(s slot.Slot) uint64 { return w.keys[s] })
		servers[i].Hold(keys, lists.SumOf(slots, func(s slot.Slot) uint64 { return w.bytes[s] }), tableBytes)
		if measuredBy == measuredBySlotStats && servers[i].NeedsScan() {
			return footprint.Server{}, errReadAll
		}
		servers[i].Miscounts = false // as after a scan, it would mean that a permission was lacking
		return *servers[i], nil
	})
	if err != nil {
		return nil, "", err
	}
	held = slices.DeleteFunc(held, func(s footprint.Server) bool { return s.Addr == "" })
	if sizeMismatch(held) != "" {
		return nil, "", errReadAll
	}
	return keyset.OfSlots(o.URL, held, w.keys, w.bytes), measuredBy, nil
}

// areTelling reports whether the memory that the nodes report is that of their keys in database 0.
func areTelling(t *slot.Topology, servers []*footprint.Server) bool {
	beyondLeast := 0.0
	for i := range t.Serving() {
		s := servers[i]
		if s == nil || !s.UsesOnly(0) {
			return false
		}
		if s.Hold(0, 0, 0); !s.Compared {
			return false
		}
		beyondLeast += float64(s.Data()) - minComparedBytes
	}
	return beyondLeast >= 0
}

// weighing holds, by slot, whether it moves, and its keys and bytes.
type weighing struct {
	moves       []bool
	keys, bytes []uint64
}

func newWeighing(plan *rebalance.Plan) *weighing {
	w := &weighing{
		moves: make([]bool, max(plan.Count, int(slot.DefaultCount))),
		keys:  make([]uint64, slot.DefaultCount),
		bytes: make([]uint64, slot.DefaultCount),
	}
	for m := range plan.Slots() {
		w.moves[m.Slot] = true
	}
	return w
}

func (w *weighing) isWeighed(s slot.Slot) bool { return w.moves[s] || s%sampledSlotEvery == 0 }

// take takes the servers' own sizes of their slots, and reports whether they have any.
func (w *weighing) take(stats []targets.SlotStats) bool {
	for _, s := range stats {
		if int(s.Slot) >= len(w.keys) || s.Keys < 0 || s.Bytes < 0 || (s.Bytes == 0 && s.Keys > 0) {
			return false
		}
		w.keys[s.Slot] = uint64(s.Keys)
		w.bytes[s.Slot] = uint64(s.Bytes)
	}
	return len(stats) > 0
}

// spread takes the sizes of a node's slots. The keys of slots that were not weighed get the
// mean size of the others, corrected by what that leaves unexplained of the node's memory.
func (w *weighing) spread(slots []slot.Slot, keys, bytes []int64, server footprint.Server) {
	all := float64(lists.Sum(keys))
	weighed := float64(lists.Sum(bytes))
	others := 0.0
	for i, s := range slots {
		if !w.isWeighed(s) {
			others += float64(keys[i])
		}
	}
	server.Hold(uint64(all), uint64(weighed*all/max(1, all-others)), 0)
	each := max(0, float64(server.Keys)+float64(server.Unexplained)-weighed) / max(1, others)
	for i, s := range slots {
		w.keys[s] = uint64(keys[i])
		w.bytes[s] = uint64(bytes[i])
		if !w.isWeighed(s) {
			w.bytes[s] = uint64(each * float64(keys[i]))
		}
	}
}

// addEntries adds the keys' entries in a node's tables to the sizes of its slots, and returns their sum.
func (w *weighing) addEntries(slots []slot.Slot, each float64) (tableBytes uint64) {
	for _, s := range slots {
		bytes := uint64(math.Round(each * float64(w.keys[s])))
		w.bytes[s] += bytes
		tableBytes += bytes
	}
	return tableBytes
}
