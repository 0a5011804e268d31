package preflight

import (
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

var (
	memoryOverhead = notice.DefineProminent("memory_overhead")
	noEviction     = notice.DefineProminent("no_eviction_policy")
)

// noticedOverhead is the share of --total-memory from which a run says what its empty nodes use.
// Under an even load, the hit ratio falls by that share of itself. Four shards of Redis 7.0 use
// 7.7 MB: at 64 MB they hit 7 points less than one node, and at 256 MB 2.5.
const noticedOverhead = 0.04

// checkTotalMemory warns if the keys may not fit into --total-memory, and the nodes then refuse
// writes, or the empty nodes take much of it.
func (s *Statement) checkTotalMemory() {
	r := s.run
	used := lists.SumOf(r.Target.Before, func(n serverinfo.Stats) float64 { return float64(n.UsedBytes) })
	limit := lists.SumOf(r.Target.Before, func(n serverinfo.Stats) float64 { return float64(n.LimitBytes) })
	if !r.DividesMemory || limit == 0 || used+lists.SumOf(s.Memory.planned, need.total) <= limit {
		return
	}
	if policy := r.Target.Before[0].Policy; policy == "noeviction" || strings.HasPrefix(policy, "volatile-") {
		s.Warnings.Addf(noEviction, "the keys may not fit into --total-memory, and a full node refuses writes unless it can evict: "+
			"for a cache, add --server-arg %s", shell.Word(product.Named(r.Target.About.Product).CacheOption()))
	}
	if used < noticedOverhead*limit {
		return
	}
	n := memoryOverhead.Newf("without any key, %s of the maxmemory of %s are in use on %s: each node has its own overhead, "+
		"which matters less with a larger --total-memory",
		human.Bytes(used), human.Bytes(limit), human.Counted(len(r.Target.Topology.Nodes), "node"))
	s.Notices.Add(n)
	s.Warnings.Add(n)
}
