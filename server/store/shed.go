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

// ShedAll deletes every key of the slot, and reports these keys to the OnShed
// callback.
func (t *table) ShedAll() {
	if t.shard.arena.onShed != nil {
		for i := range t.buckets.n() {
			for at := t.shard.bucketRef(t.buckets, i); at != 0; at = t.shard.bucket(at).next() {
				b := t.shard.bucket(at)
				for set := b.filled(); set != 0; set &= set - 1 {
					t.noteShed(t.shard.entry(b.refs[cellOf(set)]))
				}
			}
		}
	}
	t.Clear()
}
