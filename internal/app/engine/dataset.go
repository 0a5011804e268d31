package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
)

// Dataset is a preload on an existing server that serves several runs, one after the other.
// It is the beginning and the end of a run: it holds the lock on the prefix, logs its keys for
// a repair, and removes them. The runs between do none of that.
type Dataset struct {
	e       *engine
	filled  []serverinfo.Stats // statistics of the nodes after the preload
	held    int64              // keys that they held then, without the lock
	notices notice.List        // of the preload
}

// KeepsPreload reports whether a run of the plan leaves its keys fit for another.
func (p *Plan) KeepsPreload() bool {
	w := p.Workload
	sendsCommands := slices.ContainsFunc(p.Events, func(e timeline.Event) bool { return e.Kind == timeline.Command || e.Kind == timeline.Exec })
	return w.KeepsPreload() && !w.Verbatim() && !preflight.MayMakeObjects(w) && !p.Reuse && !p.FillMisses && !sendsCommands
}

// Preload checks the target of a plan as Run does, and writes the keys. The plan must keep its
// preload. Unless there is an error, the caller must call Remove.
func Preload(ctx context.Context, plan Plan) (*Dataset, error) {
	plan.Migrate = 0
	plan.Events = nil
	e, err := newEngine(plan)
	if err != nil {
		return nil, err
	}
	stopWatching, err := e.begin(ctx, false)
	if err != nil {
		return nil, err
	}
	d := &Dataset{e: e}
	err = d.fill(ctx)
	stopWatching()
	if err != nil {
		_, harm := d.Remove(ctx)
		return nil, errors.Join(err, harm)
	}
	return d, nil
}

func (d *Dataset) fill(ctx context.Context) error {
	e := d.e
	defer e.Reservations.Release(e.statement) // the nodes count this memory from now on
	ctx, end := e.untilMemoryLow(ctx)
	defer end()
	e.rec.Notices = nil // each run makes the same checks
	for _, phase := range []func(context.Context) error{e.traffic.preload, d.disconnect} {
		if err := phase(ctx); err != nil || ctx.Err() != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
	d.held = targetstate.CountOthers(ctx, e.Cluster, d.filled, len(e.locks.Keys())).AtLeast
	d.notices = e.rec.Notices
	return nil
}

// disconnect closes the connections of the preload, and reads the nodes' memory without them.
func (d *Dataset) disconnect(ctx context.Context) error {
	e := d.e
	idle, err := e.Hooks.NewDriver(e.target.Topology, RoleLoad)
	if err != nil {
		return err
	}
	_ = e.driver.Close()
	e.driver = idle
	_, _ = e.Cluster.Stats(ctx) // a server frees closed connections only after the commands that arrived with them
	d.filled, err = e.Cluster.Stats(ctx)
	return err
}

// Remove removes the keys, even after an interruption.
func (d *Dataset) Remove(ctx context.Context) (warnings notice.List, harm error) {
	e := d.e
	defer e.watch.Start(e.Hooks.Watch)()
	defer e.driver.Close()
	e.rec.Notices = nil
	e.leaveTarget(ctx)
	return e.rec.Notices.Prominent(), errors.Join(lists.Map(e.rec.Harm, errors.New)...)
}

// others returns the keys that are neither the dataset's nor locks, given all but the locks.
// Where others had keys, their first count stays: a difference is too low after evictions.
func (d *Dataset) others(all targetstate.Others) targetstate.Others {
	if _, uncounted := all.Total.Get(); uncounted != nil || d.e.target.Shared() {
		return d.e.target.Others
	}
	return all.Without(max(d.held, d.e.workload.Preloaded()))
}

// subtractFrom returns statistics without the keys and the memory that the preload added. The
// statistics from before the preload would also leave out all that others have written since.
func (d *Dataset) subtractFrom(stats []serverinfo.Stats) []serverinfo.Stats {
	return lists.Map(stats, func(node serverinfo.Stats) serverinfo.Stats {
		same := func(other *serverinfo.Stats) bool { return other.Addr == node.Addr && other.RunID == node.RunID }
		before, after := lists.Find(d.e.unloaded, same), lists.Find(d.filled, same)
		if before == nil || after == nil {
			node.Keys = -1
			return node
		}
		node.Keys -= after.Keys - before.Keys
		node.UsedBytes -= after.UsedBytes - before.UsedBytes
		return node
	})
}

// adoptPreload takes the place of the preload in a run on a dataset.
func (e *engine) adoptPreload(d *Dataset) {
	e.unloaded = d.subtractFrom(e.unloaded)
	e.rec.Preload = d.e.rec.Preload
	if accounts := d.e.rec.Accounts; accounts != nil {
		e.accounts().Keys = accounts.Keys
	}
	e.cacheDoubt = d.e.cacheDoubt
	e.note(d.notices)
	e.ledger.Inherited(func() request.Source { return d.e.workload.Preload(0, 1) })
}
