package store

import "slotbench/internal/redis/slot"

// cursorSlotBits is the number of low bits of a Scan cursor that contain the
// slot. They suffice for slot.MaxCount. The other bits are the position in the
// slot's table.
const cursorSlotBits = 15

// expiredPerKey is the number of keys that Scan checks for expiry, per key that it is
// asked to visit.
const expiredPerKey = 4

// Scan calls visit for some of the keys in the store; the want argument says
// roughly how many. It handles one slot after the other. It returns the cursor
// for the next call, or 0 at the end. A scan begins with cursor 0. It visits
// each key that exists during the whole scan at least once. It also deletes
// expired keys.
//
// Scan locks the slots itself. visit is called while the key's slot is locked,
// and must not lock another one. The arguments of visit are valid only during
// the call. With a cursor that Scan has never returned, it may visit any keys
// or none.
func Scan(st Store, cursor uint64, nowMillis int64, want int, visit func(key []byte, e Entry)) (next uint64) {
	s, position := cursor&(1<<cursorSlotBits-1), cursor>>cursorSlotBits
	want = max(want, 1)
	seen, visits := 0, 0
	for ; s < uint64(st.Count()); s, position = s+1, 0 {
		if s%GroupSlots == 0 && st.GroupKeys(int(s/GroupSlots)) == 0 {
			s += GroupSlots - 1
			continue
		}
		for st.Account(slot.Slot(s)).Keys > 0 {
			if seen >= want || visits >= 10*want {
				return position<<cursorSlotBits | s
			}
			visits++ // bounds the work even if the call finds only expired keys
			t := st.Lock(slot.Slot(s), nowMillis)
			position = t.Scan(position, want-seen, func(key []byte, e Entry) {
				seen++
				visit(key, e)
			})
			t.Expire(expiredPerKey * want)
			st.Unlock(slot.Slot(s))
			if position == 0 {
				break
			}
		}
	}
	return 0
}

// Keys returns the number of keys in a store.
func Keys(st Store) int64 {
	sum := int64(0)
	for i := range int(st.Count()) / GroupSlots {
		sum += st.GroupKeys(i)
	}
	return sum
}

// randomMisses is how often Random may find only expired keys without deleting
// any. If the store retains them, there may be no other keys.
const randomMisses = 100

// Random chooses a key of the whole store, and calls visit while the key's slot
// is locked. All keys are equally likely. random must return 64 random bits.
// Random returns false if it finds no key.
func Random(st Store, nowMillis int64, random func() uint64, visit func(key []byte)) bool {
	for misses := 0; misses < randomMisses; {
		total := Keys(st)
		if total == 0 {
			return false
		}
		if s, ok := pickSlot(st, int64(random()%uint64(total))); ok && randomIn(st, s, nowMillis, random(), visit) {
			return true
		} // otherwise, the chosen key was deleted or had expired; try again
		if Keys(st) == total {
			misses++
		}
	}
	return false
}

// pickSlot skips the given number of keys, and returns the slot that contains
// the next key. It returns false if too many keys were deleted meanwhile.
func pickSlot(st Store, preceding int64) (slot.Slot, bool) {
	for i := range int(st.Count()) / GroupSlots {
		if keys := st.GroupKeys(i); preceding >= keys {
			preceding -= keys
			continue
		}
		for s := i * GroupSlots; s < (i+1)*GroupSlots; s++ {
			keys := st.Account(slot.Slot(s)).Keys
			if preceding < keys {
				return slot.Slot(s), true
			}
			preceding -= keys
		}
		return 0, false
	}
	return 0, false
}

// randomIn calls visit for a random key of a slot. It returns false if it finds
// none.
func randomIn(st Store, s slot.Slot, nowMillis int64, pick uint64, visit func(key []byte)) bool {
	t := st.Lock(s, nowMillis)
	defer st.Unlock(s)
	key, ok := t.Random(pick)
	if ok {
		visit(key)
	}
	return ok
}

// Living reports whether a table has a key that has not expired. Len does not
// show this, since it also counts expired keys.
func Living(t Table) bool {
	if t.Len() == 0 {
		return false
	}
	found := false
	for position := uint64(0); ; {
		position = t.Scan(position, 1, func([]byte, Entry) { found = true })
		if found || position == 0 {
			return found
		}
	}
}
