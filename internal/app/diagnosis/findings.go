package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/inspect"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// finding puts a large item of an account, or an incident, into words.
type finding struct {
	kind     string // of results.LatencyCause
	what     string // a few words that reports print; "" means those for the kind
	how      string // continues "stalls … while" or "periods in which"
	evidence string // what the node reported

	// For a command.
	command, key, client, clientAddr string
	inner                            string // the command in which a script or a transaction spent its time
	manyArgs                         bool
	quick                            bool // its calls cost little more than any request

	bigKeys bool   // few keys took long to expire or to evict
	remedy  string // if the evidence gives a better one than the kind and the command

	inferred bool          // the node has not timed it, so short stalls may fit it by chance
	constant bool          // it is a cause even if no request stood out from the others
	distance bool          // it is the round trip that the node has at all times
	longest  time.Duration // for a period, the longest wait that it explains
}

// label names a finding for people. Reports print it in sentences, so it is never a code.
func (f *finding) label() string { return cmp.Or(f.what, kindLabels[f.kind], f.kind) }

// kindLabels has words for the kinds whose codes are none.
var kindLabels = map[string]string{
	results.CauseServerTask:    "server task",
	results.CauseClientPause:   "client pause",
	results.CauseLoadGenerator: "load generator",
	results.CauseSlowNode:      "slow node",
	results.CauseRoleChange:    "role change",
	results.CauseFrozen:        "frozen process",
}

const (
	fsyncText    = "it waited for the disk of its append-only file"
	expiryText   = "it removed expired keys"
	evictionText = "it evicted keys"
)

func ownDelay(evidence string) *finding {
	return &finding{kind: results.CauseLoadGenerator, what: "own delay", how: "the load generator itself ran late", evidence: evidence}
}

// starved says that some work took its time for lack of a CPU.
func starved(work *finding, took time.Duration) *finding {
	return &finding{kind: results.CauseFrozen, what: "no CPU", how: "its process had work, but got too little CPU time", inferred: true,
		evidence: fmt.Sprintf("%s passed in %s, with little CPU time", duration(took), work.label())}
}

// backgroundFinding describes the growth of aofTime, expiryTime, overLimitTime or defragTime.
func backgroundFinding(t *tally, c counter) *finding {
	f := map[counter]finding{
		aofTime:       {kind: results.CauseFsync, how: fsyncText},
		expiryTime:    {kind: results.CauseExpiry, how: expiryText, bigKeys: t.time(expiryTime) > priceRange*keyPrice*t.time(expired)},
		overLimitTime: {kind: results.CauseEviction, how: evictionText},
		defragTime: {kind: results.CauseServerTask, what: "defragmentation", how: "it defragmented its memory", constant: true,
			remedy: "lower active-defrag-cycle-max, or turn activedefrag on only at quiet hours"},
	}[c]
	f.evidence = fmt.Sprintf("INFO: %s grew by %s in %s", counters[c].fields, duration(t.time(c)), duration(t.time(elapsed)))
	return &f
}

// spikeFinding describes an event of the latency monitor. It returns nil for those that only
// repeat the time of commands or of the whole event loop.
func spikeFinding(e inspect.LatencyEvent) *finding {
	begins := func(prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(e.Name, prefix) })
	}
	evidence := fmt.Sprintf("LATENCY: %s took %s", e.Name, human.Millis(float64(e.Millis)))
	switch {
	case begins("command", "fast-command", "eventloop"):
		return nil
	case begins("aof-write", "aof-fsync", "aof-flush"):
		return &finding{kind: results.CauseFsync, how: fsyncText, evidence: evidence}
	case begins("expire-"):
		return &finding{kind: results.CauseExpiry, how: expiryText, evidence: evidence, bigKeys: e.Name == "expire-del"}
	case begins("eviction-"):
		return &finding{kind: results.CauseEviction, how: evictionText, evidence: evidence, bigKeys: e.Name == "eviction-del"}
	case begins("fork"):
		return &finding{kind: results.CauseFork, how: "it forked", evidence: evidence}
	}
	return &finding{kind: results.CauseServerTask, what: e.Name, how: "its latency monitor recorded " + e.Name, evidence: evidence}
}

func (n *node) forked(t *tally, evidence string) *finding {
	f := &finding{kind: results.CauseFork, how: "it forked", evidence: evidence}
	switch {
	case t.grown[rewrites] > 0:
		f.how += " to rewrite its append-only file"
	case t.grown[snapshots] > 0 && t.grown[fullSyncs] == 0:
		f.how += " for a snapshot"
	case n.total.grown[fullSyncs] > 0: // a diskless sync forks seconds after it was asked for
		f.how += " for a replica's full sync"
	}
	return f
}

// freedFor reports whether the node's memory fell by enough to account for some time.
func (n *node) freedFor(t *tally, took time.Duration) bool {
	return isLarge(priceRange*bytePrice*n.usual.excess(t).time(freedBytes), took)
}

// ranCommand describes a slow command. If it takes constant time and memory fell, it has freed
// the old value of its key, or a key that has expired.
func (s *stall) ranCommand(e inspect.LogEntry, evidence string) *finding {
	if s.isOwnReading(e) {
		return &finding{
			kind: results.CauseLoadGenerator, what: "own " + e.Command, command: e.Command, client: results.OwnClient,
			how: "a node worked on slotbench's own " + e.Command, evidence: evidence, remedy: "it does not happen while nothing polls the node",
		}
	}
	f := s.node.commandFinding(e)
	f.evidence = evidence
	frees := s.node.freedFor(s.around, s.Length())
	switch {
	case e.Command == "MIGRATE" && useOf(s.around.errors, "IOERR").calls > 0:
		f.remedy = "it failed with IOERR: check the destination and the way to it, since the node serves nobody until the timeout"
	case frees && (replacesKey(e.Command) || setsExpiry(e.Command)):
		f.kind = results.CauseDelete
		f.how += ", and its memory fell by " + human.Bytes(s.around.grown[freedBytes])
	case frees && looksUpKey(e.Command) && s.around.grown[expiredKeys] > 0 && s.node.usual.counters[expiredKeys].median == 0:
		f.kind = results.CauseExpiry
		f.bigKeys = true
		f.how = "it freed a big key that had expired, when " + f.how
	case callsCommands(e.Command) && !s.node.traits.KeysByThread: // there, the others may have waited for it
		for _, u := range s.around.commands {
			if !callsCommands(u.name) && isMost(u.took-s.node.usual.commands[u.name].over(s.around), s.Length()) {
				f.how += fmt.Sprintf(", which spent its time in %s of %s", human.Counted(u.calls, "call"), u.name)
				if u.took >= time.Duration(u.calls)*standOut {
					f.inner = u.name
				}
				break
			}
		}
	}
	return f
}

// isOwnReading reports whether slotbench sent a slow command to watch the node. A reading has then
// waited for all of it, and not only for its end.
func (s *stall) isOwnReading(e inspect.LogEntry) bool {
	least := s.node.Nodes[s.node.index].Fastest + cmp.Or(tookOf(e), s.Length()) - slack
	waited := func(r reading) bool { return r.received-r.sent >= least }
	return isReading(e.Command) && (s.node.load.Alone || slices.ContainsFunc(s.window, waited)) && !isOneOf(e.Command, s.node.load.Commands...)
}

// commandFinding says who ran a command, and on which key.
func (n *node) commandFinding(e inspect.LogEntry) *finding {
	f := &finding{
		kind: kindOfCommand(e.Command), what: e.Command, command: e.Command, key: e.KeyPattern(), manyArgs: e.ManyArgs,
		client: n.senderOf(e.Command, e.Key), clientAddr: e.ClientAddr,
	}
	if f.kind == results.CauseFork && n.traits.OwnSettings {
		f.kind = results.CauseCommand
	}
	if n.keyNames {
		f.key = e.Key
	}
	if e.ClientName != "" {
		f.clientAddr += " (" + e.ClientName + ")"
	}
	ran := e.Command
	if isScript(e.Command) {
		ran = "a script (" + strings.TrimSpace(e.Command+" "+e.Script) + ")"
	}
	switch {
	case f.key == "":
	case e.Command == "KEYS":
		ran += " " + f.key
	default:
		ran += " on " + f.key
	}
	f.how = clientText(f.client) + " ran " + ran
	// The port decides, since the node may know its primary by a host name.
	if port := n.first.Info["master_port"]; port != "" && strings.HasSuffix(e.ClientAddr, ":"+port) {
		f.how = "it replicated its primary's " + strings.TrimPrefix(ran, "a ")
	}
	return f
}

// busyInCommand describes many calls of a command, none of which was long by itself.
func (n *node) busyInCommand(u use) *finding {
	sender := n.senderOf(u.name, "")
	return &finding{
		kind: results.CauseSaturation, command: u.name, client: sender, evidence: useText(u), quick: u.mean() < priceRange*requestPrice,
		how: fmt.Sprintf("its main thread was busy with %s's %s, at %s a call", clientText(sender), u.name, duration(u.took/time.Duration(max(1, u.calls)))),
	}
}

// busyWith says what kept a node busy in a window, or in a stall of a length within it: a command
// with a large part of that time, or else the work outside commands with the highest price.
func (n *node) busyWith(w window, stalled time.Duration) *finding {
	whole := w.sum()
	t := whole
	if excess := n.usual.excess(whole); stalled > 0 && isLarge(excess.time(busyTime), stalled) {
		t = excess // a burst is due to what has changed
	}
	if n.total.grown[commandTime] == 0 {
		return &finding{kind: results.CauseSaturation, what: "busy", how: "its main thread was busy", evidence: "INFO has no times of commands", inferred: true}
	}
	var costliest, commonest use
	for _, u := range whole.commands {
		if u.unlogged() > costliest.unlogged() {
			costliest = u
		}
		if u.calls > commonest.calls {
			commonest = u
		}
	}
	outside := max(0, t.time(outsideTime)-t.time(expiryTime))
	if took := min(costliest.unlogged(), t.time(commandTime)); !n.splits() || isLarge(took, t.time(commandTime)+outside) {
		f := n.busyInCommand(costliest)
		f.inferred = true
		return f
	}
	perSec := func(c counter) string {
		return human.Count(int64(float64(whole.grown[c]) / whole.time(elapsed).Seconds()))
	}
	sender := n.senderOf(commonest.name, "")
	ofRequests := t.time(quickTime) + requestPrice*t.time(requests)
	f := finding{kind: results.CauseSaturation, what: "outside commands", how: "it was busy outside commands, with work that it does not count"}
	if stalled > 0 && n.freedFor(whole, stalled) { // an evicted big key looks like a closed big client
		f.how = "it was busy outside commands, and its memory fell by " + human.Bytes(whole.grown[freedBytes])
		if whole.grown[evictedKeys] > 0 {
			f.remedy = "set latency-monitor-threshold, which tells an evicted big key from other work such as closing a client; " +
				"for the former, set lazyfree-lazy-eviction yes"
		}
	}
	highest := scale(outside, largeShare) / priceRange
	for _, work := range []struct {
		price time.Duration
		finding
	}{
		{time.Duration(min(1, t.monitors)) * (ofRequests + quotingPrice*t.time(bytesIn) + bytePrice*t.time(bytesOut)),
			finding{kind: results.CauseMonitor, what: "MONITOR", how: "it copied every command to " + human.Counted(t.monitors, "MONITOR client")}},
		{connectionPrice * (t.time(newClients) - several),
			finding{kind: results.CauseConnections, how: "it accepted " + perSec(newClients) + " new connections a second"}},
		{keyPrice * t.time(evictedKeys),
			finding{kind: results.CauseEviction, how: "it evicted " + human.Counted(whole.grown[evictedKeys], "key")}},
		{bytePrice * (t.time(bytesIn) + t.time(bytesOut)), n.transferred(w, whole)},
		{requestPrice * t.time(requests),
			finding{kind: results.CauseSaturation, client: sender, how: "it read and answered " + perSec(requests) + " commands a second"}},
	} {
		if work.price > highest {
			highest = work.price
			f = work.finding
		}
	}
	f.inferred = f.kind != results.CauseEviction
	f.evidence = fmt.Sprintf("INFO: %s of CPU time outside commands, and %s in them", duration(whole.time(outsideTime)), duration(whole.time(commandTime)))
	return &f
}

// transferred describes the traffic of a window, with a large command if the node logs such.
func (n *node) transferred(w window, t *tally) finding {
	how := fmt.Sprintf("it read %s and wrote %s in %s", human.Bytes(t.grown[bytesIn]), human.Bytes(t.grown[bytesOut]), duration(t.time(elapsed)))
	var f finding
	if i := slices.IndexFunc(w.inner(), func(r reading) bool { return len(r.large) > 0 }); i >= 0 {
		e := w.inner()[i].large[0]
		f = *n.commandFinding(e)
		how += fmt.Sprintf(", as %s with %s", f.how, human.Bytes(e.Amount))
	}
	f.kind = results.CauseTransfer
	f.how = how
	return f
}

func useText(u use) string {
	return fmt.Sprintf("INFO commandstats: %s of %s took %s", human.Counted(u.calls, "call"), u.name, duration(u.took))
}

func clientText(client string) string {
	return map[string]string{results.OwnClient: "this run", results.OtherClient: "another client", "": "a client"}[client]
}

func duration(d time.Duration) string { return human.Micros(micros(d)) }

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
