package command

import (
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// ChangeDetail is the level of detail in which a Departures wants to receive
// changes to a slot.
type ChangeDetail uint8

// The values of ChangeDetail.
const (
	NoChanges  ChangeDetail = iota
	ByKeys                  // the names of the changed keys too, since only some keys have been copied
	AllChanges              // only the commands that have changed the keys
)

// Departures receives changes while slots are being copied to another node. The
// caller of its methods holds the locks of the changed slots.
type Departures interface {
	// Wants returns the level of detail that the implementation needs for
	// changes to slot s.
	Wants(s slot.Slot) ChangeDetail
	// Touched works like Changed, and also receives the command's keys.
	Touched(s slot.Slot, keys [][]byte, change []byte)
	// Changed receives a command that has changed keys of a slot. The
	// implementation must copy what it keeps.
	Changed(s slot.Slot, change []byte)
	// Emptied is called after all keys of the node have been deleted.
	Emptied()
}

// departing wraps a Departures, so that an atomic.Pointer can hold it.
type departing struct{ to Departures }

// SetDepartures sets the receiver of changes. Nil removes it. The receiver gets
// no changes unless RecordChanges is on. A command that is already running may
// still use the old receiver.
func (d *Dispatcher) SetDepartures(to Departures) {
	if to == nil {
		d.departing.Store(nil)
		return
	}
	d.maxmemory.copied.Store(true)
	d.departing.Store(&departing{to})
}

// tellDepartures passes changes to the Departures, if the slots of c are being
// copied. changes holds the commands that the running command or transaction
// has recorded.
func (c *Context) tellDepartures(changes []byte) {
	listening := c.departing.Load()
	if listening == nil || len(c.slots) == 1 && listening.to.Wants(c.slots[0].slot) == NoChanges {
		return // in most cases, no slot is being copied
	}
	c.Dispatcher.tellDepartures(changes)
}

// tellDepartures passes each command in changes to the Departures if its slot
// is being copied. The caller holds the locks of the slots.
func (d *Dispatcher) tellDepartures(changes []byte) {
	listening := d.departing.Load()
	if listening == nil {
		return
	}
	var reader resp.CommandReader
	var args, keys [][]byte
	var positions []int
	for len(changes) > 0 {
		var size int
		var err error
		args, size, err = reader.Next(changes, args[:0])
		if err != nil || size == 0 {
			panic("command: a recorded change is not a complete command")
		}
		change := changes[:size]
		changes = changes[size:]
		cmd, _ := d.table.find(args)
		if cmd == nil {
			continue
		}
		if cmd.Name == "flushall" || cmd.Name == "flushdb" {
			listening.to.Emptied()
			continue
		}
		positions, _ = cmd.appendKeys(positions[:0], args)
		if len(positions) == 0 {
			continue
		}
		s := d.Store.Count().Of(args[positions[0]]) // in a cluster, all keys of a command are in one slot
		switch listening.to.Wants(s) {
		case ByKeys:
			keys = keys[:0]
			for _, at := range positions {
				keys = append(keys, args[at])
			}
			listening.to.Touched(s, keys, change)
		case AllChanges:
			listening.to.Changed(s, change)
		case NoChanges:
		}
	}
}
