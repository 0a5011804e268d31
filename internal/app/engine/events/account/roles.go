package account

import (
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// Reading holds the statistics of the nodes at some instant between two times.
type Reading struct {
	Nodes           []serverinfo.Stats
	Asked, Answered time.Time
}

func (r Reading) took() time.Duration { return r.Answered.Sub(r.Asked) }

func (r Reading) at() time.Time { return r.Asked.Add(r.took() / 2) }

// of returns the statistics of a node, or nil if it did not answer.
func (r Reading) of(node int) *serverinfo.Stats {
	if node >= len(r.Nodes) || r.Nodes[node].Addr == "" {
		return nil
	}
	return &r.Nodes[node]
}

// MoveReadings holds what the nodes reported around a migration.
type MoveReadings struct {
	Moves []targets.Move     // of the first pass; after a failover, they differ from the planned ones
	Nodes []serverinfo.Stats // before the mover's checks

	Opening, Handover Reading // just before and after the first pass
	Last              Reading // after the last pass

	// These are there even if a node is silent, when the three above are not.
	Owners         *slot.Topology // before the first pass; nil: unknown
	First, Closing Reading        // before and after all of the mover's checks
	Opened         time.Time      // when the first slot did; zero: none has
}

// maxCPUMargin is the uncertainty from which a move is too short for its readings, and has no CPU time.
const maxCPUMargin = 0.25

// cpuMargin returns by which share the time between the readings of the first pass is uncertain.
func (r *MoveReadings) cpuMargin() float64 {
	moved := r.Handover.Asked.Sub(r.Opening.Answered)
	if moved <= 0 {
		return 1
	}
	return (r.Opening.took() + r.Handover.took()).Seconds() / 2 / moved.Seconds()
}

// byRole divides the primaries that existed when the migration began.
func (r *MoveReadings) byRole() (sources, destinations, others []int) {
	gives, takes := map[int]bool{}, map[int]bool{}
	for _, m := range r.Moves {
		gives[m.From] = true
		takes[m.To] = true
	}
	for node, stats := range r.Nodes {
		if gives[node] {
			sources = append(sources, node)
		}
		if takes[node] {
			destinations = append(destinations, node)
		}
		wasRemoved := stats.CPU < 0 && stats.UsedBytes < 0
		if !gives[node] && !takes[node] && !stats.Replica && !wasRemoved {
			others = append(others, node)
		}
	}
	return sources, destinations, others
}

// roles divides a migration by the nodes' parts in it. It returns nil if the nodes are unknown.
func (f *filler) roles(s *StepFacts) *results.Roles {
	read := &s.Readings
	sources, destinations, others := read.byRole()
	if len(sources) == 0 {
		return nil
	}
	roles := f.Measurement.Result.Windows[s.Window].Roles(f.driverNumbers(sources), f.driverNumbers(destinations), f.driverNumbers(others))
	roles.CPUMargin = read.cpuMargin()
	earlier, later := f.readingsAround(read)
	fill := func(role *results.Role, nodes []int) {
		if len(nodes) == 0 {
			*role = results.Role{}
			return
		}
		role.Nodes = len(nodes)
		fillUse(&role.Before, nodes, earlier, read.Opening)
		fillUse(&role.During, nodes, read.Opening, read.Handover)
		if roles.CPUMargin > maxCPUMargin {
			role.During.CPUs = nil
		}
		if f.movedUnderLoad(s) {
			fillUse(&role.After, nodes, read.Last, later)
		}
	}
	fill(&roles.Source, sources)
	fill(&roles.Destination, destinations)
	fill(&roles.Others, others)
	return &roles
}

// readingsAround returns the nearest readings of other migrations, or else those of the measurement.
func (f *filler) readingsAround(own *MoveReadings) (earlier, later Reading) {
	earlier = Reading{f.Measurement.Before.Nodes, f.Measurement.Before.At, f.Measurement.Before.At}
	later = Reading{f.Measurement.After.Nodes, f.Measurement.After.At, f.Measurement.After.At}
	for _, other := range f.Steps {
		if r := other.Readings.Last; r.Asked.After(earlier.Asked) && r.Asked.Before(own.Opening.Asked) {
			earlier = r
		}
		if r := other.Readings.Opening; r.Asked.After(own.Last.Asked) && r.Asked.Before(later.Asked) {
			later = r
		}
	}
	return earlier, later
}

// driverNumbers returns the numbers that nodes have in the outcomes of requests; -1 if they got none.
func (f *filler) driverNumbers(nodes []int) []int {
	return lists.Map(nodes, func(node int) int {
		if node < len(f.Measurement.Before.Nodes) || node >= len(f.Addrs) {
			return node
		}
		return slices.Index(f.Measurement.DriverNodes, f.Addrs[node])
	})
}

// fillUse records what some nodes used between two readings, as far as all of them report it.
func fillUse(p *results.RolePeriod, nodes []int, from, to Reading) {
	var cpu []time.Duration
	var bytes, keys []int64
	for _, node := range nodes {
		before, after := from.of(node), to.of(node)
		if after == nil {
			return
		}
		if before != nil && before.RunID == after.RunID && before.CPU >= 0 && after.CPU >= before.CPU {
			cpu = append(cpu, after.CPU-before.CPU)
		}
		bytes = append(bytes, after.UsedBytes)
		keys = append(keys, after.Keys)
	}
	if elapsed := to.at().Sub(from.at()); len(cpu) == len(nodes) && elapsed > 0 {
		p.CPUs = new(slices.Max(cpu).Seconds() / elapsed.Seconds())
	}
	if slices.Min(bytes) > 0 {
		p.UsedBytes = new(lists.Sum(bytes))
	}
	if slices.Min(keys) >= 0 {
		p.Keys = new(lists.Sum(keys))
	}
}
