package watch_test

import (
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/events/account"
	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/results"
	"slotbench/targets"
)

// observing is like measuring, for a cluster in which others make changes, and a fourth server appears.
func observing(t *testing.T) (r *watched, rec *results.Record, change func(from, to int, slots ...slot.Slot)) {
	r, rec = measuring()
	later := evenTopology(4)
	r.nodes.Target.Cluster = owned{topology: later}
	r.nodes.Target.About.Mode = targetstate.ModeCluster
	r.nodes.Target.OthersFailOver = true
	r.Retarget()
	r.AddWitness()
	at := rec.Measured.Add(time.Second)
	return r, rec, func(from, to int, slots ...slot.Slot) {
		c := foreignmoves.Change{From: later.Nodes[from], To: later.Nodes[to], Slots: slots, Failover: slots == nil, After: at, Before: at}
		r.NoteChange(t.Context(), c)
	}
}

// Somebody moves the slots below 2,000 off node 0. Then a node is down from 2 s to 6 s, under a load
// that asks for no slot twice.
func TestACrashAfterAResharding(t *testing.T) {
	const ms = int64(time.Millisecond)
	moved := slot.Range{Last: 1999}
	for _, test := range []struct{ destination, crashes int }{{1, 0}, {1, 1}, {3, 0}, {3, 3}} {
		r, rec, change := observing(t)
		change(0, test.destination, slices.Collect(slot.In([]slot.Range{moved}))...)
		truth := evenTopology(3)
		truth.Nodes = evenTopology(4).Nodes
		truth.SetRange(moved, test.destination)
		for at := int64(1000); at < 10_000; at++ {
			q := request.Request{Due: at * ms, Slot: slot.Slot(at * 1237 % 16384)}
			q.Written = q.Due
			q.Done = q.Due + 1000
			if at >= 2000 && at < 6000 && truth.Owner(q.Slot) == test.crashes {
				q.Status = request.TimedOut
			}
			r.Witness.Record(0, &q)
			if at != 3000 {
				continue
			}
			if got := slices.Collect(maps.Keys(r.FailingNodes(t.Context()))); !slices.Equal(got, []int{test.crashes}) {
				t.Errorf("%+v: the nodes %v fail", test, got)
			}
			r.nodes.NodeAway(test.crashes, rec.Measured.Add(2*time.Second), false)
		}
		got, _ := r.settle(measured(r), addrsOf(rec), false)
		if downtime := lists.ValueOr(got.Events[0].Unavailable, 0); math.Abs(downtime-4) > 0.05 {
			t.Errorf("%+v: the downtime is %g s, want 4 s", test, downtime)
		}
		if risked := slot.Ranges(slices.Sorted(maps.Keys(r.history().Risked()))); !slices.Equal(risked, truth.Owned(test.crashes)) {
			t.Errorf("%+v: the slots %v are at risk, want %v", test, risked, truth.Owned(test.crashes))
		}
	}
}

func TestAnOutageRisksWhatTheRunHasMoved(t *testing.T) {
	r, rec, _ := observing(t)
	moves := []targets.Move{{Slot: 9000, From: 1, To: 0}, {Slot: 7, From: 0, To: 2}}
	moved := lists.Map(moves, func(m targets.Move) targets.Moved { return targets.Moved{Move: m, Started: rec.Measured} })
	r.nodes.NotePass(rec.Measured, moves, moved, false)
	r.nodes.NodeAway(0, rec.Measured.Add(time.Second), true)
	if risked := r.history().Risked(); !risked[9000] || risked[7] {
		t.Errorf("the slot that came is at risk: %t; the one that left: %t", risked[9000], risked[7])
	}
}

func TestEachFailoverOfAShardIsRecordedOnce(t *testing.T) {
	r, rec, change := observing(t)
	for _, pair := range [][2]int{{0, 3}, {3, 0}, {0, 3}} {
		change(pair[0], pair[1])
		change(pair[0], pair[1])
		last := r.nodes.AllOutages()[len(r.nodes.AllOutages())-1]
		last.Ended = rec.Measured
		r.Shut(&last.Period, last.Ended)
	}
	if got := lists.Map(r.nodes.AllOutages(), func(o *watch.Outage) int { return o.NodeIndex }); !slices.Equal(got, []int{0, 3, 0}) {
		t.Errorf("the nodes %v failed over, want 0, 3 and 0", got)
	}
}

// Node 0 crashes, slot 7 moves on to node 1, and then the nodes 1 and 2 crash.
func TestALossThatTwoCrashesMayHaveCaused(t *testing.T) {
	r, rec, change := observing(t)
	change(0, 1, 7)
	var events []results.Event
	for node := range 3 {
		at := rec.Measured.Add(time.Duration(2*node) * time.Second)
		r.nodes.NodeAway(node, at, true)
		r.nodes.NodeBack(node, at)
		r.nodes.AllOutages()[node].InRecord = node + 1
		events = append(events, results.Event{Outage: &results.Outage{}})
	}
	r.EndLoad()
	found := &consistency.Findings{BySlot: map[slot.Slot]consistency.Damage{7: {Lost: 2}, 16000: {Lost: 5}}}
	events = r.history().WithLosses(account.Outcomes{Events: events}, r.nodes.Target.Topology, r.history().Risked(), found).Events
	for node, want := range []int64{2, 2, 5} {
		if got := events[node].Outage; *got.LostWrites != want || got.LostWritesShared != (node < 2) {
			t.Errorf("node %d lost %d keys, want %d; shared: %t", node, *got.LostWrites, want, got.LostWritesShared)
		}
	}
}
