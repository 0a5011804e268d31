package watch

import (
	"context"
	"time"

	"slotbench/internal/app/engine/foreignmoves"
	"slotbench/internal/app/engine/outage"
	"slotbench/internal/app/engine/processwatch"
	"slotbench/results"
)

// This file lets the tests outside the package play the parts of the goroutines that watch.

var EvenTopology = evenTopology

func (w *Watch) BeginByHand() { w.nodes.setWatch(w) }

func (w *Watch) Retarget() { w.target = w.nodes.Target }

func (w *Watch) AddWitness() { w.Witness = outage.NewWitness(w.target.Topology, 1, w.requestsFail) }

func (w *Watch) Recorder() *results.Recorder { return w.recorder }

func (w *Watch) AlarmWindow() int { return w.alarm.Load().window }

func (w *Watch) NodeReplaced(node int, after time.Time) { w.nodeReplaced(node, after) }

func (w *Watch) NoteChange(ctx context.Context, c foreignmoves.Change) { w.noteChange(ctx, c) }

func (w *Watch) NoteSwitches(ctx context.Context, since time.Time) time.Time {
	return w.noteSwitches(ctx, since)
}

func (w *Watch) FailingNodes(ctx context.Context) map[int]int64 { return w.failingNodes(ctx) }

func (n *Nodes) NodeAway(node int, at time.Time, processEnded bool) {
	n.nodeAway(node, at, processEnded)
}

func (n *Nodes) NodeBack(node int, at time.Time) { n.nodeBack(node, at) }

func (n *Nodes) AllOutages() []*Outage { return n.allOutages() }

func (n *Nodes) ServedByOthers(ctx context.Context, node int) bool {
	return n.servedByOthers(ctx, node)
}

func (n *Nodes) AbsenceHooks(ctx context.Context) *processwatch.Hooks { return n.absenceHooks(ctx) }
