package diagnosis

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/stalls"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// groupKey is the same for findings that a report names as one cause.
type groupKey struct{ kind, what, client string }

// group returns the zero value for a nil finding, which stands for the unexplained.
func (f *finding) group() groupKey {
	if f == nil {
		return groupKey{}
	}
	return groupKey{f.kind, f.label(), f.client}
}

// group sums up one cause.
type group struct {
	key        groupKey
	stalls     []*stall // of which it is the first cause
	lengthened []*stall // of which it is the second
	slow       float64  // requests from the threshold on
	requests   float64  // that stood out
	waited     float64
	byNode     map[*node]float64    // the waiting
	findings   map[*finding]float64 // the waiting
	certain    bool                 // it is a cause whatever the requests felt
	incident   bool
}

// areNotable reports whether some of its stalls make a cause. A few short ones can fit it by chance.
func (g *group) areNotable(some []*stall) bool {
	stalled := map[*node]time.Duration{}
	for _, s := range some {
		f := s.cause
		if f.group() != g.key {
			f = s.also
		}
		if s.Length() < notableStall && f.inferred {
			continue
		}
		stalled[s.node] += s.Length()
		addsUp := stalled[s.node] >= max(longStall, scale(s.node.total.time(elapsed), notableShare))
		if addsUp || s.Length() >= longStall || (s.Length() >= notableStall && !f.inferred) {
			return true
		}
	}
	return false
}

// isNotable reports whether a cause is named.
func (g *group) isNotable() bool {
	for f := range g.findings {
		if f.longest > 0 && g.requests >= several {
			return true
		}
	}
	return g.certain || g.areNotable(slices.Concat(g.stalls, g.lengthened))
}

// report sums up the requests that stood out, the stalls and the accounts.
func (t *measurement) report(requests []delayed) *results.Diagnosis {
	p99 := stalls.Quantile(t.Requests, 0.99)
	threshold := max(p99, t.floor)
	groups, all := t.groups(requests, threshold)
	d := &results.Diagnosis{
		ThresholdUS: micros(threshold), AboveP99: threshold == p99, SlowRequests: int64(all.slow + 0.5),
		Causes: []results.LatencyCause{}, RuledOut: t.ruledOut(), NotRead: t.notRead(), Began: t.zero.Add(t.origin).Round(0),
	}
	named := map[groupKey]bool{}
	for _, g := range groups {
		if g.key != (groupKey{}) && (g.isNotable() || (g.key.kind == results.CauseLoadGenerator && g.slow >= max(several, largeShare*all.slow))) {
			d.Causes = append(d.Causes, t.describe(g, all))
			named[g.key] = true
		} else {
			d.UnexplainedShare += g.slow / max(all.slow, 1)
		}
	}
	var found []*stall
	for _, n := range t.nodes {
		found = append(found, n.stalls...)
		if len(n.totals) > 0 && n.total.grown[elapsed] > 0 {
			a := n.account(n.accounted())
			a.Node = n.addr
			d.Accounts = append(d.Accounts, *a)
		}
	}
	d.StallCount = len(found)
	d.Stalls = t.listStalls(found, named)
	d.Unexplained = t.describeUnexplained(slices.DeleteFunc(found, func(s *stall) bool { return named[s.cause.group()] }))
	return d
}

// groups returns the causes, the run's own events first and then that of the most waiting, and their sum.
func (t *measurement) groups(requests []delayed, threshold time.Duration) (groups []*group, all group) {
	add := func(f *finding, n *node, waited float64) *group {
		i := slices.IndexFunc(groups, func(g *group) bool { return g.key == f.group() })
		if i < 0 {
			i = len(groups)
			groups = append(groups, &group{key: f.group(), byNode: map[*node]float64{}, findings: map[*finding]float64{}})
		}
		groups[i].byNode[n] += waited
		groups[i].findings[f] += waited
		return groups[i]
	}
	for _, e := range t.events {
		if i := slices.IndexFunc(t.nodes, func(n *node) bool { return n.addr == e.node }); len(t.nodes) > 0 {
			add(e.finding, t.nodes[max(0, i)], float64(e.Length())).certain = true
		}
	}
	for _, n := range t.nodes {
		for _, s := range n.stalls {
			g := add(s.cause, n, float64(s.Length()))
			g.stalls = append(g.stalls, s)
			if s.also != nil {
				g = add(s.also, n, float64(s.Length()))
				g.lengthened = append(g.lengthened, s)
			}
		}
		for i := range n.readings {
			if f := n.readings[i].period; f != nil && f.constant {
				add(f, n, 1).certain = true
			}
		}
		for _, f := range n.incidents() {
			g := add(f, n, 0)
			g.certain = true
			g.incident = true
		}
	}
	for _, r := range requests {
		waited := r.Weight * float64(r.Response()-t.fastest)
		for _, sum := range []*group{add(r.cause, r.node, waited), &all} {
			sum.requests += r.Weight
			sum.waited += waited
			if r.Response() >= threshold {
				sum.slow += r.Weight
			}
		}
	}
	rank := func(g *group) float64 {
		if g.key.kind == results.CauseEvent {
			return math.Inf(1)
		}
		return g.waited
	}
	slices.SortStableFunc(groups, func(a, b *group) int { return cmp.Compare(rank(b), rank(a)) })
	return groups, all
}

// heaviest returns the key with the largest value. name orders keys with equal values.
func heaviest[K comparable](weights map[K]float64, name func(K) string) K {
	return slices.MaxFunc(slices.Collect(maps.Keys(weights)), func(a, b K) int {
		return cmp.Or(cmp.Compare(weights[a], weights[b]), cmp.Compare(name(b), name(a)))
	})
}

func (t *measurement) describe(g *group, all group) results.LatencyCause {
	onlyLengthened := len(g.lengthened) > 0 && !g.areNotable(g.stalls)
	if !onlyLengthened {
		for _, s := range g.lengthened {
			delete(g.findings, s.also)
		}
	}
	f := heaviest(g.findings, func(f *finding) string { return f.evidence + f.how })
	c := results.LatencyCause{
		Kind: f.kind, Command: f.command, Key: f.key, Client: f.client, ClientAddr: f.clientAddr,
		Share: g.slow / max(all.slow, 1), WaitShare: g.waited / max(all.waited, 1),
		Label: f.label(), Stalls: len(g.stalls),
	}
	lengths := lists.Map(g.stalls, func(s *stall) time.Duration { return s.Length() })
	if len(lengths) > 0 {
		c.StallMillis = millis(lists.Median(lengths))
		c.LongestMillis = millis(slices.Max(lengths))
	}
	n := heaviest(g.byNode, func(n *node) string { return n.addr })
	c.Node = n.addr
	c.Remedy, c.Setting = remedyOf(f, n.traits, n.settings)
	// Every node has some short stalls, which do not make it one of those affected.
	maps.DeleteFunc(g.byNode, func(_ *node, waited float64) bool { return waited < backgroundShare*g.byNode[n] })
	is, was := " is", " was"
	if len(g.byNode) > 1 {
		is, was = " are", " were"
	}
	switch where := t.nodesText(len(g.byNode), c.Node); {
	case c.Kind == results.CauseLoadGenerator:
		c.Node = ""
		c.Text = "moments in which " + f.how
	case c.Kind == results.CauseEvent:
		c.Text = "requests waited while " + f.how
	case g.incident && len(lengths) == 0:
		c.Text = where + " " + f.how
	case f.distance && g.requests == 0:
		c.Constant = true
		c.Text = where + is + " far away: " + f.how
	case f.distance:
		c.Text = "the round trips to " + where + ": " + f.how
	case f.constant && g.requests == 0:
		c.Constant = true
		c.Text = where + was + " slow while " + f.how
	case f.longest > 0:
		c.Text = fmt.Sprintf("slow periods of %s, in which %s", where, f.how)
	case onlyLengthened:
		c.Text = fmt.Sprintf("a lack of CPU time on %s, which lengthened %s with another cause", where, human.Counted(len(g.lengthened), "stall"))
	default:
		c.Text = fmt.Sprintf("%s of %s, %s, while %s", human.Counted(len(lengths), "stall"), where, lengthsText(lengths), f.how)
	}
	return c
}

func millis(d time.Duration) float64 { return micros(d) / 1e3 }

// nodesText names a number of nodes by the address of the most affected one.
func (t *measurement) nodesText(nodes int, addr string) string {
	switch {
	case len(t.nodes) == 1:
		return "the server"
	case nodes > 1:
		return addr + " and " + human.Counted(nodes-1, "other node")
	}
	return addr
}

func lengthsText(lengths []time.Duration) string {
	median, longest := lists.Median(lengths), slices.Max(lengths)
	switch {
	case len(lengths) == 1:
		return duration(longest) + " long"
	case isLarge(longest-median, longest):
		return "up to " + duration(longest) + " long"
	}
	return "about " + duration(median) + " each"
}

// describeUnexplained says what is known of the long stalls among some, or returns "".
func (t *measurement) describeUnexplained(all []*stall) string {
	long := slices.DeleteFunc(slices.Clone(all), func(s *stall) bool { return s.Length() < longStall })
	if len(long) == 0 {
		return ""
	}
	nodes := map[*node]bool{}
	for _, s := range long {
		nodes[s.node] = true
	}
	longest := slices.MinFunc(long, longestFirst)
	lengths := lists.Map(long, func(s *stall) time.Duration { return s.Length() })
	return fmt.Sprintf("%s of %s, %s: %s", human.Counted(len(long), "stall"), t.nodesText(len(nodes), longest.node.addr), lengthsText(lengths), longest.clue())
}

// clue says what is known of a stall without a cause.
func (s *stall) clue() string {
	switch {
	case len(s.window) == 0 && len(s.node.readings) > 0 && s.node.readings[0].received <= s.From:
		return "the node was still silent at the end; its slow log may name the cause once it answers"
	case s.From < s.node.origin:
		return "the wait for its first reply, before anything was read"
	case len(s.window) == 0:
		return "the node's counters and logs were not read"
	case s.around.grown[restarts] > 0:
		return "the node restarted"
	case s.around.grown[resets] > 0:
		return "the node's statistics were reset"
	case s.mayBeOwnWait():
		return "the run's own blocking commands may have been waiting, for data or for replicas"
	case s.answeredReading() && !s.node.traits.KeysByThread: // there, a reading waits for no lock
		return "the node answered another connection meanwhile"
	case !s.showsCPU() || s.Length() < notableStall:
	case s.busyShare < largeShare && !s.node.seesDisk(s.Length()):
		return "the node used no CPU, so it waited for its disk or was stopped; latency-monitor-threshold would tell which"
	case s.busyShare < largeShare && s.mayBePaused():
		return "the node used no CPU, so it was stopped or got a CLIENT PAUSE, which it does not count"
	case s.busyShare < largeShare:
		return "the node used no CPU"
	case s.node.traits.KeysByThread && len(s.longCalls()) > 0:
		return "its slow log does not tell a command that held a thread from those that waited"
	}
	return "nothing that the node reports fits"
}

// listStalls returns the longest stalls in the order of time. Only named causes appear.
func (t *measurement) listStalls(all []*stall, named map[groupKey]bool) []results.Stall {
	slices.SortStableFunc(all, longestFirst)
	all = all[:min(len(all), results.MaxStalls)]
	slices.SortStableFunc(all, func(a, b *stall) int { return cmp.Compare(a.From, b.From) })
	listed := make([]results.Stall, len(all))
	for i, s := range all {
		listed[i] = results.Stall{Node: s.node.addr, AtSeconds: (s.From - t.origin).Seconds(), Millis: millis(s.Length()), Account: s.account()}
		if s.inPieces == 0 && s.node.load.Sparse {
			listed[i].EarlierMillis = millis(max(0, s.From-max(s.Earliest, t.origin)))
		}
		if named[s.cause.group()] {
			listed[i].Cause = s.cause.kind
			listed[i].Label = s.cause.label()
			listed[i].Evidence = cmp.Or(s.cause.evidence, s.cause.how)
		} else {
			listed[i].Evidence = s.clue()
		}
	}
	return listed
}

// inUse returns the nodes that got requests.
func (t *measurement) inUse() []*node {
	return slices.DeleteFunc(slices.Clone(t.nodes), func(n *node) bool { return len(n.requests) == 0 })
}

// ruledOut returns what every node counts, and none has counted at any time of the measurement.
func (t *measurement) ruledOut() []string {
	titles := []string{}
	for _, row := range []struct {
		counter
		title string
	}{{forks, "forks"}, {expired, "expiry"}, {evictedKeys, "eviction"}} {
		possible := func(n *node) bool {
			unread := len(n.readings) < 2 || slices.ContainsFunc(n.stalls, func(s *stall) bool { return !s.isCounted() })
			return unread || !n.has(row.counter) || n.total.grown[row.counter]+n.total.grown[restarts]+n.total.grown[resets] > 0
		}
		if len(t.Requests) > 0 && !slices.ContainsFunc(t.inUse(), possible) {
			titles = append(titles, row.title)
		}
	}
	return titles
}

// notRead lists the evidence that nodes did not give. A gap of several nodes appears once.
func (t *measurement) notRead() []string {
	var gaps []string
	nodes := map[string][]string{}
	for _, n := range t.inUse() {
		for _, gap := range n.gaps() {
			if nodes[gap] == nil {
				gaps = append(gaps, gap)
			}
			nodes[gap] = append(nodes[gap], n.addr)
		}
	}
	texts := []string{}
	for _, gap := range gaps {
		if len(nodes[gap]) < len(t.inUse()) {
			gap += " (" + t.nodesText(len(nodes[gap]), nodes[gap][0]) + ")"
		}
		texts = append(texts, gap)
	}
	return texts
}

func (n *node) gaps() (gaps []string) {
	switch {
	case n.unseen != "":
		return []string{"counters and logs: " + n.unseen}
	case len(n.readings) < 2 && n.failure != nil:
		return []string{"counters and logs: " + refusal(n.failure)}
	case len(n.readings) < 2:
		return []string{"counters and logs: no reply in time"}
	}
	for _, s := range []inspect.Source{inspect.SourceInfo, inspect.SourceSlowLog, inspect.SourceLatency, inspect.SourceScripts} {
		if err := n.refused[s]; err != nil {
			gaps = append(gaps, string(s)+": "+refusal(err))
		}
	}
	if strings.HasPrefix(n.settings["slowlog-log-slower-than"], "-") {
		gaps = append(gaps, "the slow log: slowlog-log-slower-than turns it off")
	}
	if n.refused[inspect.SourceInfo] == nil && !n.has(processCPU) {
		gaps = append(gaps, "CPU time: INFO has none")
	}
	if n.traits.ScalesTimes && n.first.TimeScale == 0 {
		gaps = append(gaps, "the true times of commands: "+n.traits.String()+" may report twice as much, which could not be measured")
	}
	if n.missed > 0 {
		gaps = append(gaps, "the slow log: "+human.Counted(n.missed, "id")+" missing, since it was reset or overflowed")
	}
	if n.total.grown[resets] > 0 {
		gaps = append(gaps, "the times of commands: "+duration(n.total.time(resetTime))+" missing, since the statistics were reset")
	}
	if n.aof && !n.seesDisk(longStall) {
		gaps = append(gaps, "waits for the disk: this version shows them only with latency-monitor-threshold")
	}
	return gaps
}

// refusal says in a few words why a command failed.
func refusal(err error) string {
	switch {
	case redisclient.HasCode(err, "NOPERM"):
		return "the user may not run it"
	case redisclient.IsErrorReply(err):
		return "the server does not offer it"
	}
	return err.Error()
}
