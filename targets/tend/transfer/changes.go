package transfer

import (
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/keyspec"
	"slotbench/internal/slot"
)

// changes holds the names of keys that have changed on the source, but that are
// not yet copied to the target. If a key changes a thousand times before the
// next copy, it is copied once.
type changes struct {
	mu    sync.Mutex
	names map[string]struct{}
	heavy map[string]time.Time // by name: large values may not be copied again before this time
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

// take removes and returns the names of the keys that may be copied. now is the
// current time. If it is zero, take returns all names. left reports whether
// names remain.
func (c *changes) take(now time.Time) (names []string, left bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for name := range c.names {
		if due, heavy := c.heavy[name]; heavy && !now.IsZero() {
			if now.Before(due) {
				left = true
				continue
			}
			delete(c.heavy, name)
		}
		names = append(names, name)
		delete(c.names, name)
	}
	c.room.Broadcast()
	return names, left
}

// putBack adds the names of keys that could not be copied.
func (c *changes) putBack(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range names {
		c.names[name] = struct{}{}
	}
}

// end wakes all goroutines that wait in add.
func (c *changes) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	c.room.Broadcast()
}

// Both servers serve no other clients while a large value is read and written.
// After each copy of such a value, the next copy of the same key must therefore
// wait. The copies then take at most 1/heavyShare of the servers' time, even if
// the value changes all the time.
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
	otherDB bool // the stream has selected another database than 0
	keys    []keyspec.Key
	// emptied holds the slots that the last command has emptied.
	emptied []slot.Range
}

// appendNames appends the names of the keys in database 0 that a command may
// have changed. The names point into the command. It may also append names of
// unchanged keys: these are only read again. The second result reports whether
// the command may have changed every key.
func (s *changedKeys) appendNames(names [][]byte, args [][]byte) (_ [][]byte, all bool) {
	name := strings.ToUpper(string(args[0][:min(len(args[0]), 16)]))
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
