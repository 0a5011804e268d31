package command

import (
	"fmt"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Cluster holds the methods of the control plane that the CLUSTER commands
// call. If a method fails, the client receives "ERR " followed by the error's
// text.
type Cluster interface {
	Router
	// Map returns the topology as this node sees it.
	Map() *topology.Map
	// AddSlots assigns unowned slots to this node. If it fails, it changes no
	// slot.
	AddSlots(slots []slot.Slot) error
	// DeleteSlots leaves the given slots without an owner. If it fails, it
	// changes no slot.
	DeleteSlots(slots []slot.Slot) error
	// Migrating marks a slot of this node as migrating to another node.
	Migrating(s slot.Slot, to string) error
	// Importing marks a slot of another node as importing to this node.
	Importing(s slot.Slot, from string) error
	// Stable removes the marks that Migrating and Importing have set.
	Stable(s slot.Slot) error
	// Assign makes a node the owner of a slot. It returns an error if this node
	// owns the slot and still has keys in it.
	Assign(s slot.Slot, id string) error
}

// Configurable is a Cluster whose topology is configured from outside, as in
// Dragonfly.
type Configurable interface {
	// Configure replaces the whole topology. config is JSON in Dragonfly's
	// format.
	Configure(config []byte) error
}

// clusterCommands returns the command CLUSTER with its subcommands.
func clusterCommands() []Command {
	const query = Stale
	const change = Admin | Stale | NoAsyncLoading | Alone | OffLoop
	return []Command{{Name: "cluster", Arity: -2, Absent: absentCluster, Subcommands: inCluster(slices.Concat([]Command{
		{Name: "addslots", Arity: -3, Flags: change, Run: changeSlots(Cluster.AddSlots, (*Context).slotArgs)},
		{Name: "addslotsrange", Arity: -4, Flags: change, Run: changeSlots(Cluster.AddSlots, (*Context).slotRangeArgs)},
		{Name: "count-failure-reports", Arity: 3, Flags: Admin | Stale, Run: failureReports},
		{Name: "countkeysinslot", Arity: 3, Flags: query | AllSlots, Run: countKeysInSlot},
		{Name: "delslots", Arity: -3, Flags: change, Run: changeSlots(Cluster.DeleteSlots, (*Context).slotArgs)},
		{Name: "delslotsrange", Arity: -4, Flags: change, Run: changeSlots(Cluster.DeleteSlots, (*Context).slotRangeArgs)},
		{Name: "getkeysinslot", Arity: 4, Flags: query | OffLoop | AllSlots, Brief: true, Light: listsFewKeys, Run: getKeysInSlot},
		{Name: "info", Arity: 2, Flags: query, Run: clusterInfo},
		{Name: "keyslot", Arity: 3, Flags: query, Run: keySlot},
		{Name: "links", Arity: 2, Flags: query, Run: clusterLinks},
		{Name: "myid", Arity: 2, Flags: query, Run: clusterMyID},
		{Name: "nodes", Arity: 2, Flags: query, Run: clusterNodes},
		{Name: "replicas", Arity: 3, Flags: Admin | Stale, Run: clusterReplicas},
		{Name: "setslot", Arity: -4, Flags: change, Brief: true, Grouped: true, Run: setSlot},
		{Name: "shards", Arity: 2, Flags: query, Run: clusterShards},
		{Name: "slot-stats", Arity: -4, Flags: query | OffLoop, Run: slotStats},
		{Name: "slaves", Arity: 3, Flags: Admin | Stale, Run: clusterReplicas},
		{Name: "slots", Arity: 2, Flags: query, Run: clusterSlots},
	}, gossipCommands(), slotMigrationCommands()))}}
}

// inCluster wraps the handlers of rows so that they reply with an error on a
// standalone server.
func inCluster(rows []Command) []Command {
	for i := range rows {
		run := rows[i].Run
		rows[i].Run = func(c *Context) {
			if c.Cluster == nil {
				c.Error(errNoCluster)
				return
			}
			run(c)
		}
	}
	return rows
}

// changeSlots returns the handler of a command such as CLUSTER ADDSLOTS. The
// handler gets the slots from args, and passes them to change.
func changeSlots(change func(Cluster, []slot.Slot) error, args func(*Context) ([]slot.Slot, bool)) func(*Context) {
	return func(c *Context) {
		slots, ok := args(c)
		if !ok {
			return
		}
		if n := c.Store.Count(); n != slot.DefaultCount {
			ranges, ok := c.fromProtocol(slot.Ranges(slots))
			if !ok {
				return
			}
			slots = slices.Collect(slot.In(ranges))
		}
		c.okOrError(change(c.Cluster, slots))
	}
}

// fromProtocol converts protocol slots to this cluster's slots. Clients
// always use the protocol's 16384 slots, but the cluster may have a different
// slot count. If ok is false, fromProtocol has replied with an error.
func (c *Context) fromProtocol(named []slot.Range) (ranges []slot.Range, ok bool) {
	ranges, err := c.Store.Count().FromProtocol(named)
	if err != nil {
		c.Error("ERR " + err.Error())
	}
	return ranges, err == nil
}

// These reasons appear in the error replies to unsupported subcommands.
const (
	whyDflyCluster = "nodes learn of each other by DFLYCLUSTER CONFIG"
	whyEpoch       = "epochs rise by DFLYCLUSTER CONFIG and CLUSTER SETSLOT"
	whyFailover    = "no node takes over by itself: push a configuration with another primary"
)

var absentCluster = map[string]string{
	"meet": whyDflyCluster, "forget": whyDflyCluster, "reset": whyDflyCluster, "saveconfig": whyDflyCluster, "flushslots": whyDflyCluster,
	"bumpepoch": whyEpoch, "set-config-epoch": whyEpoch,
	"replicate": whyDflyCluster, "failover": whyFailover,
}

// okOrError replies with OK if err is nil, and otherwise with the error.
func (c *Context) okOrError(err error) {
	if err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	c.OK()
}

const errSlot = "ERR Invalid or out of range slot"

// slotArg parses an argument that must be a slot number below count. If ok is
// false, slotArg has replied with an error.
func (c *Context) slotArg(at int, count slot.Count) (s slot.Slot, ok bool) {
	n, ok := c.ValidInt(at, 0, int64(count)-1, errSlot)
	return slot.Slot(n), ok
}

func (c *Context) slotArgs() (slots []slot.Slot, ok bool) {
	for at := 2; at < len(c.Args); at++ {
		s, ok := c.slotArg(at, slot.DefaultCount)
		if !ok {
			return nil, false
		}
		slots = append(slots, s)
	}
	return slots, true
}

// slotRangeArgs returns the slots of all ranges in the arguments. If ok is
// false, slotRangeArgs has replied with an error.
func (c *Context) slotRangeArgs() (slots []slot.Slot, ok bool) { return c.slotRangesFrom(2) }

// slotRangesFrom returns the slots of all ranges in the arguments, beginning at
// position `at`. It stops early once it has collected more slots than the
// protocol has. The result then contains a duplicate, so the command will fail.
func (c *Context) slotRangesFrom(at int) (slots []slot.Slot, ok bool) {
	if (len(c.Args)-at)%2 != 0 {
		c.wrongCount(c.Command)
		return nil, false
	}
	for ; at < len(c.Args) && len(slots) <= int(slot.DefaultCount); at += 2 {
		r, ok := c.slotRangeArg(at, slot.DefaultCount, "ERR start slot number %d is greater than end slot number %d")
		if !ok {
			return nil, false
		}
		slots = slices.AppendSeq(slots, slot.In([]slot.Range{r}))
	}
	return slots, true
}

// slotRangeArg parses two arguments: the first and the last slot of a range. If
// the first slot is greater than the last, slotRangeArg replies with an error,
// using descending as the format string.
func (c *Context) slotRangeArg(at int, count slot.Count, descending string) (r slot.Range, ok bool) {
	if r.First, ok = c.slotArg(at, count); !ok {
		return r, false
	}
	if r.Last, ok = c.slotArg(at+1, count); !ok {
		return r, false
	}
	if r.First > r.Last {
		c.Errorf(descending, r.First, r.Last)
		return r, false
	}
	return r, true
}

// committing is a Cluster whose changes of single slots are neither stored nor
// announced before Commit. Programs may implement Cluster, so it cannot gain the method.
type committing interface{ Commit() }

func setSlot(c *Context) {
	if plane, ok := c.Cluster.(committing); ok && !c.Followed {
		defer plane.Commit()
	}
	named, ok := c.slotArg(2, slot.DefaultCount)
	if !ok {
		return
	}
	var change func(s slot.Slot) error
	switch action := c.Args[3]; {
	case handler.IsWord(action, "stable") && len(c.Args) == 4:
		change = c.Cluster.Stable
	case handler.IsWord(action, "migrating") && len(c.Args) == 5:
		change = func(s slot.Slot) error { return c.Cluster.Migrating(s, string(c.Args[4])) }
	case handler.IsWord(action, "importing") && len(c.Args) == 5:
		change = func(s slot.Slot) error { return c.Cluster.Importing(s, string(c.Args[4])) }
	case handler.IsWord(action, "node") && len(c.Args) == 5:
		change = func(s slot.Slot) error { return c.Cluster.Assign(s, string(c.Args[4])) }
	default:
		c.Error("ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP")
		return
	}
	for _, s := range c.Store.Count().Sharing(named) {
		along, err := c.alreadyMoved(s, named)
		if !along && err == nil && c.beginsImport(s) {
			err = c.CheckDisk()
		}
		if !along && err == nil {
			err = change(s)
		}
		if err != nil {
			c.okOrError(err)
			return
		}
	}
	c.OK()
}

// alreadyMoved reports whether a slot has already moved, so that CLUSTER SETSLOT
// need not change it.
//
// If a cluster has fewer slots than the protocol, each of its slots contains
// several protocol slots. These move together, but programs such as redis-cli
// move them one by one. alreadyMoved returns true for all but the first. It
// returns an error if the slot now belongs to a node that is neither the source
// nor the target.
func (c *Context) alreadyMoved(s, named slot.Slot) (bool, error) {
	if c.Store.Count() >= slot.DefaultCount || handler.IsWord(c.Args[3], "stable") {
		return false, nil
	}
	m := c.Cluster.Map()
	if m.Owner(s) < 0 || m.Peer(s) != slot.NoOwner {
		return false, nil
	}
	owner, from, to := m.Nodes()[m.Owner(s)].ID, m.Self().ID, string(c.Args[4])
	if handler.IsWord(c.Args[3], "importing") {
		from, to = to, from
	}
	if owner != to && owner != from && !handler.IsWord(c.Args[3], "node") {
		return false, fmt.Errorf("slot %d has moved together with its neighbours, since this cluster has %d slots: read the topology again, and repeat the migration", named, c.Store.Count())
	}
	return owner == to, nil
}

func keySlot(c *Context) { c.Int(int64(slot.Of(c.Args[2]))) }

func countKeysInSlot(c *Context) {
	if n, ok := c.IntBetween(2, 0, int64(slot.DefaultCount)-1, "ERR Invalid slot"); ok {
		c.Int(c.keysInProtocolSlot(slot.Slot(n)))
	}
}

// keysInProtocolSlot returns the number of keys in a protocol slot.
func (c *Context) keysInProtocolSlot(named slot.Slot) int64 {
	n := c.Store.Count()
	if n >= slot.DefaultCount {
		return lists.SumOf(n.Sharing(named), c.keysIn)
	}
	return c.countKeys(n.Sharing(named)[0], func(key []byte) bool { return slot.Of(key) == named })
}

// countKeys reads every key of a slot, and counts those for which match returns
// true.
func (c *Context) countKeys(s slot.Slot, match func(key []byte) bool) (n int64) {
	defer c.Store.Unlock(s)
	eachKey(c.Store.Lock(s, c.NowMillis), func(key []byte, _ store.Entry) { n += int64(handler.BoolToInt(match(key))) })
	return n
}

// maxCountedKeys is the size, in keys, of the largest slot that keysIn scans.
const maxCountedKeys = 1000

// keysIn returns the number of keys in a slot. If the slot has few keys, keysIn
// does not count expired ones. GETKEYSINSLOT does not return expired keys
// either. If keysIn counted them, a program that migrates the slot would wait
// for keys that it never gets.
func (c *Context) keysIn(s slot.Slot) int64 {
	a := c.Store.Account(s)
	if a.Expiring == 0 || a.Keys > maxCountedKeys {
		return a.Keys
	}
	return c.countKeys(s, func([]byte) bool { return true })
}

// listsFewKeys reports whether CLUSTER GETKEYSINSLOT names a small slot, and need not wait for it.
func listsFewKeys(c *Context) bool {
	named, ok := handler.ParseInt(c.Args[2])
	if !ok || named < 0 || named >= int64(slot.DefaultCount) || c.alert.Load()&alertOccupied != 0 {
		return false
	}
	return lists.SumOf(c.Store.Count().Sharing(slot.Slot(named)), func(s slot.Slot) int64 { return c.Store.Account(s).Keys }) <= listingStep
}

func getKeysInSlot(c *Context) {
	s, count, ok := c.IntArgs(2)
	if !ok {
		return
	}
	if s < 0 || s >= int64(slot.DefaultCount) || count < 0 {
		c.Error("ERR Invalid slot or number of keys")
		return
	}
	var keys []string
	// If the cluster has fewer slots than the protocol, the reply includes the
	// keys of neighbouring protocol slots, since these move together.
	for _, s := range c.Store.Count().Sharing(slot.Slot(s)) {
		keys = append(keys, c.listSlot(s, int(min(count, math.MaxInt32))-len(keys))...)
	}
	c.bulkStrings(c.Array, keys)
}
