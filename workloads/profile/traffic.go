package profile

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/tuning"
	"slotbench/internal/text/human"
	"slotbench/workloads"
)

var (
	commandsLeftOut = notice.Define("fit_commands_left_out", notice.Warning)
	repliesGuessed  = notice.Define("fit_replies_guessed", notice.Warning)
)

const (
	// notableShare is the share of the traffic from which a notice is a warning. The greetings
	// and health checks of clients stay below it.
	notableShare = 0.01
	// maxOperationBytes is the part of a workload file that its families and comments leave.
	maxOperationBytes = workloads.MaxFileBytes * 5 / 8
	// tooVaried stands for the requests for which a workload has no room.
	tooVaried = "rare patterns"
)

// fitLog gives the workload the commands, hot keys and pace of a log. It reports whether
// there were commands that it could fit.
func (f *Fitted) fitLog(s Shape, scale float64) bool {
	f.fitServer(s, scale)
	if s.Log == nil || s.Log.requests == 0 {
		return false
	}
	var all []*operation
	for _, u := range f.usages(s, scale) {
		f.Spec.Families[u.family].Weight = nil // each operation has one family
		f.fitScores(u)
		f.fitPopularity(u, s, scale)
		all = append(all, u.operations(f)...)
	}
	f.addOperations(all, s.Log.listed.Load() || len(f.Of) == 0)
	f.fitPace(s)
	f.noteUnfitted(s.Log)
	if s.Log.detached > 0 {
		f.note("a transaction keeps the commands on its first key; its other commands are sent by themselves, "+
			"so the rate and the figures per request count %s requests for each logged one",
			human.Ratio(float64(s.Log.requests)/float64(s.Log.requests-s.Log.detached)))
	}
	if len(f.Spec.Operations) == 0 {
		f.note("no logged command can be fitted, so each type gets one read and one write")
	}
	return len(f.Spec.Operations) > 0
}

// fitServer makes a local target like the recorded servers.
func (f *Fitted) fitServer(s Shape, scale float64) {
	if s.Server == nil {
		return
	}
	server := *s.Server
	server.Settings = maps.Clone(server.Settings)
	if scale > 1 && cmp.Or(server.Settings[tuning.MaxMemory], "0") != "0" {
		delete(server.Settings, tuning.MaxMemory)
		f.note("the workload has more keys than the recording, so a local server does not get its maxmemory")
	}
	f.Spec.Run.Recorded = &server
	f.Spec.Run.Nodes = s.Nodes
}

// addOperations adds the most frequent operations, as far as a workload has room for them.
func (f *Fitted) addOperations(all []*operation, listed bool) {
	const fieldBytes = 100 // the names of an operation's or a step's fields
	slices.SortStableFunc(all, func(a, b *operation) int { return cmp.Compare(len(b.requests), len(a.requests)) })
	room, used := maxOperationBytes, map[string]int{}
	for _, o := range all {
		m := o.mix(listed)
		room -= fieldBytes + len(m.Command) + lists.SumOf(m.Steps, func(s workloads.Step) int { return fieldBytes + len(s.Command) })
		if room < 0 || len(f.Spec.Operations) == workloads.MaxOperations-1 { // --fill-misses adds one
			for _, r := range o.requests {
				r.unfitted = tooVaried
			}
			continue
		}
		m.Name = o.requests[0].calls[0].verb
		if m.Transaction {
			m.Name = "MULTI " + m.Name
		}
		if used[m.Name]++; used[m.Name] > 1 {
			m.Name = fmt.Sprintf("%s %d", m.Name, used[m.Name])
		}
		f.Spec.Operations = append(f.Spec.Operations, m)
	}
}

// fitPace sets the rate and the pipelines. The servers' reads from sockets show pipelines
// better than the times in a log do.
func (f *Fitted) fitPace(s Shape) {
	const leastRequests = 100 // with fewer, chance alone moves a rate by over a tenth
	run, l := &f.Spec.Run, s.Log
	depth, nodes := float64(l.requests)/float64(max(l.batches.count(), 1)), max(s.LoggedNodes, 1)
	if s.Original != nil {
		original := *s.Original
		original.Requests += l.detached
		f.Spec.Original = &original
		nodes = max(original.Nodes, 1)
		if original.SocketReads > 0 {
			depth = float64(original.Requests) / float64(original.SocketReads)
		}
	}
	if l.crossesSlots() {
		run.Nodes = 1
	}
	if l.requests < leastRequests || s.LoggedSeconds <= 0 {
		return
	}
	fitted := cmp.Or(lists.SumOf(f.Spec.Operations, func(m workloads.Mix) float64 { return *m.Weight })/float64(len(l.sample)), 1)
	run.Rate = new(rounded(fitted * float64(l.requests) / s.LoggedSeconds))
	if burst := burstFor(depth, nodes); burst > 1 {
		run.Burst = burst
		run.Pipeline = burst
	}
}

// burstFor returns how many requests must be sent together, so that those nodes that get
// any of them get depth requests on average.
func burstFor(depth float64, nodes int) int {
	const most = 1000
	apart := func(burst int) float64 {
		reached := float64(nodes) * (1 - math.Pow(1-1/float64(nodes), float64(burst)))
		return math.Abs(math.Log(float64(burst) / reached / depth))
	}
	burst := 1
	for burst < most && apart(burst+1) < apart(burst) {
		burst++
	}
	return burst
}

// noteUnfitted says which shares of the logged commands are left out, and which are guessed.
func (f *Fitted) noteUnfitted(l *Log) {
	unfitted, guessed := map[string]float64{}, map[string]float64{}
	all := float64(l.scripted) * float64(len(l.sample)) / float64(l.requests)
	if all > 0 {
		unfitted["commands in scripts"] = all
	}
	for _, r := range l.sample {
		all += float64(len(r.calls))
		if r.unfitted != "" {
			unfitted[r.unfitted] += float64(max(1, len(r.calls)))
			all += float64(max(0, 1-len(r.calls)))
			continue
		}
		for _, c := range r.calls {
			if c.guessed() {
				guessed[c.verb]++
			}
		}
	}
	f.noteShares(commandsLeftOut, unfitted, all, "cannot be fitted, and are left out")
	f.noteShares(repliesGuessed, guessed, all, "select elements by their values, so the sizes of their replies are a guess")
}

func (f *Fitted) noteShares(kind notice.Kind, counts map[string]float64, all float64, what string) {
	const named = 4
	if len(counts) == 0 {
		return
	}
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) })
	share := lists.SumOf(names, func(name string) float64 { return counts[name] }) / all
	if share < notableShare {
		kind = compared
	}
	largest := lists.Map(names[:min(len(names), named)], func(name string) string { return name + " " + human.Percent(counts[name]/all) })
	f.notices.Addf(kind, "%s of the logged commands %s (%s); loadgen replay sends the log itself", human.Percent(share), what, strings.Join(largest, ", "))
}
