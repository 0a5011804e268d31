package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/stalls"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// markPeriods finds steady slowness: series of intervals whose accounts have the same large item.
func (n *node) markPeriods() {
	for w := range n.series(1, func(w window) bool { return n.aof && isLarge(w.last().time(aofTime), w.last().time(elapsed)) }) {
		w.mark(backgroundFinding(w.sum(), aofTime), n.turn(w))
	}
	for _, work := range []struct{ took, keys counter }{{expiryTime, expired}, {overLimitTime, evictedKeys}} {
		removes := func(w window) bool {
			r := w.last()
			return min(r.time(work.took), priceRange*keyPrice*r.time(work.keys)) >= scale(r.time(elapsed), backgroundShare)
		}
		for w := range n.series(1, removes) {
			w.mark(backgroundFinding(w.sum(), work.took), max(notableStall, n.turn(w)))
		}
	}
	for w := range n.series(several, isDefragmenting) {
		w.mark(backgroundFinding(w.sum(), defragTime), max(notableStall, n.turn(w)))
	}
	if n.traits.MainThread {
		for w := range n.series(several-1, func(w window) bool { return n.steadyShare(&w.last().tally) >= largeShare }) {
			n.markBusy(w)
		}
		n.markHeavyCommand()
	}
	if n.traits.KeysByThread {
		for w := range n.series(several, n.isQueuing) {
			n.markQueue(w)
		}
	}
	for w := range n.series(several, n.isAllSlow) {
		if f := n.distant(w); f != nil {
			w.mark(f, n.turn(w))
			if f.distance { // it explains no wait that stands out from it
				f.longest = standsOutFrom(n.Nodes[n.index].Fastest) - 1
			}
		}
	}
	n.slower = n.slowerThanOthers()
}

// isDefragmenting reports whether defragmentation slowed an interval down. Its timer includes
// its breaks, so there must be CPU time that the requests do not account for.
func isDefragmenting(w window) bool {
	r := w.last()
	unaccounted := r.time(outsideTime) - priceRange*requestPrice*r.time(requests)
	return isLarge(r.time(defragTime), r.time(elapsed)) && unaccounted >= max(r.time(commandTime), scale(r.time(elapsed), backgroundShare))
}

// series yields the longest windows of at least some intervals, each of which passes a test
// and has no finding yet.
func (n *node) series(least int, test func(window) bool) func(func(window) bool) {
	return func(yield func(window) bool) {
		first := 0
		for i := 1; i <= len(n.readings); i++ {
			if i < len(n.readings) && n.readings[i].period == nil && n.readings[i].grown[elapsed] > 0 && test(n.readings[i-1:i+1]) {
				continue
			}
			if i-first > least && !yield(n.readings[first:i]) {
				return
			}
			first = i
		}
	}
}

// mark lets a finding explain the waits in a window that are not far longer than the typical one.
func (w window) mark(f *finding, typical time.Duration) {
	f.longest = farLonger*typical + slack
	for i := range w.inner() {
		w.inner()[i].period = f
	}
}

// turn returns the typical wait in a window: the median of the readings or of the requests.
func (n *node) turn(w window) time.Duration {
	return max(lists.Median(lists.Map(w.inner(), func(r reading) time.Duration { return r.received - r.sent })), serviceTime(0.5, n.answeredIn(w.span())))
}

// serviceTime returns a quantile of the service times of some requests.
func serviceTime(quantile float64, requests []stalls.Request) time.Duration {
	requests = slices.Clone(requests)
	for i := range requests {
		requests[i].Due = requests[i].Written
	}
	slices.SortFunc(requests, func(a, b stalls.Request) int { return cmp.Compare(a.Response(), b.Response()) })
	return stalls.Quantile(requests, quantile)
}

// steadyShare returns the share of the time in which the main thread was busy, without the work
// that explains stalls by itself.
func (n *node) steadyShare(t *tally) float64 {
	busy := t.time(commandTime)
	if n.splits() {
		busy = t.time(busyTime)
	}
	apart := t.time(expiryTime) + unnested(t.commands, func(u use) time.Duration {
		if u.mean() >= notableStall {
			return u.took
		}
		return u.logged
	})
	return float64(busy-apart) / float64(t.time(elapsed))
}

// markBusy blames the work of a busy window, if it left no time or many requests waited for it.
func (n *node) markBusy(w window) {
	t := w.sum()
	share := n.steadyShare(t)
	f := n.busyWith(w, 0)
	typical := serviceTime(1-largeShare, n.answeredIn(w.span()))
	queued := typical - n.Nodes[n.index].Fastest
	waited := queued >= standOut && isLarge(queued, typical)
	if f.client == results.OwnClient || (f.client == "" && n.load.Closed) {
		if n.load.Closed || !waited || share < saturatedShare {
			return
		}
	} else if !waited && share < saturatedShare {
		return
	}
	f.inferred = false
	f.constant = share >= saturatedShare && len(w) > several
	if n.splits() {
		share = t.busyShare()
	}
	f.evidence = fmt.Sprintf("busy for %s of %s; %s", human.Percent(min(1, share)), duration(t.time(elapsed)), f.evidence)
	w.mark(f, max(n.turn(w), notableStall))
}

// markHeavyCommand blames another client's command whose calls are too short for the slow log and for
// stalls, if they take much of the node's time. Few requests may have met one, but the node has counted all.
func (n *node) markHeavyCommand() {
	t := n.total
	if !isMost(t.time(busyTime), t.time(commandTime)) { // the calls of a stopped process look long too
		return
	}
	for _, u := range t.commands {
		blamed := slices.ContainsFunc(n.readings, func(r reading) bool { return r.period != nil && r.period.command == u.name })
		if !isHeavy(u, t.time(elapsed)) || blamed || isSimple(u.name) || isReading(u.name) || n.senderOf(u.name, "") == results.OwnClient {
			continue
		}
		f := n.commandFinding(inspect.LogEntry{Command: u.name})
		f.how += fmt.Sprintf(" for %s of the time, at %s a call", human.Percent(u.took.Seconds()/t.time(elapsed).Seconds()), duration(u.took/time.Duration(u.calls)))
		f.evidence = useText(u)
		f.constant = true
		for w := range n.series(1, func(w window) bool { return useOf(w.last().commands, u.name).calls > 0 }) {
			w.mark(f, u.mean())
		}
	}
}

// isHeavy reports whether a command's calls delay the average request as much as calls that stand
// out do at backgroundShare. That delay is proportional to their length and to their share of the time.
func isHeavy(u use, elapsed time.Duration) bool {
	share := u.unlogged().Seconds() / elapsed.Seconds()
	return share >= backgroundShare && u.mean() < notableStall && scale(u.mean(), share) >= scale(standOut, backgroundShare)
}

// isAllSlow reports whether every reply of an interval stood out, also that to its reading.
func (n *node) isAllSlow(w window) bool {
	quick := func(q stalls.Request) bool { return q.Done-q.Written < min(n.floor, farAway) }
	return w.last().received-w.last().sent >= min(n.floor, farAway) && !slices.ContainsFunc(n.answeredIn(w.span()), quick)
}

// distant returns a finding if all replies of a window were about equally slow, although the node
// had time to spare. A node that is stalled again and again answers some requests at once.
func (n *node) distant(w window) *finding {
	t, answered := w.sum(), n.answeredIn(w.span())
	if len(answered) < several || !n.has(processCPU) || isLarge(max(t.time(busyTime), t.time(commandTime), t.time(ioCPU)), t.time(elapsed)) {
		return nil
	}
	fastest := slices.Min(lists.Map(answered, func(q stalls.Request) time.Duration { return q.Done - q.Written }))
	mayBeDisk := cmp.Or(n.settings["appendfsync"], "always") == "always" && !n.seesDisk(fastest)
	if mayBeDisk || farLonger*fastest < n.turn(w) {
		return nil
	}
	return &finding{
		kind: results.CauseNetwork, how: "the network or a proxy added " + duration(fastest) + " to every request", constant: fastest >= farAway,
		distance: fastest < standsOutFrom(n.Nodes[n.index].Fastest),
		evidence: fmt.Sprintf("the node was busy for only %s of %s", duration(t.time(busyTime)), duration(t.time(elapsed))),
	}
}

// slowerThanOthers returns a finding if the node's median service time is far above that of
// the other nodes, and neither stalls nor a period explain that.
func (n *node) slowerThanOthers() *finding {
	var others []time.Duration
	for _, other := range n.nodes {
		if other != n && other.median > 0 {
			others = append(others, other.median)
		}
	}
	stalled := lists.SumOf(n.stalls, func(s *stall) time.Duration { return s.Length() })
	if len(others) == 0 || stalled > scale(n.requests[len(n.requests)-1].Done, backgroundShare) || slices.ContainsFunc(n.readings, func(r reading) bool { return r.period != nil }) {
		return nil
	}
	usual := lists.Median(others)
	if n.median < max(farLonger*usual, usual+standOut) {
		return nil
	}
	return &finding{
		kind: results.CauseSlowNode, longest: farLonger * n.median,
		how: fmt.Sprintf("it took %s for a request, and the other nodes %s", duration(n.median), duration(usual)),
	}
}

// periodAt returns what slowed the node down at a time, if that explains a wait of a length.
func (n *node) periodAt(at, wait time.Duration) *finding {
	f := n.slower
	if r := n.readingAfter(at); r != nil && r.period != nil {
		f = r.period
	}
	if f == nil || wait > f.longest {
		return nil
	}
	return f
}

// period returns what slowed the node down, if that explains the stall. Its distance never does.
func (s *stall) period() *finding {
	if f := s.node.periodAt(s.Until, s.Length()); f != nil && !f.distance {
		return f
	}
	return nil
}
