package server

import (
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
)

// At each tick, the clockwork deletes expired keys for at most 1/expirePart of
// the tick's interval, as Redis does. If keys are left and several loops are
// active, these help in each of their rounds. So deleting grows with writing.
const (
	expirePart        = 4
	expireKeysPerStep = 1000 // keys that the clockwork examines before it reads the clock
	helpKeysPerRound  = 256  // keys that a loop examines in one round
)

// expire deletes expired keys for a limited time.
func (w *clockwork) expire(nowMillis int64) {
	began, more := w.clock(), !w.activeExpireOff.Load()
	for end := began + int64(w.pause()/expirePart); more && w.clock() < end; {
		_, more = w.config.Store.Expire(nowMillis, expireKeysPerStep)
	}
	w.dispatcher.NoteExpiry(nowMillis, w.clock()-began)
	if !more {
		return
	}
	w.cutSweeps.Add(1)
	if active := w.loops[:w.active.Load()]; len(active) > 1 {
		for _, l := range active {
			l.expiring.Store(l.expirer != nil)
		}
	}
}

// newExpirer returns the Expirer for one of a number of loops, or nil if the
// store has none. Each loop begins at another slot.
func newExpirer(st store.Store, index, loops int) *store.Expirer {
	arena, ok := st.(*store.Arena)
	if !ok {
		return nil
	}
	return store.NewExpirer(arena, slot.Slot(index*int(st.Count())/loops))
}

// helpExpire deletes some expired keys, from when the clockwork asks for that
// until none is left.
func (l *loop) helpExpire() {
	if !l.expiring.Load() {
		return
	}
	more := !l.server.activeExpireOff.Load()
	if more {
		_, more = l.expirer.Expire(l.nowMillis(), helpKeysPerRound)
	}
	if !more {
		l.expiring.Store(false)
	}
}
