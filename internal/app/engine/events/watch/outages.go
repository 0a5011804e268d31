package watch

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/processwatch"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/results"
)

// noticeLimit is the maximum delay between an outage's first failed request and
// its detection.
const noticeLimit = unservedLeast + ClientsEvery + time.Second

// nodeAway records the start of an outage. Either the node's process has ended,
// or requests to its slots have failed for a while.
func (n *Nodes) nodeAway(node int, at time.Time, processEnded bool) {
	n.mu.Lock()
	if n.watch == nil && !processEnded { // requests failed only at the end of the load, which is not an outage
		n.mu.Unlock()
		return
	}
	for _, outage := range n.outages {
		if outage.NodeIndex == node && outage.Ended.IsZero() {
			outage.ProcessEnded = outage.ProcessEnded || processEnded
			n.mu.Unlock()
			return
		}
	}
	outage := &Outage{Period: Period{NodeIndex: node, Unplanned: true}}
	outage.Begun = at
	outage.Noticed = time.Now()
	outage.Window = results.NoWindow
	outage.ProcessEnded = processEnded
	outage.Telling = n.Telling(n.Slots.Owned(node))
	if w := n.watch; w != nil {
		outage.Parts = w.Witness.Division()
		outage.OpenAt, outage.HaveClock = w.Clock.At(at)
		if outage.HaveClock {
			notBefore := min(outage.OpenAt, w.shutAt.Load()) // earlier failures belong to an earlier step
			if raised := w.alarm.Swap(nil); raised != nil {
				outage.Window = raised.window
				outage.OpenAt = min(outage.OpenAt, raised.sent)
			} else {
				outage.Window = w.recorder.OpenWindow(outage.OpenAt, int64(processwatch.Every+ErrorLead))
			}
			outage.FailsFrom = max(notBefore, outage.OpenAt-int64(noticeLimit))
			w.expected.Add(1)
			if w.observe != nil {
				w.observe(&outage.Period)
			}
		}
	}
	n.outages = append(n.outages, outage)
	n.mu.Unlock()
	n.SetDown(node, true)
	n.disturbed.Store(true) // a replica may take over
}

// nodeBack records that a node answers again.
func (n *Nodes) nodeBack(node int, at time.Time) {
	n.SetDown(node, false)
	for _, outage := range n.allOutages() {
		if outage.NodeIndex != node {
			continue
		}
		n.ChangeSurvey(func() {
			if outage.Survey.Returned.IsZero() {
				outage.Survey.Returned = at
			}
		})
		n.endOutage(&outage.Period, at)
	}
}

// AskAgain looks for the return of the nodes that fell silent. Nothing else does once the load has ended.
func (n *Nodes) AskAgain(ctx context.Context) {
	asking, cancel := cleanup.Within(ctx, AskAwayLimit)
	defer cancel()
	n.mu.Lock()
	silent := lists.Where(n.outages, func(o *Outage) bool { return !o.ProcessEnded && o.Survey.Returned.IsZero() })
	n.mu.Unlock()
	for _, outage := range silent {
		if _, err := n.Target.Cluster.Command(asking, outage.NodeIndex, "PING"); err == nil {
			n.nodeBack(outage.NodeIndex, time.Now())
		}
	}
}

// AnyEnded reports whether the process of a node has ended, and nobody serves its slots yet.
func (n *Nodes) AnyEnded() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.outages, func(o *Outage) bool { return o.ProcessEnded && o.Ended.IsZero() })
}

// allOutages returns all outages so far.
func (n *Nodes) allOutages() []*Outage {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.outages)
}

// endOutage records that a node's slots are served again, by this node or
// another. The recorder keeps separate results for the outage. These extend a
// little past its end, since some requests still wait for a connection.
func (n *Nodes) endOutage(outage *Period, at time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !outage.Ended.IsZero() {
		return
	}
	outage.Ended = at
	if w := n.watch; w != nil && outage.HaveClock {
		end := at.Add(ErrorTail)
		if now := time.Now(); end.Before(now) { // include all requests that have already ended
			end = now
		}
		w.ShutWhenRecovered(outage, end)
	}
}

// Outages returns copies of all outages so far.
func (n *Nodes) Outages() []*Outage {
	n.mu.Lock()
	defer n.mu.Unlock()
	return lists.Map(n.outages, func(o *Outage) *Outage { return new(*o) })
}

// ReviseOutages replaces the outages by what revise makes of them. That must call no method of n.
func (n *Nodes) ReviseOutages(revise func([]*Outage) []*Outage) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.outages = revise(n.outages)
}
