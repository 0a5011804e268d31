package diff

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/app/analyze/size"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// Key is a large key that is new, or has grown.
type Key struct {
	Name  string `json:"name"`
	DB    *int   `json:"db,omitempty"` // in the new keyset; nil if that does not tell
	Bytes uint64 `json:"bytes"`
	// OldBytes is its size before, and 0 for a new key. If AtMost is set, the key was
	// at most that large, and may be new.
	OldBytes uint64 `json:"old_bytes"`
	AtMost   bool   `json:"old_bytes_at_most,omitempty"`
}

// grownKeys returns the keys that have certainly gained the most. Of the old
// keyset, only the sizes of the largest keys are known, the sums by CRC16, and
// unless it is a part, which names it lacks. A key must have grown by more than the
// factor least.
func grownKeys(older, newer *Reading, least float64) (keys []Key) {
	listed := map[identity]bool{}
	for _, one := range newer.absent {
		for _, k := range *one {
			if !listed[k.identity] {
				keys = append(keys, newKey(k))
			}
			listed[k.identity] = true
		}
	}
	// An unasked stream may have no pending entries at all. Only used_memory shows that some count too much.
	isOverstated := older.Summary.UnaskedBytes == 0 && size.ExcessOf(size.UsagesOf(newer.Summary)) > 0
	before, after := older.listingOf(older.heaviest()), newer.listingOf(newer.heaviest())
	for i, k := range after.keys {
		if newer.Summary.Heavy.ByBytes[i].Unnamed || listed[k.identity] {
			continue
		}
		listed[k.identity] = true // another server may have the same name
		key := older.recall(k, before, after)
		sureBytes := float64(key.Bytes)
		if isOverstated && newer.isUnasked(k.Text) {
			sureBytes *= 1 - rdb.MostPendingShare
		}
		if sureBytes > least*float64(key.OldBytes) {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b Key) int {
		return cmp.Or(cmp.Compare(b.Bytes-b.OldBytes, a.Bytes-a.OldBytes), cmp.Compare(a.Name, b.Name), cmp.Compare(a.database(), b.database()))
	})
	return keys[:min(len(keys), MaxKeys)]
}

// newKey returns a key that the old keyset lacks.
func newKey(k largeKey) Key {
	return Key{Name: report.Printable(k.Text), DB: report.Known(k.db, k.db != unknownDB), Bytes: k.Bytes}
}

// database returns the key's database, or unknownDB.
func (k *Key) database() int { return *cmp.Or(k.DB, new(unknownDB)) }

// recall returns a key of the new keyset with what the old one, r, knows of it.
func (r *Reading) recall(k largeKey, before, after listing) Key {
	key := newKey(k)
	if found, certain := before.counterparts(k.identity, after); len(found) > 0 {
		key.OldBytes = found[0].Bytes
		key.AtMost = !certain
	} else if (r.hasParts || r.names.mayHave([]byte(k.Text))) && len(before.keys) >= MaxKeys {
		key.OldBytes = r.mostUnlisted(k.Text, before.keys, before.keys[len(before.keys)-1].Bytes)
		key.AtMost = key.OldBytes > 0
	}
	return key
}

// mostUnlisted returns the most that a key can take which is not among the listed ones, and so has
// at most floor bytes. The sum of its CRC16 includes its namesakes.
func (r *Reading) mostUnlisted(name string, listed largest, floor uint64) uint64 {
	left := r.Summary.Bins.Bytes[slot.CRC16(slot.Hashed([]byte(name)))]
	for _, k := range listed {
		if k.Text == name {
			left -= min(left, k.Bytes)
		}
	}
	return min(floor, left)
}
