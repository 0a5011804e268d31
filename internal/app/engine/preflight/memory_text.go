package preflight

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/text/human"
	"slotbench/workloads"
)

func (OfWorkload) dataText(m *Memory) string {
	w := m.run.Workload
	requests, seconds, open := plannedLoad(m.run.Phases)
	data := func(needs []need) float64 {
		return lists.SumOf(needs, func(n need) float64 { return n.preload + n.growth })
	}
	least, most := data(m.planned), data(m.needs(endless, 0))
	if !open {
		most = data(m.needs(requests, seconds))
	}
	keys := float64(w.Keys())
	if w.HasCommands() {
		keys = 0
		for _, f := range m.footprints {
			keys = max(keys, float64(f.Keys))
		}
	}
	if !open && !m.preloads {
		keys = min(keys, requests*float64(mostKeys(w)))
	}
	count := "keys"
	if keys > 0 && keys < endless {
		count = human.Counted(int64(keys), "key")
		if w.Preloaded() == 0 || !m.preloads {
			count = "up to " + count
		}
	}
	switch {
	case !m.growthKnown() && most == 0:
		return count + " (of unknown size)"
	case !m.growthKnown() || most >= endless/1e3:
		return fmt.Sprintf("%s (%s at first, and more the longer it runs)", count, human.Bytes(least))
	case most == 0:
		return count + " (in place)"
	case most > memoryMargin*least:
		return fmt.Sprintf("%s (up to %s)", count, human.Bytes(most))
	}
	return fmt.Sprintf("%s (%s)", count, human.Bytes(most))
}

// lines describes what the run needs on the node that has the least headroom to spare, or
// else where it needs most.
func (m *Memory) lines() (lines []string) {
	stats := m.run.Target.Before
	spare := func(i int) float64 {
		node := stats[i]
		if node.OSGroup == "" {
			node.OSLimitBytes = 0 // the machine's memory is the same for all
		}
		left, _ := memoryfit.Of(node).Left(0).Get()
		return min(left, endless) - m.planned[i].total()
	}
	var nodes []int
	for i := range min(len(m.planned), len(stats)) {
		if stats[i].Addr != "" {
			nodes = append(nodes, i)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	i := slices.MinFunc(nodes, func(a, b int) int { return cmp.Compare(spare(a), spare(b)) })
	text := fmt.Sprintf("about %s on %s (%s)", human.Bytes(m.planned[i].total()), stats[i].Addr, m.planned[i].parts())
	r := memoryfit.Of(stats[i])
	switch left, err := r.Left(0).Get(); {
	case err != nil:
		text += "; its room is unknown"
	case stats[i].LimitBytes == 0 && stats[i].OSGroup == "":
		text += "; it has no maxmemory"
	case r.Fatal():
		text += "; it has " + human.Bytes(max(0, left)) + " left of its " + r.Limit()
	default:
		text += "; it has " + human.Bytes(max(0, left)) + " left below maxmemory"
	}
	if m.mayFork(stats[i]) && stats[i].OSGroup != "" {
		text += "; its container must hold the run twice, for " + forkText
	}
	if len(nodes) > 1 {
		text += fmt.Sprintf(". All %d nodes together: %s", len(nodes), human.Bytes(lists.SumOf(m.planned, need.total)))
	}
	lines = append(lines, text+m.replicasText(nodes))
	if unknown := m.unknownLimit(); unknown != "" {
		lines = append(lines, unknown)
	}
	if !m.growthKnown() || m.grows() {
		stops := ""
		if m.guards() {
			stops = ", and the run then stops before a node is full"
		}
		lines = append(lines, "the keys may grow beyond that"+stops)
	}
	return lines
}

// replicasText adds what the replicas of some nodes need, which hold the same keys. It returns "" if there are none.
func (m *Memory) replicasText(nodes []int) string {
	replicas, bytes := int64(0), 0.0
	for _, i := range nodes {
		copies := max(0, m.run.Target.Before[i].Copies)
		replicas += copies
		bytes += float64(1+copies) * m.planned[i].total()
	}
	if replicas == 0 {
		return ""
	}
	return fmt.Sprintf(". With %s: %s", human.Counted(replicas, "replica"), human.Bytes(bytes))
}

// grows reports whether a phase of unknown length adds to the keys.
func (m *Memory) grows() bool {
	_, _, open := plannedLoad(m.run.Phases)
	return open && lists.SumOf(m.needs(endless, 0), need.total) > memoryMargin*lists.SumOf(m.planned, need.total)
}

// mostKeys returns the largest number of keys in one request of a workload.
func mostKeys(w *workloads.Workload) (keys int) {
	for _, op := range w.Ops() {
		keys = max(keys, op.Keys)
	}
	return keys
}

// RoomBytes returns how much all nodes together can still store. It reports false if one has no known limit.
func (s *Statement) RoomBytes() (bytes float64, known bool) {
	for _, node := range s.run.Target.Before {
		left, err := memoryfit.Of(node).Left(0).Get()
		if err != nil || left >= endless {
			return 0, false
		}
		bytes += max(left, 0)
	}
	return bytes, len(s.run.Target.Before) > 0
}

// BytesAfter returns about how much data a number of runs like that of the statement add to all
// nodes together, if they keep it. It reports false if the size of a run is unknown.
func (s *Statement) BytesAfter(runs int) (bytes float64, known bool) {
	requests, seconds, open := plannedLoad(s.run.Phases)
	needs := s.Memory.needs(float64(runs)*requests, float64(runs)*seconds)
	return lists.SumOf(needs, func(n need) float64 { return n.growth }), !open && s.Memory.growthKnown()
}
