package watch

import (
	"context"
	"time"

	"slotbench/internal/app/engine/outage"
	"slotbench/internal/redis/slot"
)

// The limits for detecting outages from the run's own requests. If the cause is
// on another machine, failing requests may be the only sign of an outage.
const (
	ClientsEvery = 50 * time.Millisecond
	// unservedLeast is how long a node must go without a successful request to
	// count as down.
	unservedLeast = 300 * time.Millisecond
	// The recorder keeps separate results for a limited number of windows,
	// such as the period of an event. maxAlarms is the number of windows that
	// failing requests may open. The others are left for events.
	maxAlarms = 8
)

// alarm is a window that opened when requests began to fail, before the cause
// was known. The recorder keeps separate results for each window.
type alarm struct {
	window int
	sent   int64 // time at which the first failed request was sent
	done   int64 // time at which it failed
	raised time.Time
}

// requestsFail opens a window for a possible outage. A worker calls it when a
// request fails after a period without failures. The window must cover the
// whole outage, so it can't wait for other checks, which notice an outage
// later.
func (w *Watch) requestsFail(sent, done int64) {
	answered := w.Witness.LastAnswered()
	if old := w.alarm.Load(); old != nil && answered <= old.done {
		return // the same outage: its requests have been waiting for a connection
	}
	if w.expected.Load() > 0 || w.alarms.Add(1) > maxAlarms {
		return
	}
	// The recorder has counted all successful requests so far as before the window.
	begun := min(max(sent, answered), done)
	// Requests that waited for a connection fail together, and the first to be reported may be the newest.
	lead := begun - min(sent, done-int64(outage.Patience)) + int64(ErrorLead)
	raised := &alarm{w.recorder.OpenWindow(begun, lead), sent, done, time.Now()}
	if old := w.alarm.Swap(raised); old != nil {
		w.recorder.DropWindow(old.window)
	}
}

// watchClients looks for outages in the results of the run's own requests until
// the load ends.
func (w *Watch) watchClients(ctx context.Context) {
	noticed := time.Now()
	followed := noticed
	for w.GoesOn(ctx) {
		time.Sleep(ClientsEvery)
		now, ok := w.Clock.At(time.Now())
		if !ok {
			continue
		}
		if s := w.nameSwitchSince(noticed); s != nil { // writes may be lost although no request has failed
			noticed = s.At.Add(1)
			w.nodes.nodeAway(w.target.Topology.Owner(0), s.At, false)
		}
		followed = w.noteSwitches(ctx, followed)
		expected := w.expected.Load() // read before shutAt, which is set first
		failing := w.failingNodes(ctx)
		if raised := w.alarm.Load(); raised != nil && len(failing) == 0 && time.Since(raised.raised) > outage.Patience &&
			w.Witness.LastAnswered() > raised.done && w.alarm.CompareAndSwap(raised, nil) {
			w.recorder.DropWindow(raised.window) // requests succeed again, so there was no outage
		}
		if len(failing) == 0 || expected > 0 || w.expected.Load() > 0 {
			continue
		}
		failed, since := slot.NoOwner, now
		for node, from := range failing {
			if from < since || from == since && node < failed {
				failed, since = node, from
			}
		}
		w.nodes.nodeAway(failed, time.Now().Add(-time.Duration(now-since)), false)
	}
}

// failingNodes returns the primaries whose requests have been failing for unservedLeast since the
// last event or outage, and since when.
func (w *Watch) failingNodes(ctx context.Context) map[int]int64 {
	after := w.shutAt.Load()
	if !w.Witness.AnyFailing(after, unservedLeast) {
		return nil
	}
	failing := map[int]int64{}
	for shard, owned := range w.nodes.Slots.ByShard() {
		node := w.nodes.Slots.PrimaryOf(shard)
		if since, fails := w.Witness.FailingSince(w.nodes.Telling(owned)[0], after, unservedLeast); fails && w.nodes.IsKnown(ctx, node) {
			failing[node] = since
		}
	}
	return failing
}
