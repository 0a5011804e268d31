package balance

import (
	"context"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
)

// A cache is usually scaled out because it is full. Its clients then fill the new node too,
// before all slots have arrived. That node may evict keys, as the old ones do.

var cacheEvicted = notice.Define("new_node_evicted", notice.Warning)

// extendsFullCache reports whether an empty node may evict while it gets some bytes from its
// sources: one of them is full and has evicted keys, it chooses keys as they all do, and the
// bytes would fit if no client wrote.
func extendsFullCache(node serverinfo.Stats, sources []serverinfo.Stats, bytes float64) bool {
	r := memoryfit.Of(node)
	if left, err := r.Left(0).Get(); err != nil || left < bytes || !r.CanEvict() || r.Fatal() {
		return false
	}
	differs := func(s serverinfo.Stats) bool { return s.Policy != node.Policy || !memoryfit.Of(s).CanEvict() }
	evicts := func(s serverinfo.Stats) bool {
		return s.Evicted > 0 && memoryfit.Of(s).BelowMaxMemory(DefaultHeadroom) <= 0
	}
	return !slices.ContainsFunc(sources, differs) && slices.ContainsFunc(sources, evicts)
}

// allowEvictions finds the new nodes of a full cache, including those that an interrupted
// run has begun to fill. It returns how many keys each has evicted so far, by its index in the plan.
func (w *planExecutor) allowEvictions(ctx context.Context, x *Execution) (evicted map[int]int64, err error) {
	t, err := w.nodes.Topology(ctx)
	if err != nil {
		return nil, err
	}
	stats, err := w.nodes.Stats(ctx)
	if err != nil {
		return nil, err
	}
	evicted = map[int]int64{}
	for to, at := range x.Index {
		var sources []serverinfo.Stats
		bytes := 0.0
		seen := map[int]bool{}
		for _, m := range w.left {
			if m.To != to {
				continue
			}
			bytes += w.size(m.Slot)
			if !seen[m.From] {
				seen[m.From] = true
				sources = append(sources, stats[x.Index[m.From]])
			}
		}
		resumed := len(sources) > 0 && slices.Contains(w.filling, t.Nodes[at].ID) && !memoryfit.Of(stats[at]).Fatal()
		if resumed || (t.Slots(at) == 0 && extendsFullCache(stats[at], sources, bytes)) {
			w.o.host.Say("the cluster is a full cache, so the new node " + stats[at].Addr + " may evict keys too")
			x.mayEvict = append(x.mayEvict, to)
			evicted[to] = stats[at].Evicted
		}
	}
	return evicted, nil
}

// reportEvictions reports what nodes have evicted since allowEvictions.
func (w *planExecutor) reportEvictions(ctx context.Context, x *Execution, before map[int]int64) {
	sum := int64(0)
	counted := 0
	for _, node := range x.mayEvict {
		now, err := w.nodes.InfoStats(ctx, x.Index[node])
		keys := now.Evicted - before[node]
		if err != nil || before[node] < 0 || keys < 0 {
			continue
		}
		counted++
		sum += keys
		if keys > 0 {
			w.report.Notices.Add(cacheEvicted.Newf("The new node %s became full and evicted %s while slots moved to it, as the old nodes did before.",
				now.Addr, human.Counted(keys, "key")).About(now.Addr))
		}
	}
	if counted > 0 && counted == len(x.mayEvict) {
		w.report.Applied.Evicted = &sum
	}
}
