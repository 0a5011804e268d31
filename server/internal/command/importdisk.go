package command

import (
	"fmt"
	"strings"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
)

// The source of a migration deletes its keys when the target has confirmed them.
// So a node that cannot write its files must confirm none: its next start would
// lose keys that were safe before.

// ErrImportUnstored means that this node cannot store the keys on disk.
const ErrImportUnstored = ImportError("This node accepts no slots while it cannot write to disk")

// CheckDisk returns an error that wraps ErrImportUnstored if the node refuses
// writes because it cannot write its files.
func (d *Dispatcher) CheckDisk() error {
	if s := d.standing.Load(); s != nil && s.Misconf != "" {
		return fmt.Errorf("%w: %s", ErrImportUnstored, strings.TrimPrefix(s.Misconf, "MISCONF "))
	}
	return nil
}

// StoreImported writes all changes so far to the append-only file, if that is
// on. Call it before imported keys are confirmed. An error wraps
// ErrImportUnstored.
func (d *Dispatcher) StoreImported() error {
	if d.AppendOnly != nil {
		if err := d.AppendOnly.Store(); err != nil {
			return fmt.Errorf("%w: %w", ErrImportUnstored, err)
		}
	}
	return d.CheckDisk()
}

// beginsImport reports whether a CLUSTER SETSLOT offers this node a slot that it
// neither owns nor imports.
func (c *Context) beginsImport(s slot.Slot) bool {
	m := c.Cluster.Map()
	if handler.IsWord(c.Args[3], "importing") {
		return true
	}
	assigned := handler.IsWord(c.Args[3], "node") && string(c.Args[4]) == m.Self().ID
	return assigned && !m.Owns(s) && m.Peer(s) == slot.NoOwner
}
