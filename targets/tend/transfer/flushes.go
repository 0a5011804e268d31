package transfer

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"slotbench/internal/slot"
)

// flushes holds the slots that the source has emptied with a single command.
// The replication stream then contains only the slot's number, not the names of
// its keys. The copy therefore searches its log for keys that it has written to
// such a slot.
type flushes struct {
	mu    sync.Mutex
	nodes map[slot.Slot]string // address of the node that emptied each slot
}

func (f *flushes) add(addr string, ranges []slot.Range) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.nodes == nil {
		f.nodes = map[slot.Slot]string{}
	}
	for s := range slot.In(ranges) {
		f.nodes[s] = addr
	}
}

// take returns the slots and removes them.
func (f *flushes) take() map[slot.Slot]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	taken := f.nodes
	f.nodes = nil
	return taken
}

// copyFlushed copies the emptied slots again. Keys that the source has deleted
// are deleted on the target.
func (f *follower) copyFlushed(ctx context.Context) error {
	flushed := f.flushes.take()
	if len(flushed) == 0 {
		return nil
	}
	err := f.from.refresh(ctx)
	if err == nil {
		topology := f.from.now.Load()
		for s, addr := range flushed {
			if owner := topology.Owner(s); owner != slot.NoOwner && topology.Nodes[owner].Addr() != addr {
				delete(flushed, s) // the slot has moved, and this node only deletes its old keys
			}
		}
		err = f.copyEarlier(ctx, func(name []byte) bool {
			_, empty := flushed[slot.Of(name)]
			return empty && f.c.owned.has(name)
		})
	}
	if err != nil {
		for s, addr := range flushed {
			f.flushes.add(addr, []slot.Range{{First: s, Last: s}})
		}
	}
	return err
}

// copyEarlier copies some keys of the log again. Its argument is a function
// that selects them by name. It deletes keys that the source no longer has.
func (f *follower) copyEarlier(ctx context.Context, which func(name []byte) bool) error {
	var names []string
	err := f.c.journal.earlier(func(name []byte) error {
		if !f.c.picks(name) || !which(name) {
			return nil
		}
		names = append(names, string(name))
		if len(names) < flushedAtOnce {
			return nil
		}
		err := f.copy(ctx, names)
		names = nil
		return err
	})
	if err == nil {
		err = f.copy(ctx, names)
	}
	return err
}

// emptiedSlots returns the slots that a command of a replication stream
// empties. These commands are CLUSTER FLUSHSLOT of Valkey, and SFLUSH and
// TRIMSLOTS of Redis. Redis also sends TRIMSLOTS after slots have moved to
// another node.
func emptiedSlots(name string, args [][]byte) []slot.Range {
	first := 0
	switch {
	case name == "SFLUSH":
		first = 1
	case name == "TRIMSLOTS":
		first = 3 // the ranges follow the word RANGES and the number of ranges
	case name == "CLUSTER" && len(args) > 2 && strings.EqualFold(string(args[1]), "FLUSHSLOT"):
		args = [][]byte{args[2], args[2]}
	default:
		return nil
	}
	var ranges []slot.Range
	for ; first+1 < len(args); first += 2 {
		parsed, err := slot.ParseRanges(fmt.Sprintf("%s-%s", args[first], args[first+1]), slot.DefaultCount)
		if err != nil {
			break // the last word is SYNC or ASYNC
		}
		ranges = append(ranges, parsed...)
	}
	return ranges
}
