package preflight

import (
	"cmp"
	"slices"
	"sync"

	"slotbench/internal/redis/serverinfo"
)

// Reservations holds the memory that runs at the same time have planned on each node, as
// the sides of a comparison on one server do. Each of them alone might fit. A nil
// Reservations holds nothing.
type Reservations struct {
	mu   sync.Mutex
	runs []*Memory
}

// plan calls estimate with a run's statistics, in which the memory of the other runs
// counts as used. It then reserves the memory of the run.
func (r *Reservations) plan(m *Memory, estimate func(stats []serverinfo.Stats)) {
	stats := slices.Clone(m.before)
	if r == nil {
		estimate(stats)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	identity := func(node serverinfo.Stats) string { return cmp.Or(node.RunID, node.Addr) }
	for _, other := range r.runs {
		needs := other.planned
		if other.worst != nil {
			needs = other.worst
		}
		for i, theirs := range other.before[:min(len(other.before), len(needs))] {
			same := slices.IndexFunc(stats, func(node serverinfo.Stats) bool { return identity(node) == identity(theirs) })
			if same >= 0 && stats[same].UsedBytes >= 0 {
				stats[same].UsedBytes += int64(needs[i].total())
				stats[same].OSFreeBytes -= int64(needs[i].total())
			}
		}
	}
	estimate(stats)
	r.runs = append(r.runs, m)
}

// Release ends the reservation of a run. s may be nil.
func (r *Reservations) Release(s *Statement) {
	if r == nil || s == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.runs = slices.DeleteFunc(r.runs, func(m *Memory) bool { return m == s.Memory })
}
