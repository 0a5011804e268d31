// Package rollback leaves an attached target as it was found. A Tracker logs each
// change before the run makes it, and undoes it at the end, however the run ended.
// What it cannot undo stays in Pending, and is listed in its Report.
package rollback

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/locks"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/text/human"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// The time limits of a rollback.
const (
	restoreTimeout = 60 * time.Second // for undoing one kind of changes
	askLimit       = 2 * time.Second  // for asking who owns the slots
)

// Tracker logs the changes of one run before they are made, and undoes them.
type Tracker struct {
	target  targetstate.Target
	pending *Pending
	locks   *locks.Locks
	prefix  string // of the run's keys

	keepsNames    bool               // see KeepNames
	forgetKeys    func()             // removes the line about the run's keys from pending; nil: there is none
	server        *targets.Identity  // of a standalone target; nil: it is not checked
	successorAddr string             // see ExpectSuccessor
	sentinel      *sentinelFailovers // nil: no event orders a failover from Sentinels
	slotsTime     time.Duration      // see ExpectRollback
	report        Report
}

// NewTracker returns the Tracker of a run whose keys begin with prefix.
func NewTracker(s targetstate.Target, pending *Pending, held *locks.Locks, prefix string) *Tracker {
	return &Tracker{target: s, pending: pending, locks: held, prefix: prefix}
}

// KeepNames says that the run's keys have no prefix, on a target that was empty.
func (k *Tracker) KeepNames() { k.keepsNames = true }

// ExpectRollback adds a multiple of the time that slots are expected to need to the limit for their return.
func (k *Tracker) ExpectRollback(seconds float64) {
	const margin = 4
	k.slotsTime = time.Duration(margin * seconds * float64(time.Second))
}

// Report says what a Tracker has found, and what it could not undo.
type Report struct {
	Notices     notice.List
	Harm        []string        // changes to the target that remain
	EvictedKeys *int64          // on a target with keys of others; nil: not counted
	KeyByKey    []targets.Moved // see admin.Outcome
}

// Report returns the report. Call it after the rollback.
func (k *Tracker) Report() Report { return k.report }

func (k *Tracker) harmf(format string, args ...any) {
	k.report.Harm = append(k.report.Harm, fmt.Sprintf(format, args...))
}

// HasPending reports whether keys, slots or primaries must be rolled back.
func (k *Tracker) HasPending() bool {
	changes := k.pending.Undo.Changes()
	return k.forgetKeys != nil || len(changes.Slots)+len(changes.Promoted) > 0 || k.sentinel.ordered()
}

// RollBack restores the primaries, and returns the slots to their owners.
func (k *Tracker) RollBack(ctx context.Context) {
	k.failBack(ctx)
	pending := k.pending.Undo.Changes()
	o := k.ReturnSlots(ctx)
	if len(o.Stuck) == 0 && k.target.About.Settings[targetstate.ReplicaSetting] == "yes" {
		k.noteEmptied(pending)
	}
	k.recordRollback(o)
}

// recordRollback records which changes were undone. If changes remain, the
// verdict says so.
func (k *Tracker) recordRollback(o admin.Outcome) {
	k.pending.Undo.Left(o.Left)
	k.report.Notices.Add(o.Notices...)
	k.report.KeyByKey = append(k.report.KeyByKey, o.KeyByKey...)
	for _, kept := range o.Kept {
		k.report.Notices.Add(changeKept.New(kept))
	}
	for _, stuck := range o.Stuck {
		k.harmf("%s is not as it was before the run: %s", k.target.Name, stuck)
	}
}

// ReportEvictions reports nodes that evicted keys during the run, since these keys may
// belong to other users. It says that none were evicted only if every node's counter
// agrees.
func (k *Tracker) ReportEvictions(ctx context.Context) {
	if !k.target.Shared() {
		return
	}
	asking, cancel := cleanup.Within(ctx, targetstate.StatsTimeout)
	defer cancel()
	stats, err := k.target.Cluster.Stats(asking) // holds only the nodes that answer
	uncounted := func(node serverinfo.Stats) bool { return node.Addr != "" && node.Evicted < 0 }
	counted := err == nil && !slices.ContainsFunc(stats, uncounted) && !slices.ContainsFunc(k.target.Before, uncounted)
	total := int64(0)
	k.target.Evictions(stats, func(node serverinfo.Stats, keys int64) {
		total += keys
		text := fmt.Sprintf("node %s evicted %s in the run, perhaps of other applications (maxmemory-policy %s)",
			node.Addr, human.Counted(keys, "key"), node.Policy)
		if k.target.MayEvict {
			k.report.Notices.Add(foreignKeysEvicted.New(text))
		} else {
			k.harmf("%s: its memory is too small for both", text)
		}
	})
	if !counted {
		return
	}
	k.report.EvictedKeys = &total
	if total == 0 && slices.ContainsFunc(stats, func(node serverinfo.Stats) bool { return node.LimitBytes > 0 }) {
		k.report.Notices.Add(nothingEvicted.New("no node evicted a key during the run: evicted_keys did not change"))
	}
}
