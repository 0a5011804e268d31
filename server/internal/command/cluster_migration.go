package command

import (
	"slices"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
)

// CLUSTER MIGRATION moves whole slots in Redis 8.4, where the target copies the
// keys from the source. In this server, the target instead asks the source to
// send them, as in Valkey. The server thus needs only one mechanism.

func clusterMigration(c *Context) {
	switch verb := c.Args[2]; {
	case handler.IsWord(verb, "import"):
		c.importSlots()
	case handler.IsWord(verb, "status"):
		if id, ok := c.taskArg(); ok {
			c.replyTasks(id)
		}
	case handler.IsWord(verb, "cancel"):
		if id, ok := c.taskArg(); ok {
			c.Int(int64(c.SlotMigrations.CancelImports(id)))
		}
	default:
		c.Error(errUnknownArgument)
	}
}

const errUnknownArgument = "ERR unknown argument"

// taskArg parses the arguments ID id or ALL. For ALL, it returns the id "".
func (c *Context) taskArg() (id string, ok bool) {
	count := len(c.Args) - 3
	switch which := c.Args[3]; {
	case handler.IsWord(which, "id") && count == 2:
		return string(c.Args[4]), true
	case handler.IsWord(which, "all") && count == 1:
		return "", true
	case handler.IsWord(which, "id") || handler.IsWord(which, "all"):
		c.wrongCount(c.Command)
	default:
		c.Error(errUnknownArgument)
	}
	return "", false
}

func (c *Context) importSlots() {
	slots, ok := c.slotRangesFrom(3)
	if !ok {
		return
	}
	taken := make([]bool, slot.DefaultCount)
	for _, s := range slots {
		if taken[s] {
			c.Errorf("ERR Slot %d specified multiple times", s)
			return
		}
		taken[s] = true
	}
	known := c.Cluster.Map()
	self := known.Self()
	if _, follows := c.upstream(); follows || self.Of != "" {
		c.Error("ERR slot migration not allowed on replica.")
		return
	}
	if len(known.Opened()) > 0 {
		c.Error("ERR all slot states must be STABLE to start a slot migration task.")
		return
	}
	ranges, ok := c.fromProtocol(slot.Ranges(slots))
	if !ok {
		return
	}
	source := known.Owner(ranges[0].First)
	for _, r := range ranges {
		if _, busy := anySlot([]slot.Range{r}, c.SlotMigrations.Importing); busy {
			c.Errorf("ERR overlapping import exists for slot range: %d-%d", r.First, r.Last)
			return
		}
		for s := range slot.In([]slot.Range{r}) {
			switch owner := known.Owner(s); {
			case owner < 0:
				c.Errorf("ERR slot has no owner: %d", s)
				return
			case owner != source:
				c.Error("ERR slots belong to different source nodes")
				return
			}
		}
	}
	owner := known.Nodes()[source].ID
	if owner == self.ID {
		c.Error("ERR this node is already the owner of the slot range")
		return
	}
	name, err := c.SlotMigrations.Import(SlotOrder{Ranges: ranges, Source: owner, Target: self.ID})
	if err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	c.BulkString(name)
}

// replyTasks lists migrations in the format of Redis, which calls them tasks.
// If id is not "", it lists only the migration of that name. Redis reports a
// task that it will not retry as canceled. This server never retries, so it
// reports every failed migration as canceled.
func (c *Context) replyTasks(id string) {
	tasks := slices.DeleteFunc(c.SlotMigrations.All(), func(m SlotMigration) bool { return id != "" && m.Name != id })
	c.Array(len(tasks))
	for _, m := range tasks {
		operation, state, over := "migrate", m.State, true
		if m.Import {
			operation = "import"
		}
		switch state {
		case "success":
			state = "completed"
		case "failed", "cancelled":
			state = "canceled"
		default:
			over = false
		}
		phases := map[string]int64{}
		for _, p := range m.Phases {
			phases[p.Name] = p.Value
		}
		start, end, pauseMillis := int64(-1), int64(-1), int64(0)
		if began := phases["snapshot_began_us"]; began > 0 {
			start = began / 1000
		}
		if over {
			end = max(m.UpdatedSeconds*1000, phases["took_over_us"]/1000, start)
		}
		if began, ended := phases["pause_began_us"], phases["took_over_us"]; !m.Import && ended > began {
			pauseMillis = (ended - began) / 1000
		}
		c.Fields("id", m.Name, "slots", c.rangesText(m.Ranges), "source", m.Source, "dest", m.Target, "operation", operation,
			"state", state, "last_error", m.Message, "retries", 0, "create_time", m.CreatedSeconds*1000,
			"start_time", start, "end_time", end, "write_pause_ms", pauseMillis)
	}
}
