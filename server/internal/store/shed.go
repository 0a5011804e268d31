package store

import "slices"

// The store deletes some keys although no command asks for it. These are
// expired keys, and keys that have moved to another node, alone or with their
// slot. Such a deletion is called shedding. The OnShed callback receives the
// keys, so that they can also be deleted in replicas and in the append-only
// file.

// OnShed sets the callback to which the store reports the keys it sheds.
func (a *Arena) OnShed(report func(keys [][]byte)) { a.onShed = report }

// noteShed must be called before an entry is shed. It records the key for the
// OnShed callback.
func (t *table) noteShed(e entry) {
	if t.shard.arena.onShed != nil {
		t.shed, t.hasShed = append(t.shed, slices.Clone(e.key(e.layout()))), true
	}
}

// TakeShed returns the recorded keys that the OnShed callback has not received
// yet. The callback will not receive them afterwards.
func (t *table) TakeShed() (keys [][]byte) {
	if !t.hasShed {
		return nil
	}
	keys = t.shed
	t.shed, t.hasShed = nil, false
	return keys
}

// Shed deletes a key, and reports it to the OnShed callback.
func (t *table) Shed(key []byte) bool {
	ref, _ := t.find(key)
	if ref == 0 {
		return false
	}
	t.noteShed(t.shard.entry(ref))
	t.remove()
	return true
}

// ShedSome deletes keys of the slot, and reports them to the OnShed callback.
// See Table.
//
// It empties the buckets from the last to the first. The table then shrinks by
// buckets that are empty already, and no chain grows.
func (t *table) ShedSome(limit int) (more bool) {
	if a := t.shard.arena; a.onShed == nil || !(*a.host.Load()).NeedsShed(t.slot) {
		t.Clear()
		return false
	}
	for ; limit > 0 && t.Len() > 0; limit-- {
		if t.shedLeft == 0 || t.shedLeft > t.buckets.n() {
			t.shedLeft = t.buckets.n()
		}
		t.shedLeft--
		chain := t.shard.bucketRef(t.buckets, t.shedLeft)
		for at := chain; at != 0; at = t.shard.bucket(at).next() {
			b := t.shard.bucket(at)
			for set := b.filled(); set != 0; set &= set - 1 {
				cell := cellOf(set)
				t.noteShed(t.shard.entry(b.refs[cell]))
				t.drop(place{ref: b.refs[cell], bucket: at, cell: uint8(cell)})
				limit--
			}
		}
		t.contract(chain)
	}
	return t.Len() > 0
}
