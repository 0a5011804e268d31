package command

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
)

// dflyclusterCommands returns DFLYCLUSTER. Dragonfly has this command so that a
// program outside the cluster can configure the cluster.
func dflyclusterCommands() []Command {
	return []Command{{Name: "dflycluster", Arity: -2, Absent: absentDflycluster, Subcommands: inCluster([]Command{
		{Name: "config", Arity: 3, Flags: Admin | OffLoop | Alone, Run: dflyConfig},
		{Name: "getslotinfo", Arity: -2, Flags: Admin, Run: dflySlotInfo},
		{Name: "myid", Arity: 2, Flags: Admin, Run: clusterMyID},
		{Name: "slot-migration-status", Arity: -2, Flags: Admin | AllSlots, Run: dflyMigrationStatus},
	})}}
}

var absentDflycluster = map[string]string{
	"flushslots": "keys are deleted when a pushed configuration takes their slot away",
}

func dflyConfig(c *Context) {
	plane, ok := c.Cluster.(Configurable)
	if !ok {
		c.Error("ERR This node's topology is not pushed from outside")
		return
	}
	c.okOrError(plane.Configure(c.Args[2]))
}

func dflySlotInfo(c *Context) {
	if len(c.Args) < 4 || !handler.IsWord(c.Args[2], "slots") {
		c.Error(handler.ErrSyntax)
		return
	}
	slots := make([]slot.Slot, 0, len(c.Args)-3)
	most := max(len(c.Args), int(c.Store.Count())) // repeated ranges must not make a short command expensive
	for _, word := range c.Args[3:] {
		ranges, err := slot.ParseRanges(string(word), c.Store.Count())
		if err != nil || len(ranges) != 1 {
			c.Error("ERR Invalid slot id")
			return
		}
		if slots = slices.AppendSeq(slots, slot.In(ranges)); len(slots) > most {
			c.Error("ERR The ranges hold more slots than exist")
			return
		}
	}
	c.Array(len(slots))
	for _, s := range slots {
		account := c.Store.Account(s)
		c.Row(int(s), "key_count", account.Keys, "total_reads", account.Reads, "total_writes", account.Writes, "memory_bytes", account.Bytes)
	}
}

// dflyMigrationStatus lists the migrations in Dragonfly's format. Migrations to
// this node come first. Slots that CLUSTER SETSLOT moves between the same two
// nodes, in the same direction, count as one migration. The state is always
// SYNC, since a slot that has arrived leaves the list.
func dflyMigrationStatus(c *Context) {
	if len(c.Args) > 3 {
		c.Error(handler.ErrSyntax)
		return
	}
	type way struct {
		migrating bool
		peer      int
	}
	m := c.Cluster.Map()
	moving := map[way][]slot.Slot{}
	for _, open := range m.Opened() {
		w := way{open.Migrating, open.Peer}
		moving[w] = append(moving[w], open.Slot)
	}
	head, n := c.OpenArray(), 0
	for _, direction := range []string{"in", "out"} {
		for peer, node := range m.Nodes() {
			slots := moving[way{direction == "out", peer}]
			if slots != nil && (len(c.Args) == 2 || string(c.Args[2]) == node.ID) {
				c.Row(direction, node.ID, "SYNC", lists.SumOf(slots, c.keysIn), "0", formatRanges(slot.Ranges(slots), "[%d, %d]", ", "))
				n++
			}
		}
	}
	c.CloseArray(head, n)
}
