package store

import (
	"reflect"
	"unsafe"
)

// Prefetcher is an Object whose memory Store.Prefetch can load. It must be a
// pointer to a struct, which is loaded before the first step.
type Prefetcher interface {
	// Prefetch loads one step of the way to an element, and reports whether
	// another step follows. Steps count from 0, and each should read only what
	// earlier ones have loaded. If element is nil, the command names none.
	//
	// The slot is locked during a step, but not between two. So a step must be
	// correct even if the Object has changed, or has not seen the earlier ones.
	Prefetch(step int, element []byte) (more bool)
}

// PrefetchSlice makes the processor load the elements of a slice. It does not
// wait for them.
func PrefetchSlice[T any](s []T) {
	if len(s) > 0 {
		prefetchRange(unsafe.Pointer(&s[0]), uintptr(len(s))*unsafe.Sizeof(s[0]))
	}
}

// PrefetchValue works like PrefetchSlice, for one value.
func PrefetchValue[T any](p *T) { prefetchRange(unsafe.Pointer(p), unsafe.Sizeof(*p)) }

// seenKeys has a bit for the hash of each key whose Object a batch loads. A key
// that occurs again is hot: further steps would find its memory in the cache,
// and compete with other event loops for its slot.
type seenKeys [16]uint64

// add reports whether a hash is new. A rare false "no" costs only time.
func (s *seenKeys) add(hash uint64) bool {
	word, bit := &s[hash/64%uint64(len(s))], uint64(1)<<(hash%64)
	isNew := *word&bit == 0
	*word |= bit
	return isNew
}

// prefetchObjects continues Prefetch for the keys that have an Object. Go's
// slices and interfaces must not be read while they change, so each step locks
// the slot. It skips a slot that is locked, and waits for no memory meanwhile.
func (a *Arena) prefetchObjects(hints []Hint) {
	for step, more := findObjectStep, true; more; step++ {
		more = false
		for i := range hints {
			hint := &hints[i]
			if !hint.inObject {
				continue
			}
			hint.inObject = false
			if t := &a.tables[hint.Slot]; t.mu.TryLock() {
				hint.inObject = t.prefetchObject(hint, step)
				t.mu.Unlock()
			}
			more = more || hint.inObject
		}
	}
}

// These steps come before those of a Prefetcher.
const (
	findObjectStep = -2
	loadObjectStep = -1
)

// prefetchObject makes one step, and reports whether another follows. If the
// hint is stale, it may load another key's Object.
func (t *table) prefetchObject(h *Hint, step int) (more bool) {
	if step == findObjectStep {
		at := t.hinted(h)
		if at.ref == 0 || !t.shard.entry(at.ref).hasObject() {
			return false
		}
		e := t.shard.entry(at.ref)
		h.object = e.object(e.layout())
		PrefetchValue(&t.objects.list[h.object])
		return true
	}
	if int(h.object) >= len(t.objects.list) {
		return false
	}
	o, ok := t.objects.list[h.object].Object.(Prefetcher)
	if ok && step == loadObjectStep { // a method could wait for the struct, since a check for nil reads it
		v := reflect.ValueOf(o)
		prefetchRange(v.UnsafePointer(), v.Type().Elem().Size())
		return true
	}
	return ok && o.Prefetch(step, h.Element)
}
