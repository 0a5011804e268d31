package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/discreet"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
)

// reading is what is kept of an inspect.Activity.
type reading struct {
	sent, received time.Duration
	serverTime     time.Time
	rewriting      bool // its append-only file
	usage          usage
	contents       Contents

	// Since the previous reading.
	tally
	pieces []*piece
	large  []inspect.LogEntry // requests and replies
	period *finding           // what slowed the node down, or nil
	spent  []use              // the time of commands and of the disk that explains stalls, by command or kind
}

// piece is work that the node did at a stretch and timed itself: a slow command, or a fork.
type piece struct {
	inspect.LogEntry // zero for a fork
	took             time.Duration
	used             bool // it explains a stall
	unlogged         bool // it is from a script's histogram, and has no id, second, key or client
}

func (p *piece) evidence() string {
	if p.unlogged {
		return "SCRIPT LATENCY: a call took about " + duration(p.took)
	}
	return fmt.Sprintf("SLOWLOG entry %d: %s took %s", p.ID, p.Command, duration(p.took))
}

// maxEntries is the most that is kept of each of a node's logs.
const maxEntries = 20_000

// nodeLog holds the readings of one node.
type nodeLog struct {
	addr     string
	unseen   string // why it is not read at all
	joined   bool   // it became known after the Watch had started
	failure  error  // of the first reading that failed
	refused  map[inspect.Source]error
	settings serverinfo.Info

	first, latest inspect.Activity
	totals        map[counter]int64 // the latest value of each counter that the node reports
	traits        product.Product
	aof           bool  // the append-only file has been on
	paused        bool  // at the latest reading
	blockedBefore int64 // clients, before that pause
	mostClients   int64 // that were connected at a reading; 0: unknown

	readings []reading
	spikes   []inspect.LatencyEvent // that arose after the first reading
	slowLog  []inspect.LogEntry     // the same
	scripts  []use                  // the same, by the beginning of their SHA-1
	nextID   map[int64]int64        // of the slow log, by thread
	missed   int64                  // entries that slowLog lacks
	kept     int                    // pieces and large entries
}

func (l *nodeLog) has(c counter) bool {
	_, has := l.totals[c]
	return has
}

// splits reports whether the node's CPU time is that of the one thread which runs commands.
func (l *nodeLog) splits() bool { return l.traits.MainThread && l.has(threadCPU) }

func (l *nodeLog) cpuCounter() counter {
	if l.splits() {
		return threadCPU
	}
	return processCPU
}

func (l *nodeLog) noteRefusals(reader *inspect.ActivityReader) {
	l.refused = map[inspect.Source]error{}
	for _, s := range slices.Concat([]inspect.Source{inspect.SourceInfo, inspect.SourceTime, inspect.SourceLatency, inspect.SourceScripts}, inspect.Logs) {
		if err := reader.Refused(s); err != nil {
			l.refused[s] = err
		}
	}
}

// add appends a reading. zero is the beginning of the clock of all spans.
func (l *nodeLog) add(zero time.Time, a inspect.Activity) {
	isFirst := len(l.readings) == 0
	if isFirst {
		l.first = a
		l.latest = a
		l.totals = map[counter]int64{}
		l.nextID = map[int64]int64{}
		l.traits = a.Info.Traits()
	}
	r := reading{sent: a.Sent.Sub(zero), received: a.Received.Sub(zero), serverTime: a.ServerTime, tally: l.count(a)}
	r.usage = usageIn(a.Info)
	r.contents = ContentsOf(a.Info.Stats(0))
	l.mostClients = max(l.mostClients, a.Info.Int("connected_clients"))
	l.followPause(&r.tally, a.Info, isFirst)
	r.rewriting = r.grown[rewrites] > 0 || a.Info["aof_rewrite_in_progress"] == "1"
	if !l.paused && awaitsReplicas(a.Info, l.latest.Info) {
		r.grown[replicaWait] = r.grown[elapsed]
	}
	entries := r.matchEntries(a.Entries[inspect.SourceSlowLog])
	l.followIDs(entries, isFirst)
	if l.traits.KeysByThread {
		entries = slices.DeleteFunc(entries, func(e inspect.LogEntry) bool { return isOwnWait(e) || isMigrationStream(e.Command) })
		a.Scripts = slices.DeleteFunc(a.Scripts, func(c inspect.ScriptCalls) bool { return renewsLock(c.Script) })
	}
	l.keep(entries, isFirst)
	var forkTook time.Duration
	if r.grown[forks] > 0 {
		forkTook = time.Duration(a.Info.Int("latest_fork_usec")) * time.Microsecond
	}
	if l.kept < maxEntries {
		r.pieces = piecesOf(entries, forkTook)
		r.addScripts(a.Scripts, l.latest.Scripts)
		r.large = slices.Concat(a.Entries[inspect.SourceLargeRequests], a.Entries[inspect.SourceLargeReplies])
		r.large = r.large[:min(len(r.large), several)]
		l.kept += len(r.pieces) + len(r.large)
	}
	for _, c := range a.Scripts {
		l.scripts = addUses(l.scripts, use{name: c.Script, calls: c.Calls, took: c.Took})
	}
	busy := r.time(l.cpuCounter())
	if r.grown[threadedIO] > 0 {
		r.grown[ioCPU] = int64(max(0, r.time(processCPU)-busy))
	}
	if l.has(activeTime) && a.Info.Int("io_threaded_writes_processed") > 0 { // it spins while it waits for I/O threads
		busy = min(busy, r.time(activeTime))
	}
	if l.traits.KeysByThread {
		r.sumThreads(busy)
	} else {
		r.split(busy, forkTook)
	}
	for _, e := range a.Events {
		if !slices.Contains(l.latest.Events, e) && len(l.spikes) < maxEntries {
			l.spikes = append(l.spikes, e)
		}
	}
	l.aof = l.aof || a.Info["aof_enabled"] == "1"
	l.latest = a
	l.readings = append(l.readings, r)
}

// count returns the growth of the counters since the latest reading. Across a restart or a
// reset it is unknown, except that the CPU time survives a reset.
func (l *nodeLog) count(a inspect.Activity) (t tally) {
	now, before := a.Info, l.latest.Info
	previous := maps.Clone(l.totals)
	for c := range numCounters {
		if total, has := c.in(now); has {
			l.totals[c] = total
		}
	}
	fell := func(c counter) bool { return l.totals[c] < previous[c] }
	switch {
	case now["run_id"] != before["run_id"] || (fell(processCPU) && (l.traits.MainThread || fell(bytesIn))):
		t.grown[restarts] = 1
	case fell(bytesIn):
		t.grown[resets] = 1
		t.grown[resetTime] = int64(a.Received.Sub(l.latest.Received))
		t.grown[resetCPU] = max(0, l.totals[l.cpuCounter()]-previous[l.cpuCounter()])
	default:
		for c, total := range previous {
			t.grown[c] = max(0, l.totals[c]-total)
		}
		t.commands, t.errors = usesSince(now, before)
		t.countMigrationCalls(now)
		if used := now.Int("used_memory"); used >= 0 && l.traits.Name != product.Reference { // that frees memory in the background
			t.grown[freedBytes] = max(0, before.Int("used_memory")-used)
		}
		t.grown[elapsed] = int64(a.Received.Sub(l.latest.Received))
		if byServer := a.ServerTime.Sub(l.latest.ServerTime); byServer > 0 && byServer <= a.Received.Sub(l.latest.Sent) {
			t.grown[elapsed] = int64(byServer)
		}
	}
	if now["role"] != before["role"] && now["role"] != "" {
		t.grown[roleChanges] = 1
	}
	t.blocked = max(0, now.Int("blocked_clients"))
	t.monitors = int64(a.Monitors)
	return t
}

func usesSince(now, before serverinfo.Info) (commands, errors []use) {
	for field, line := range now {
		if line == before[field] {
			continue
		}
		growth := func(name string) int64 {
			return max(0, now.Subfields(field).Int(name)-max(0, before.Subfields(field).Int(name)))
		}
		if name, is := strings.CutPrefix(field, "cmdstat_"); is && growth("calls") > 0 {
			name = strings.Clone(strings.ToUpper(strings.ReplaceAll(name, "|", " ")))
			commands = append(commands, use{name: name, calls: growth("calls"), took: time.Duration(growth("usec")) * time.Microsecond})
		}
		if code, is := strings.CutPrefix(field, "errorstat_"); is {
			if discreet.ErrorKind(code) == discreet.OtherKind { // a script's error may begin with a value
				code = "other"
			}
			errors = append(errors, use{name: strings.Clone(code), calls: growth("count")})
		}
	}
	return addUses(nil, commands...), addUses(nil, errors...)
}

// followPause counts the pauses of clients. Valkey reports them. Elsewhere a pause begins with
// its command, and lasts while more clients are blocked than before it.
func (l *nodeLog) followPause(t *tally, info serverinfo.Info, isFirst bool) {
	t.grown[pauses] = useOf(t.commands, "CLIENT PAUSE").calls + useOf(t.commands, "FAILOVER").calls
	was := l.paused
	switch actions := info["paused_actions"]; {
	case actions != "":
		l.paused = actions != "none"
	case isFirst:
		ever, _ := usesSince(info, nil)
		mayBlock := info.Int("total_blocking_keys") > 0 || slices.ContainsFunc(ever, func(u use) bool { return Blocks(u.name) })
		l.paused = t.blocked > 0 && !mayBlock && useOf(ever, "CLIENT PAUSE").calls+useOf(ever, "FAILOVER").calls > 0
	default:
		l.paused = (was || t.grown[pauses] > 0 || window(l.readings).last().grown[pauses] > 0) && t.blocked > l.blockedBefore
	}
	if !l.paused {
		l.blockedBefore = t.blocked
	} else {
		t.grown[pausedTime] = t.grown[elapsed]
	}
}

// awaitsReplicas reports whether clients were blocked at two readings, but not on keys, and no WAIT
// was counted in between.
func awaitsReplicas(now, before serverinfo.Info) bool {
	if min(now.Int("blocked_clients"), before.Int("blocked_clients")) <= 0 || now["cmdstat_wait"] != before["cmdstat_wait"] {
		return false
	}
	if keys := max(now.Int("total_blocking_keys"), before.Int("total_blocking_keys")); keys >= 0 {
		return keys == 0
	}
	ever, _ := usesSince(now, nil)
	return !slices.ContainsFunc(ever, func(u use) bool { return u.name != "WAIT" && Blocks(u.name) })
}

// matchEntries notes new entries of the slow log under their commands, and returns them. A
// renamed command gets its real name, if only one in the statistics has taken long enough.
func (t *tally) matchEntries(entries []inspect.LogEntry) []inspect.LogEntry {
	for i := range entries {
		e := &entries[i]
		if e.Command == inspect.Renamed {
			if fitting := slices.DeleteFunc(slices.Clone(t.commands), func(u use) bool { return u.took < tookOf(*e) }); len(fitting) == 1 {
				e.Command = fitting[0].name
			}
		}
		// The statistics have DEBUG for DEBUG SLEEP.
		u := lists.Find(t.commands, func(u *use) bool { return strings.HasPrefix(e.Command+" ", u.name+" ") })
		if u != nil && tookOf(*e) >= standOut {
			u.logged += tookOf(*e)
		}
	}
	return entries
}

func tookOf(e inspect.LogEntry) time.Duration { return time.Duration(e.Amount) * time.Microsecond }

// followIDs counts the ids of the slow log that were never read, since it may be reset or overflow
// at any time. Where keys belong to threads, an id is a thread's own count × threads + thread.
func (l *nodeLog) followIDs(entries []inspect.LogEntry, areOld bool) {
	threads := int64(l.first.Info.Threads())
	if l.traits.MainThread {
		threads = 1
	}
	if threads == 0 {
		return
	}
	for _, e := range entries {
		if next, known := l.nextID[e.ID%threads]; known && !areOld {
			l.missed += max(0, e.ID-next) / threads
		}
		l.nextID[e.ID%threads] = e.ID + threads
	}
}

// keep stores entries of the slow log.
func (l *nodeLog) keep(entries []inspect.LogEntry, areOld bool) {
	if areOld {
		l.first.Entries = map[inspect.Source][]inspect.LogEntry{inspect.SourceSlowLog: entries}
		return
	}
	room := min(len(entries), maxEntries-len(l.slowLog))
	l.slowLog = append(l.slowLog, entries[:room]...)
	l.missed += int64(len(entries) - room)
}

// piecesOf returns the pieces of a reading. It leaves out what is part of another piece: the
// commands that a script has called, and the command that has forked.
func piecesOf(entries []inspect.LogEntry, forkTook time.Duration) (pieces []*piece) {
	if forkTook > 0 {
		pieces = append(pieces, &piece{took: forkTook})
	}
	var script inspect.LogEntry
	for _, e := range slices.Backward(entries) {
		switch ofScript := e.ClientAddr == script.ClientAddr || e.ClientAddr == "" || e.ClientAddr == "?:0"; {
		case isScript(e.Command):
			script = e
		case ofScript && e.Amount <= script.Amount:
			script.Amount -= e.Amount
			continue
		default:
			script = inspect.LogEntry{}
		}
		if tookOf(e) >= standOut && !(forksChild(e.Command) && isMost(forkTook, tookOf(e))) {
			pieces = append(pieces, &piece{LogEntry: e, took: tookOf(e)})
		}
	}
	return pieces
}

// thin merges every second reading into the next one.
func (l *nodeLog) thin() {
	kept := l.readings[:1]
	for i := 2; i < len(l.readings); i += 2 {
		dropped, r := l.readings[i-1], l.readings[i]
		r.add(&dropped.tally)
		if r.grown[restarts] == 0 {
			r.usage.usedBytes = max(r.usage.usedBytes, dropped.usage.usedBytes)
		}
		r.pieces = append(dropped.pieces, r.pieces...)
		r.large = append(dropped.large, r.large...)
		kept = append(kept, r)
	}
	if n := len(l.readings); n%2 == 0 {
		kept = append(kept, l.readings[n-1])
	}
	l.readings = kept
}
