package keycopy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// changes holds the names of keys that have changed on the source, but that are
// not yet copied to the target. If a key changes a thousand times before the
// next copy, it is copied once.
type changes struct {
	mu    sync.Mutex
	names map[string]struct{}
	heavy map[string]time.Time // by key name: the earliest time at which a large value may be copied again
	gone  [][]byte             // keys that the current round has not found on the source
	room  sync.Cond            // wakes add when names were removed
	ended bool
}

// maxChanged is the largest number of stored names. If more keys change, their
// names wait in the buffers of the source.
const maxChanged = 8 << 20

func newChanges() *changes {
	c := &changes{names: map[string]struct{}{}, heavy: map[string]time.Time{}}
	c.room.L = &c.mu
	return c
}

// add adds copies of the names. It waits while maxChanged names are stored.
func (c *changes) add(names [][]byte) {
	if len(names) == 0 {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.names) >= maxChanged && !c.ended {
		c.room.Wait()
	}
	for _, name := range names {
		if _, known := c.names[string(name)]; !known {
			c.names[string(name)] = struct{}{}
		}
	}
}

// take removes and returns the names of the keys that are due to be copied at
// time now, or all names if now is zero. hasMore reports whether any names
// remain.
func (c *changes) take(now time.Time) (names []string, hasMore bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name := range c.names {
		if due, heavy := c.heavy[name]; heavy && !now.IsZero() {
			if now.Before(due) {
				hasMore = true
				continue
			}
			delete(c.heavy, name)
		}
		names = append(names, name)
		delete(c.names, name)
	}
	c.room.Broadcast()
	return names, hasMore
}

// requeue adds the names of keys that could not be copied.
func (c *changes) requeue(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		c.names[name] = struct{}{}
	}
}

// count returns the number of keys that wait to be copied.
func (c *changes) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.names)
}

// addGone adds a copy of the name of a key that the source no longer has.
func (c *changes) addGone(name []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone = append(c.gone, slices.Clone(name))
}

// takeGone removes and returns the names that addGone has added.
func (c *changes) takeGone() [][]byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	gone := c.gone
	c.gone = nil
	return gone
}

// end wakes all goroutines that wait in add.
func (c *changes) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	c.room.Broadcast()
}

// Neither server serves other clients while a large value is read or written,
// so each copy of such a value delays the next copy of the same key. The copies
// then take at most 1/heavyShare of the servers' time, even if the value
// changes constantly.
const (
	heavyBytes     = 1 << 20
	bytesPerSecond = 250 << 20 // approximate speed at which a server runs DUMP or RESTORE
	heavyShare     = 20
)

// recordCopy records that a value was read. If the value is large, recordCopy
// sets the time of its next copy.
func (c *changes) recordCopy(name []byte, size int) {
	if size < heavyBytes {
		return
	}
	wait := time.Duration(float64(size) / bytesPerSecond * heavyShare * float64(time.Second))
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heavy[string(name)] = time.Now().Add(wait)
}

// changedKeys finds the keys that the commands of a replication stream change.
type changedKeys struct {
	otherDB bool // the stream has selected a database other than 0
	keys    []keyspec.Key
	// emptied holds the slots that the last command has emptied.
	emptied []slot.Range
	// beside reports whether the last command may have changed another database,
	// or the functions.
	beside bool
}

// appendNames appends the names of the keys in database 0 that a command may
// have changed. The names point into the command. It may also append names of
// unchanged keys: these are only read again. The second result reports whether
// the command may have changed every key.
func (s *changedKeys) appendNames(names [][]byte, args [][]byte) (_ [][]byte, all bool) {
	name := strings.ToUpper(string(args[0][:min(len(args[0]), 16)]))
	inOtherDB := s.otherDB && name != "PING"
	crossesDBs := name == "SWAPDB" || name == "MOVE" || name == "COPY"
	s.beside = inOtherDB || crossesDBs || name == "FUNCTION"
	if s.emptied = emptiedSlots(name, args); s.emptied != nil {
		return names, false
	}
	switch name {
	case "SELECT":
		s.otherDB = len(args) > 1 && string(args[1]) != "0"
		return names, false
	case "FLUSHALL":
		return names, true
	case "FLUSHDB":
		return names, !s.otherDB
	case "SWAPDB":
		return names, slices.ContainsFunc(args[1:], func(db []byte) bool { return string(db) == "0" })
	case "MOVE", "COPY": // one of the two keys may be in another database
		return append(names, args[1:]...), false
	}
	if s.otherDB {
		return names, false
	}
	command := keyspec.Find(args)
	if command != nil && !command.HasKeys() {
		return names, false
	}
	var err error
	if command != nil {
		s.keys, err = command.Keys(s.keys[:0], args)
	}
	if command == nil || err != nil { // the command is from a module, or newer than this program
		return append(names, args[1:]...), false
	}
	writes := command.Writes()
	for _, key := range s.keys {
		if key.Effect.Has(keyspec.Writes) || !writes { // also keys of commands that only seem to read, such as PFCOUNT, which stores its result
			names = append(names, args[key.Arg])
		}
	}
	return names, false
}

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

// any reports whether there are slots to take.
func (f *flushes) any() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.nodes) > 0
}

// has reports whether a slot is among those to take.
func (f *flushes) has(s slot.Slot) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	_, flushed := f.nodes[s]
	return flushed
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
// are deleted on the target, or else end the copy.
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
		err = f.c.journal.inGroups(func(name []byte) bool {
			_, empty := flushed[slot.Of(name)]
			return empty && f.c.picks(name) && f.c.owned.has(name)
		}, func(names [][]byte) error {
			if err := f.refuseFlushed(ctx, names); err != nil {
				return err
			}
			return f.copy(ctx, lists.Map(names, func(name []byte) string { return string(name) }))
		})
	}
	if err != nil {
		for s, addr := range flushed {
			f.flushes.add(addr, []slot.Range{{First: s, Last: s}})
		}
	}
	return err
}

// refuseFlushed returns an error if copying some keys of emptied slots would delete one, which needs Options.Delete.
func (f *follower) refuseFlushed(ctx context.Context, names [][]byte) error {
	if f.c.Delete {
		return nil
	}
	names = slices.DeleteFunc(slices.Clone(names), func(name []byte) bool { return !f.c.expects(name) && !f.c.owned.isLeft(name) })
	there, err := f.from.askEach(ctx, wordExists, names)
	if at := slices.Index(there, 0); err == nil && at >= 0 {
		return f.errFlushed(fmt.Sprintf("slot %d of the source was flushed", slot.Of(names[at])))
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

// named is a source restricted to the listed keys of a running source.
type named struct {
	running
	from  *route
	names []string
}

// read reads each key from the node that has it.
func (n named) read(ctx context.Context, c *copying) error {
	topology := n.from.now.Load()
	at := make([][][]byte, len(topology.Nodes))
	for _, name := range n.names {
		node := topology.Owner(slot.Of([]byte(name)))
		if node == slot.NoOwner {
			return fmt.Errorf("a key of the source has changed, but %w, %d", errUnowned, slot.Of([]byte(name)))
		}
		at[node] = append(at[node], []byte(name))
	}
	readers, ctx := errgroup.WithContext(ctx)
	for node, names := range at {
		if len(names) == 0 {
			continue
		}
		pieces := make(chan page, (len(names)+pageKeys-1)/pageKeys)
		for piece := range slices.Chunk(names, pageKeys) {
			pieces <- page{names: piece}
		}
		close(pieces)
		for range min(linksPerNode, cap(pieces)) {
			readers.Go(func() error { return c.fetch(ctx, n.from, topology.Nodes[node].Addr(), pieces) })
		}
	}
	return readers.Wait()
}
