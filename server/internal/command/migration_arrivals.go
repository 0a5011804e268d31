package command

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
)

// arrivals tracks, on a replica, the whole-slot migrations that are under way
// to its primary. The primary replicates the keys of such a slot before it owns
// the slot. Until the migration ends, the replica hides these keys from
// clients. A replica that becomes a primary deletes them, as in Redis 8.4 and
// Valkey 9.
type arrivals struct {
	mu     sync.Mutex
	byName map[string]Arrival
	hidden atomic.Pointer[[]bool] // whether the keys of a slot are hidden, by slot; nil: none are
}

// Arrival is a migration of slots to this node's primary.
type Arrival struct {
	Name   string // "" for a migration in the format of Redis, which runs only one at a time
	Ranges []slot.Range
	// Open means that the migration is still running. Clients do not see the
	// keys until it ends.
	Open bool
	// Failed is the command that this node sends to its own replicas if the
	// migration fails. It is nil if the migration has ended.
	Failed []string

	noted bool // a slotbench primary has reported the migration (importnotes.go); its keys are not hidden
}

// Arrive adds migrations, and replaces those with the same names. If `all` is
// true, it also removes all others.
func (d *Dispatcher) Arrive(all bool, arrivals ...Arrival) {
	a := &d.arrivals
	a.mu.Lock()
	defer a.mu.Unlock()
	if all || a.byName == nil {
		a.byName = make(map[string]Arrival)
	}
	for _, next := range arrivals {
		a.byName[next.Name] = next
	}
	a.hide(d.Store.Count())
}

// arrived removes the migration with the given name.
func (d *Dispatcher) arrived(name string) {
	a := &d.arrivals
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.byName, name)
	a.hide(d.Store.Count())
}

// hide recomputes a.hidden. The caller must hold a.mu.
func (a *arrivals) hide(count slot.Count) {
	var hidden []bool
	for _, arrival := range a.byName {
		if !arrival.Open {
			continue
		}
		if hidden == nil {
			hidden = make([]bool, count)
		}
		for s := range slot.In(arrival.Ranges) {
			hidden[s] = true
		}
	}
	if hidden == nil {
		a.hidden.Store(nil)
		return
	}
	a.hidden.Store(&hidden)
}

// hides reports whether the keys of a slot are hidden from clients.
func (a *arrivals) hides(s slot.Slot) bool {
	hidden := a.hidden.Load()
	return hidden != nil && (*hidden)[s]
}

// hiddenKeys returns the number of keys that are hidden from clients.
func (c *Context) hiddenKeys() (n int64) {
	if hidden := c.arrivals.hidden.Load(); hidden != nil {
		for s, isHidden := range *hidden {
			if isHidden {
				n += c.Store.Account(slot.Slot(s)).Keys
			}
		}
	}
	return n
}

// EndArrivals ends all migrations to the old primary after this node has become
// the primary. It calls `empty` with the slots of each migration, to delete the
// keys of those slots that other nodes own. EndArrivals also tells this node's
// own replicas that the migrations have failed.
func (d *Dispatcher) EndArrivals(empty func([]slot.Slot)) {
	a := &d.arrivals
	a.mu.Lock()
	ended := a.byName
	a.byName = nil
	a.mu.Unlock()
	for _, arrival := range ended {
		empty(slices.Collect(slot.In(arrival.Ranges)))
		if len(arrival.Failed) > 0 && d.journalRead.Load() {
			d.Journal.Append(resp.AppendCommand(nil, arrival.Failed...))
		}
	}
	a.mu.Lock()
	a.hide(d.Store.Count())
	a.mu.Unlock()
}

// relayedCommands returns commands that only an Applier runs, since they come
// from a primary or an append-only file. They report that whole slots have
// moved, together with their keys. Clients cannot send them, and COMMAND does
// not show them.
func relayedCommands() []Command {
	row := func(name string, arity int, run func(*Context)) Command {
		return Command{Name: name, Arity: arity, Flags: Admin | NoScript | OffLoop | AllSlots, Run: run, Doc: Doc{Group: "cluster"}}
	}
	return []Command{
		row("trimslots", -5, func(c *Context) { c.emptyRanges(3) }), // Redis 8.4: TRIMSLOTS RANGES count first last ...
		row("sflush", -3, func(c *Context) { c.emptyRanges(1) }),    // Redis 8: SFLUSH first last ... [SYNC|ASYNC]
		row("cluster|flushslot", -3, flushSlot),                     // Valkey 9: CLUSTER FLUSHSLOT slot [SYNC|ASYNC]
		row("cluster|syncslots", -3, followSyncSlots),
		row("cluster|setslot", -4, (*Context).OK), // Valkey 8; ignored, since the nodes also exchange this in messages
		row("cluster|failover", -3, followFailover),
	}
}

// find looks up the command in args. It finds the commands of relayedCommands
// only if c belongs to an Applier.
func (c *Context) find(args [][]byte) (cmd, container *Command) {
	cmd, container = c.Dispatcher.find(args)
	if !c.trusted || cmd != nil && cmd.Group != "cluster" {
		return cmd, container
	}
	name := lowerName(args[0])
	if name == "cluster" && len(args) > 1 {
		name += "|" + lowerName(args[1])
	}
	if relayed := c.relayed[name]; relayed != nil {
		return relayed, nil
	}
	return cmd, container
}

// emptyRanges deletes all keys in the slot ranges that are listed from
// c.Args[first] on.
func (c *Context) emptyRanges(first int) {
	for at := first; at+1 < len(c.Args); at += 2 {
		from, ok := c.slotArg(at, c.Store.Count())
		if !ok {
			return
		}
		to, ok := c.slotArg(at+1, c.Store.Count())
		if !ok {
			return
		}
		for s := range slot.In([]slot.Range{{First: from, Last: to}}) {
			c.emptySlot(s)
		}
	}
	c.OK()
}

func flushSlot(c *Context) {
	if s, ok := c.slotArg(2, c.Store.Count()); ok {
		c.emptySlot(s)
		c.OK()
	}
}

func (c *Context) emptySlot(s slot.Slot) {
	if c.Store.Account(s).Keys == 0 {
		return
	}
	t := c.Store.Lock(s, c.NowMillis)
	if c.alert.Load()&alertPreserved != 0 {
		c.preserve([]lockedSlot{{s, t}})
	}
	t.Clear()
	c.Store.Unlock(s)
}

// failedOver is the error of a migration that has failed because a replica has
// replaced the target.
const failedOver = "A failover occurred during slot import"

// followSyncSlots handles CLUSTER SYNCSLOTS from the primary. The primary
// reports that it is importing slots, or that an import has ended.
// followSyncSlots ignores the other reports.
func followSyncSlots(c *Context) {
	c.OK()
	words := make(map[string]string) // the word after each keyword
	for at := 3; at+1 < len(c.Args); at += 2 {
		word := strings.ToLower(string(c.Args[at]))
		if word == "slotsrange" {
			break // ranges follow, up to the end
		}
		words[word] = string(c.Args[at+1])
	}
	switch verb := c.Args[2]; {
	case handler.IsWord(verb, "establish"): // Valkey sends SOURCE id NAME name SLOTSRANGE first last ...
		name := words["name"]
		ranges := c.rangesAfter("slotsrange")
		if name != "" && len(ranges) > 0 {
			c.Arrive(false, ValkeyArrival(name, ranges))
		}
	case handler.IsWord(verb, "finish"): // Valkey sends STATE state NAME name MESSAGE message
		c.arrived(words["name"])
	case handler.IsWord(verb, "conf"): // Redis sends ASM-TASK task
		if task, found := words["asm-task"]; found {
			c.Arrive(false, RedisArrival(task, c.Store.Count()))
		}
	}
}

// rangesAfter returns the slot ranges that follow the given word in the
// arguments.
func (c *Context) rangesAfter(word string) (ranges []slot.Range) {
	at := 3
	for at < len(c.Args) && !handler.IsWord(c.Args[at], word) {
		at++
	}
	for at++; at+1 < len(c.Args); at += 2 {
		first, numeric := handler.ParseInt(c.Args[at])
		last, numeric2 := handler.ParseInt(c.Args[at+1])
		if !numeric || !numeric2 {
			break
		}
		if first >= 0 && first <= last && last < int64(c.Store.Count()) {
			ranges = append(ranges, slot.Range{First: slot.Slot(first), Last: slot.Slot(last)})
		}
	}
	return ranges
}

// ValkeyArrival returns an Arrival for a migration in the format of Valkey.
func ValkeyArrival(name string, ranges []slot.Range) Arrival {
	return Arrival{Name: name, Ranges: ranges, Open: true,
		Failed: []string{"CLUSTER", "SYNCSLOTS", "FINISH", "STATE", "FAILED", "NAME", name, "MESSAGE", failedOver}}
}

// RedisArrival returns an Arrival for a migration in the format of Redis:
// "id:source:target:import:state:0-5 7-9". If the text has a different format,
// the Arrival has no slots.
func RedisArrival(task string, count slot.Count) (a Arrival) {
	parts := strings.Split(task, ":")
	if len(parts) < 6 || parts[3] != "import" && parts[3] != "migrate" {
		return a
	}
	a.Ranges, _ = slot.ParseRanges(parts[5], count)
	over := parts[4] == "completed" || parts[4] == "failed" || parts[4] == "canceled"
	a.Open = parts[3] == "import" && !over
	if a.Open {
		parts[4] = "failed"
		a.Failed = []string{"CLUSTER", "SYNCSLOTS", "CONF", "ASM-TASK", strings.Join(parts, ":")}
	}
	return a
}

// followFailover handles CLUSTER FAILOVER FORCE REPLICAID id. A primary that
// shuts down sends this to its replicas. The replica with that id must take
// over.
func followFailover(c *Context) {
	c.OK()
	g := c.gossip()
	if g == nil || len(c.Args) != 5 || !handler.IsWord(c.Args[3], "replicaid") || string(c.Args[4]) != c.Cluster.Map().Self().ID {
		return
	}
	// Failover may wait until this stream has ended, so it needs another
	// goroutine.
	c.Go(func() { _ = g.Failover(true, false) })
}
