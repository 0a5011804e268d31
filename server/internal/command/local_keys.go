package command

import (
	"sync"

	"slotbench/server/internal/store"
)

// localKeys holds the names of expiring keys that clients have written on a
// writable replica. The primary does not have these keys, so it sends no DEL
// for them when they expire. The replica must delete them itself.
type localKeys struct {
	mu    sync.Mutex
	names map[string]struct{}
}

const (
	maxLocalKeys  = 1 << 20 // names beyond this many are not tracked
	localKeysStep = 1000    // maximum number of keys that one call of expire checks
)

// noteLocal notes the keys that the running command has written, if they have
// an expiry. It does nothing unless this node is a writable replica. The caller
// must hold the keys' slot locks.
func (c *Context) noteLocal() {
	if s := c.standing.Load(); !s.Replica || !s.Writable || c.trusted {
		return
	}
	for _, at := range c.KeyPositions {
		key := c.Args[at]
		if e, found := c.TableOf(key).Peek(key); found && e.ExpireAtMillis != 0 {
			c.localKeys.add(key)
		}
	}
}

func (l *localKeys) add(key []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.names) < maxLocalKeys {
		l.names[string(key)] = struct{}{}
	}
}

func (l *localKeys) len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.names)
}

// expire deletes keys that have expired. It returns true if localKeys still
// holds names. Each call checks at most localKeysStep keys. Go visits a map in
// random order, so every key is checked sooner or later.
func (l *localKeys) expire(st store.Store, nowMillis int64) (left bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	checked := 0
	for name := range l.names {
		s := st.Count().Of([]byte(name))
		if t, ok := st.TryLock(s, nowMillis); ok {
			if !t.ExpireKey([]byte(name)) {
				delete(l.names, name)
			}
			st.Unlock(s)
		}
		checked++
		if checked == localKeysStep {
			break
		}
	}
	return len(l.names) > 0
}
