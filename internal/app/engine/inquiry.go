package engine

import (
	"context"
	"slices"

	"slotbench/internal/app/engine/locks"
	"slotbench/internal/app/engine/preflight"
)

// Inquiry asks whether a target would take the writes of a plan, for a caller that has another
// plan to fall back on.
type Inquiry struct {
	Session bool // the plan is for Open, not for Run
	Dry     bool // leave out the checks that may write: those of the permissions and of the lock
}

// Admits reports whether the plan passes the checks that depend on what it writes. Of the user's
// consent only --allow-data counts, since the rest was not given for these writes.
func (q Inquiry) Admits(ctx context.Context, plan Plan) bool {
	plan.AllowEviction = false
	plan.Overwrite = false
	plan.Migrate = 0
	plan.Events = nil
	e, err := surveyed(ctx, plan, q.Session)
	if err != nil {
		return false
	}
	if needs := e.statement.Needs; len(needs) > 0 { // a load that only reads needs --allow-data too
		return !slices.ContainsFunc(needs, func(n preflight.Need) bool { return n.Flag != preflight.AllowData })
	}
	if q.Dry || !e.target.Attached() || e.Hooks.Lock == nil {
		return true
	}
	trial := locks.New(e.Hooks.Lock, func(string) {})
	defer trial.Release(ctx)
	if e.statement.CheckPermissions(ctx) != nil || trial.TakePrefix(ctx, e.Prefix) != nil {
		return false
	}
	return len(trial.Keys()) > 0 // a server that stores no lock may refuse all writes
}
