package command

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
)

// SlotMigrations moves whole slots to other nodes, as Valkey 9 does. It copies
// the keys while clients continue to use them. Then it makes the other node the
// owner of all the slots at once. If a method fails, the client receives "ERR "
// followed by the error's text.
type SlotMigrations interface {
	// Begin starts to move slots of this node to other nodes.
	Begin(orders []SlotOrder) error
	// Cancel stops all migrations from this node.
	Cancel() error
	// Import asks the owner of slots to move them to this node. It waits for
	// the owner's reply, and returns the name of the migration.
	Import(o SlotOrder) (name string, err error)
	// CancelImports stops the migration to this node that has the given name,
	// or all migrations to this node if name is "". It returns how many it
	// stopped.
	CancelImports(name string) (cancelled int)
	// Exporting reports whether a slot is moving from this node to another.
	// Importing reports whether it is moving to this node.
	Exporting(s slot.Slot) bool
	Importing(s slot.Slot) bool
	// All returns the running and the recent migrations, newest first.
	All() []SlotMigration
	// Accept starts to receive slots from another node, which is connected as
	// client. The Intake reads all further input of that connection.
	Accept(o SlotOrder, client *Client) Intake
}

// SlotOrder is a request to move slots from one node to another.
type SlotOrder struct {
	Name           string // name of the migration; if empty, Begin or Import chooses one
	Ranges         []slot.Range
	Source, Target string // node ids
}

// SlotMigration is one migration in the reply to CLUSTER GETSLOTMIGRATIONS.
type SlotMigration struct {
	SlotOrder
	Import  bool
	State   string
	Message string // reason, if the migration has failed
	// Unix times in seconds.
	CreatedSeconds, UpdatedSeconds, AcknowledgedSeconds int64
	// WaitingBytes is the size of the changes that still have to be sent to the
	// target.
	WaitingBytes int64
	Phases       []SlotPhase
}

// SlotPhase is an extra statistic of a migration, such as the timestamp at
// which a phase began.
type SlotPhase struct {
	Name  string
	Value int64
}

// Intake reads all input of a connection that carries data instead of commands.
type Intake interface {
	// Room returns the buffer into which the next input must be read. Its
	// length is never 0.
	Room() []byte
	// Take processes the first n bytes of the buffer that Room returned. If
	// more is false, the connection must pause reading. The Intake calls
	// Client.Resume when it can accept more input.
	Take(n int) (more bool)
	// Over reports whether the connection must be closed. Call it after each
	// Client.Resume.
	Over() bool
	// Leave must be called when the connection is closed.
	Leave()
}

// slotMigrationCommands returns the subcommands of CLUSTER that move whole
// slots.
func slotMigrationCommands() []Command {
	row := func(name string, arity int, more Flags, run func(*Context)) Command {
		return Command{Name: name, Arity: arity, Flags: Admin | Stale | NoAsyncLoading | Alone | more, Run: func(c *Context) {
			if c.SlotMigrations == nil || c.gossip() == nil {
				c.Error("ERR slots move by DFLYCLUSTER CONFIG and CLUSTER SETSLOT here: nodes do not talk to each other")
				return
			}
			run(c)
		}}
	}
	return []Command{
		row("cancelslotmigrations", -2, 0, cancelSlotMigrations),
		row("getslotmigrations", 2, 0, getSlotMigrations),
		row("migration", -4, OffLoop, clusterMigration),
		row("migrateslots", -4, OffLoop, migrateSlots),
		row("syncslots", -3, 0, syncSlots),
	}
}

func cancelSlotMigrations(c *Context) {
	if len(c.Args) > 3 || len(c.Args) == 3 && !handler.IsWord(c.Args[2], "all") {
		c.Error(handler.ErrSyntax)
		return
	}
	c.okOrError(c.SlotMigrations.Cancel())
}

func getSlotMigrations(c *Context) {
	all := c.SlotMigrations.All()
	c.Array(len(all))
	for _, m := range all {
		operation := "EXPORT"
		if m.Import {
			operation = "IMPORT"
		}
		fields := []any{"name", m.Name, "operation", operation, "slot_ranges", c.rangesText(m.Ranges), "target_node", m.Target, "source_node", m.Source,
			"create_time", m.CreatedSeconds, "last_update_time", m.UpdatedSeconds, "last_ack_time", m.AcknowledgedSeconds,
			"state", m.State, "message", m.Message, "cow_size", 0, "remaining_repl_size", m.WaitingBytes}
		for _, p := range m.Phases {
			fields = append(fields, p.Name, p.Value)
		}
		c.Fields(fields...)
	}
}

// formatRanges formats the first and the last slot of each range with format,
// and joins the results with separator.
func formatRanges(ranges []slot.Range, format, separator string) string {
	texts := lists.Map(ranges, func(r slot.Range) string { return fmt.Sprintf(format, r.First, r.Last) })
	return strings.Join(texts, separator)
}

// rangesText formats ranges with the slot numbers of the protocol: "5-5 7-9".
func (c *Context) rangesText(ranges []slot.Range) string {
	return formatRanges(c.Store.Count().Protocol(ranges), "%d-%d", " ")
}

// mayMoveSlots reports whether a migration may begin on this node. If it
// returns false, it has replied with an error.
func (c *Context) mayMoveSlots() bool {
	if _, follows := c.upstream(); follows || c.Cluster.Map().Self().Of != "" {
		c.Error("ERR Slot migration can only be used on primary nodes.")
		return false
	}
	opened := c.Cluster.Map().Opened()
	if len(opened) == 0 {
		return true
	}
	s := opened[0].Slot
	if c.Cluster.Map().Owns(s) {
		c.Error("ERR Slots are being manually migrated")
		return false
	}
	c.Errorf("ERR Slots are being manually imported. Finish the import of slot %d or, if its keys on this node are stale, send it CLUSTER SETSLOT %d STABLE", s, s)
	return false
}

// rangesAt parses the ranges of slots in the arguments, beginning at position
// `at`. All the slots must have the same owner. rangesAt returns the ranges,
// the position after them, and the owner's id.
//
// Clients use the slot numbers of the protocol, which rangesAt converts. If
// fromNode is true, the command comes from another node, which uses the slot
// numbers of the cluster.
func (c *Context) rangesAt(at int, fromNode bool) (ranges []slot.Range, after int, owner string, ok bool) {
	known := c.Cluster.Map()
	for ; at < len(c.Args); at += 2 {
		if _, number := handler.ParseInt(c.Args[at]); !number {
			break
		}
		if at+1 == len(c.Args) {
			c.Error("ERR No end slot for final slot range")
			return nil, 0, "", false
		}
		count := slot.DefaultCount
		if fromNode {
			count = c.Store.Count()
		}
		next, ok := c.slotRangeArg(at, count, "ERR Start slot number %d is greater than end slot number %d.")
		if !ok {
			return nil, 0, "", false
		}
		moved := []slot.Range{next}
		if !fromNode {
			if moved, ok = c.fromProtocol(moved); !ok {
				return nil, 0, "", false
			}
		}
		for s := range slot.In(moved) {
			o := known.Owner(s)
			if o < 0 {
				c.Errorf("ERR Slot %d has no node served.", s)
				return nil, 0, "", false
			}
			id := known.Nodes()[o].ID
			if owner != "" && id != owner {
				c.Error("ERR Requested slots span multiple shards")
				return nil, 0, "", false
			}
			owner = id
		}
		for _, r := range ranges {
			if overlap(moved[0], r) {
				c.Errorf("ERR Slot range %d-%d overlaps with previous range %d-%d.", next.First, next.Last, r.First, r.Last)
				return nil, 0, "", false
			}
		}
		ranges = append(ranges, moved...)
	}
	if len(ranges) == 0 {
		c.Error("ERR No slot ranges specified")
		return nil, 0, "", false
	}
	return ranges, at, owner, true
}

// anySlot returns the first slot in ranges that satisfies the predicate.
func anySlot(ranges []slot.Range, is func(slot.Slot) bool) (s slot.Slot, found bool) {
	for s := range slot.In(ranges) {
		if is(s) {
			return s, true
		}
	}
	return 0, false
}

// nodeIDBytes is the length of a node's id. A migration's name has the same
// length.
const nodeIDBytes = 40

func migrateSlots(c *Context) {
	if !c.mayMoveSlots() {
		return
	}
	self := c.Cluster.Map().Self().ID
	var orders []SlotOrder
	var ordered []slot.Range
	for at := 2; at < len(c.Args); {
		// valkey-cli 9.1 sends the word with a zero byte at the end.
		if !handler.IsWord(handler.Excerpt(c.Args[at]), "slotsrange") {
			c.Error(handler.ErrSyntax)
			return
		}
		ranges, next, owner, ok := c.rangesAt(at+1, false)
		if !ok {
			return
		}
		if owner != self {
			c.Error("ERR Slots are not served by this node.")
			return
		}
		if s, busy := anySlot(ranges, c.SlotMigrations.Exporting); busy {
			c.Errorf("ERR I am already migrating slot %d.", s)
			return
		}
		for _, r := range ranges {
			if slices.ContainsFunc(ordered, func(o slot.Range) bool { return overlap(o, r) }) {
				c.Error("ERR Slot ranges in migrations overlap")
				return
			}
		}
		ordered = append(ordered, ranges...)
		if next+1 >= len(c.Args) || !handler.IsWord(c.Args[next], "node") {
			c.Error(handler.ErrSyntax)
			return
		}
		target := string(handler.Excerpt(c.Args[next+1]))
		_, known := c.Cluster.Map().Lookup(target)
		switch {
		case len(target) != nodeIDBytes:
			c.Errorf("ERR Invalid node name: %s", target)
			return
		case !known:
			c.Errorf("ERR Unknown node name: %s", target)
			return
		case target == self:
			c.Error("ERR Target node can not be this node.")
			return
		}
		at = next + 2
		name := "" // a target that requested the slots passes its own choice of name after NAME
		if at+1 < len(c.Args) && handler.IsWord(c.Args[at], "name") && len(c.Args[at+1]) == nodeIDBytes {
			name = string(c.Args[at+1])
			at += 2
		}
		orders = append(orders, SlotOrder{Name: name, Ranges: ranges, Source: self, Target: target})
	}
	c.okOrError(c.SlotMigrations.Begin(orders))
}

func overlap(a, b slot.Range) bool { return a.First <= b.Last && b.First <= a.Last }

// syncSlots handles CLUSTER SYNCSLOTS, which another node sends to move slots
// to this one. After the subcommand ESTABLISH, an Intake reads all further
// input of the connection. The other subcommands get the same replies as from
// Valkey.
func syncSlots(c *Context) {
	switch verb := c.Args[2]; {
	case handler.IsWord(verb, "establish"):
		c.establishSlots()
	case handler.IsWord(verb, "capa"): // the other node announces what it supports, and expects no reply
	case handler.IsWord(verb, "finish"):
		c.Error("ERR No such slot migration job")
	case handler.WordIndex(verb, "snapshot-eof", "request-pause", "paused", "request-failover", "failover-granted", "ack") >= 0:
		c.Errorf("ERR CLUSTER SYNCSLOTS %s should only be used by slot migration clients", strings.ToUpper(string(verb)))
	default:
		c.Error(handler.ErrSyntax)
	}
}

// BulkSlots is appended to "+OK" in the reply to ESTABLISH. It announces that
// this server accepts many keys in one command. Valkey reads only the first
// byte of the reply, and ignores the rest.
const BulkSlots = " bulk1"

// establishSlots handles "ESTABLISH SOURCE id NAME name SLOTSRANGE first last
// ...". The three parts may come in any order.
func (c *Context) establishSlots() {
	if !c.mayMoveSlots() {
		return
	}
	if err := c.CheckImports(); err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	known := c.Cluster.Map()
	o := SlotOrder{Target: known.Self().ID}
	owner := ""
	for at := 3; at < len(c.Args); {
		word := c.Args[at]
		text := ""
		if at+1 < len(c.Args) {
			text = string(c.Args[at+1])
		}
		switch {
		case handler.IsWord(word, "source") && o.Source == "" && len(text) == nodeIDBytes:
			if _, found := known.Lookup(text); !found {
				c.Error("ERR Target node does not know the source node")
				return
			}
			if text == o.Target {
				c.Error("ERR Source node is target node itself")
				return
			}
			o.Source = text
			at += 2
		case handler.IsWord(word, "name") && o.Name == "" && len(text) == nodeIDBytes:
			o.Name = text
			at += 2
		case handler.IsWord(word, "slotsrange") && o.Ranges == nil:
			var ok bool
			if o.Ranges, at, owner, ok = c.rangesAt(at+1, true); !ok {
				return
			}
			if _, busy := anySlot(o.Ranges, c.SlotMigrations.Importing); busy {
				c.Error("ERR Slot is already being imported on the target by a different migration")
				return
			}
		default:
			c.Error(handler.ErrSyntax)
			return
		}
	}
	switch {
	case o.Source == "" || o.Name == "" || o.Ranges == nil:
		c.Error(handler.ErrSyntax)
	case o.Source != owner:
		c.Error("ERR Target node does not agree about current slot ownership")
	case c.mode != Direct || c.detached:
		c.Error("ERR CLUSTER SYNCSLOTS ESTABLISH cannot be part of a transaction or script")
	default:
		c.Client.Intake = c.SlotMigrations.Accept(o, c.Client)
		c.Simple("OK" + BulkSlots)
	}
}
