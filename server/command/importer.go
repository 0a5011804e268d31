package command

import (
	"errors"
	"fmt"

	"slotbench/internal/slot"
	"slotbench/server/store"
)

// Importer stores the keys of slots that another node is moving to this one.
// Until the move has ended, clients still use the other node. The journal
// records the changes for this node's replicas and its append-only file. Only
// one goroutine may use an Importer at a time, and an event loop must not use
// one.
type Importer struct {
	applier *Applier
}

// NewImporter returns an Importer.
func (d *Dispatcher) NewImporter() *Importer { return &Importer{applier: d.NewApplier()} }

// ImportError is the reason why this node cannot make another node's changes.
type ImportError string

// Error returns the reason.
func (e ImportError) Error() string { return string(e) }

// ErrImportFull means that this node does not have enough memory for the keys.
const ErrImportFull = ImportError("Ran out of memory (OOM) during slot import")

// Apply runs a command that has changed keys on the other node. text is the
// command as received. `mine` reports whether a slot is one of those that are
// moving to this node. Apply returns an error if the command uses another slot.
func (i *Importer) Apply(args [][]byte, text []byte, mine func(slot.Slot) bool) error {
	c := i.applier.context
	cmd, _ := c.find(args)
	switch {
	case cmd == nil || cmd.Flags&(Admin|Alone|AllSlots) != 0:
		return ImportError(fmt.Sprintf("the other node sent %s, which changes no keys of a slot here", excerpt(args[0])))
	case cmd.Name == "ping", cmd.Name == "select" && len(args) == 2 && isWord(args[1], "0"):
		return nil
	case cmd.Name == "select":
		return ImportError(fmt.Sprintf("the slots have keys in database %s, and there is only database 0 here", excerpt(args[1])))
	}
	positions, ok := cmd.appendKeys(nil, args)
	if !ok || len(positions) == 0 {
		return ImportError("the other node sent a command without keys: " + cmd.full)
	}
	for _, at := range positions {
		s := c.Store.Count().Of(args[at])
		if !mine(s) {
			return ImportError(fmt.Sprintf("the other node sent a key of slot %d, which is not imported", s))
		}
		if c.Dispatcher.Store.Full(s, int64(len(text))) || c.alert.Load()&alertFull != 0 {
			return ErrImportFull
		}
	}
	var refusal error
	err := i.together(func() {
		if reply := i.applier.Apply(args, len(text)); len(reply) > 0 && reply[0] == '-' {
			refusal = ImportError(fmt.Sprintf("%s: %s", cmd.full, excerpt(reply[1:])))
			return
		}
		i.record(text)
	})
	return errors.Join(refusal, err)
}

// Hold locks a slot and calls `do`, which adds or changes keys of the slot.
// bytes is the memory that `do` needs. If record is true, `do` must return its
// changes as commands, for the journal.
func (i *Importer) Hold(s slot.Slot, bytes int64, do func(t store.Table, record bool) (changes []byte)) error {
	d := i.applier.context.Dispatcher
	if d.Store.Full(s, bytes) || d.alert.Load()&alertFull != 0 {
		return ErrImportFull
	}
	return i.together(func() {
		t := d.Store.Lock(s, d.NowMillis())
		t.KeepDue(true)
		if d.alert.Load()&alertPreserved != 0 {
			d.preserve([]lockedSlot{{s, t}})
		}
		changes := do(t, d.journalRead.Load())
		d.Store.Unlock(s)
		i.record(changes)
	})
}

// together calls `do` as Applier.Together does. If this node is just handing
// over its role to a replica, it first waits until that has ended.
func (i *Importer) together(do func()) error {
	for c := i.applier.context; ; {
		held := false
		i.applier.Together(func() {
			if held = c.Held(); !held {
				do()
			}
		})
		if !held {
			return nil
		}
		c.NowMillis = c.Config.NowMillis()
		if !c.waitForHandover(Write) {
			return ImportError("the server is shutting down")
		}
		if s := c.standing.Load(); s != nil && s.Replica {
			return ImportError("this node has become a replica")
		}
	}
}

// record appends changes to the journal, unless nothing reads the journal.
func (i *Importer) record(changes []byte) {
	d := i.applier.context.Dispatcher
	if len(changes) > 0 && d.journalRead.Load() {
		d.Journal.Append(changes)
	}
}
