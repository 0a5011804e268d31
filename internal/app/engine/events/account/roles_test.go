package account

import (
	"fmt"
	"testing"
	"time"

	"slotbench/internal/app/engine/metrics"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
	"slotbench/targets"
)

// readingAt returns a reading that takes 200 ms around a second. Each node has as many keys as CPU milliseconds.
func readingAt(second int64, cpuMillis ...int64) Reading {
	at := time.Unix(second, 0)
	r := Reading{Asked: at.Add(-100 * time.Millisecond), Answered: at.Add(100 * time.Millisecond)}
	for node, n := range cpuMillis {
		r.Nodes = append(r.Nodes, serverinfo.Stats{Addr: fmt.Sprint(node), CPU: time.Duration(n) * time.Millisecond, Keys: n, UsedBytes: 10 * n})
	}
	return r
}

// Nodes 0 and 1 give slots to node 3, which has just joined, from second 10 to 12. Another migration begins at 16.
func TestUseByRole(t *testing.T) {
	opening, handover := readingAt(10, 1000, 2000, 500, 10), readingAt(12, 2600, 2400, 600, 1010)
	s, next := &StepFacts{}, &StepFacts{}
	s.Readings = MoveReadings{
		Moves: []targets.Move{{From: 0, To: 3}, {From: 1, To: 3}}, Nodes: opening.Nodes, Opening: opening, Handover: handover, Last: handover,
	}
	s.HaveClock = true
	s.Moved = []targets.Moved{{}}
	next.Readings.Opening = readingAt(16, 3000, 2500, 700, 2010)
	f := fillerOf(s, next)
	f.Measurement = &metrics.Measurement{
		Before: metrics.Snapshot{Nodes: readingAt(0, 0, 0, 0).Nodes, At: time.Unix(0, 0)},
		After:  metrics.Snapshot{At: time.Unix(30, 0)},
		Result: results.Result{Windows: make([]results.EventWindow, 1)},
	}
	roles := f.roles(s)
	source, destination := roles.Source, roles.Destination
	got := fmt.Sprint(*source.Before.CPUs, *source.During.CPUs, *source.After.CPUs, *source.During.Keys, *source.After.UsedBytes,
		destination.Before.CPUs, *destination.During.CPUs, *destination.After.CPUs, *roles.Others.During.CPUs)
	if want := "0.2 0.8 0.1 5000 55000 <nil> 0.5 0.25 0.05"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	s.Readings.Handover.Answered = handover.Asked.Add(time.Second)
	if cpus := f.roles(s).Source.During.CPUs; cpus != nil {
		t.Errorf("%g CPUs from a reading that took half as long as the move", *cpus)
	}
}
