package command

import (
	"sync"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// scanCommands returns the commands KEYS and SCAN.
func scanCommands() []Command {
	return []Command{
		{Name: "keys", Arity: 2, Flags: ReadOnly | Dangerous | OffLoop | AllSlots, Run: keys},
		{Name: "scan", Arity: -2, Flags: ReadOnly | AllSlots, Run: scan},
	}
}

const (
	// After keysStep keys, KEYS unlocks the slot for a moment, so that other
	// clients can use it.
	keysStep = 1024
)

// keys handles KEYS. It runs off the event loop. As in Redis, the size of the
// reply has no limit.
func keys(c *Context) {
	pattern, ok := c.PatternArg(1)
	if !ok {
		return
	}
	head, n := c.OpenArray(), 0
	for s := range int(c.Store.Count()) {
		if c.Store.Account(slot.Slot(s)).Keys > 0 && !c.arrivals.hides(slot.Slot(s)) {
			n += c.matchingKeys(slot.Slot(s), pattern)
		}
	}
	c.CloseArray(head, n)
}

// matchingKeys writes the keys of a slot that match a pattern to the reply, and
// returns how many it wrote. It may miss keys that are added or deleted
// meanwhile.
func (c *Context) matchingKeys(s slot.Slot, pattern []byte) int {
	seen := make(map[string]struct{}) // Scan may return a key twice if the table changes
	for position := uint64(0); ; {
		position = c.Store.Lock(s, c.NowMillis).Scan(position, keysStep, func(key []byte, _ store.Entry) {
			if _, twice := seen[string(key)]; !twice && glob.Match(pattern, key) {
				seen[string(key)] = struct{}{}
				c.Bulk(key)
			}
		})
		c.Store.Unlock(s)
		if position == 0 {
			return len(seen)
		}
	}
}

func scan(c *Context) {
	var s handler.Scan
	cursor, ok := c.CursorArg(1)
	if !ok || !c.ScanOptions(&s, 2) {
		return
	}
	next := store.Scan(c.Store, cursor, c.NowMillis, s.Count, func(key []byte, e store.Entry) {
		hidden := c.arrivals.hidden.Load() != nil && c.arrivals.hides(c.Store.Count().Of(key))
		if !hidden && (s.Kind == "" || handler.IsWord([]byte(s.Kind), e.Type.String())) {
			s.Add(key)
		}
	})
	c.EndScan(&s, next)
}

// eachKey calls visit for each key of a table whose slot is locked. It may call
// visit twice for a key.
func eachKey(t store.Table, visit func(key []byte, e store.Entry)) {
	for position := uint64(0); ; {
		position = t.Scan(position, keysStep, visit)
		if position == 0 {
			return
		}
	}
}

// After listingStep keys, listSlot unlocks the slot for a moment. It holds the
// lock for a few microseconds.
const listingStep = 64

// listings holds, for each recently listed slot, the position of the first key.
// A program that migrates a slot lists its keys repeatedly, and moves the first
// ones each time. This leaves the front of the table empty. Without the
// position, each listing would search that part again.
type listings struct {
	mu    sync.Mutex
	first map[slot.Slot]uint64 // position at which store.Table.Scan must begin, by slot
}

// maxListings is the maximum number of slots that a listings value remembers.
const maxListings = 64

// of returns the position at which a listing of the slot must begin.
func (l *listings) of(s slot.Slot) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.first[s]
}

// note stores the position of the first key of a slot.
func (l *listings) note(s slot.Slot, position uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if position == 0 {
		delete(l.first, s)
		return
	}
	if l.first == nil || len(l.first) >= maxListings {
		l.first = make(map[slot.Slot]uint64)
	}
	l.first[s] = position
}

// listSlot returns the names of the first count keys of a slot. If no key
// changes, the order is always the same.
func (c *Context) listSlot(s slot.Slot, count int) []string {
	var keys []string
	seen := make(map[string]struct{}) // Scan may return a key twice if the table changes
	first, found := uint64(0), false
	walk := func(position uint64) {
		for len(keys) < count {
			from := position
			t := c.Store.Lock(s, c.NowMillis)
			position = t.Scan(position, min(count-len(keys), listingStep), func(key []byte, _ store.Entry) {
				if _, twice := seen[string(key)]; twice || len(keys) == count {
					return
				}
				name := string(key)
				seen[name] = struct{}{}
				keys = append(keys, name)
			})
			c.Store.Unlock(s)
			if !found && len(keys) > 0 {
				first, found = from, true
			}
			if position == 0 {
				return
			}
		}
	}
	begin := c.listings.of(s)
	walk(begin)
	if begin != 0 {
		walk(0) // new keys may be before that position
	}
	c.listings.note(s, first)
	return keys
}
