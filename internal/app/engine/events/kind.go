// Package events carries out the events of a run under load. Three packages below it do the rest:
//
//	plan     what each step will act on, and whether the target can do it; contacts no server
//	watch    which nodes are down, and who owns which slots, whoever has caused that
//	account  what the steps and outages have cost the clients; a function of the facts
//
//	Plan ──▶ Timeline ──▶ NewRunner ──▶ Start … Finish ──▶ Outcomes ──▶ the record
//	             └──▶ WatchNodes: for the whole run
//
// A Runner exists only during the measurement. Each kind of event has one file here, kind_NAME.go,
// and a row in plan/kinds.go. Slots move through targets/nodes/migrate.go, and internal/app/engine/program
// runs the user's own commands.
//
// A step is due by the clock, or when the one before it has ended (cue.go). ending.go says when the
// events end the load. Whoever gave the order, a step is judged by the servers' roles
// (watch/rollcall.go) and by our own writes (internal/app/engine/pauses).
package events

import (
	"context"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/load/timeline"
)

// kind is what one kind of event does. Its name, syntax and traits are a row in
// timeline.Kinds, since workload files and reports need them without an engine.
// Each kind has a file here, which passes it to define.
type kind interface {
	// act carries the step out. Before it changes an attached target, it
	// tells the Tracker how to undo that. It may set s.Detail, and it sets
	// s.Lasts if the step goes on affecting the cluster.
	act(ctx context.Context, r *Runner, s *step) error
}

// Methods that only some kinds have.
type (
	// targetChecker is a kind that must ask the target before the run.
	targetChecker interface {
		checkTarget(ctx context.Context, target targetstate.Target, s *step) error
	}
	// preparer is a kind with work that must not count as a part of the step.
	preparer interface {
		prepare(ctx context.Context, r *Runner, s *step)
	}
)

// kinds holds an entry for each row of timeline.Kinds.
var kinds = map[timeline.Kind]kind{}

// define adds a kind.
func define(name timeline.Kind, k kind) { kinds[name] = k }
