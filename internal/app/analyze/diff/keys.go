package diff

import (
	"cmp"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

// Key is a large key that is new, or has grown.
type Key struct {
	Name  string `json:"name"`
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
	listed := map[string]bool{}
	for _, one := range newer.absent {
		for _, k := range *one {
			if !listed[k.Text] {
				keys = append(keys, Key{Name: report.Printable(k.Text), Bytes: k.Bytes})
			}
			listed[k.Text] = true
		}
	}
	for _, k := range newer.Summary.Heavy.ByBytes {
		if k.Unnamed || listed[k.Text] {
			continue
		}
		listed[k.Text] = true // the same name in another database
		key := older.recall(k)
		if float64(key.Bytes) > least*float64(key.OldBytes) {
			keys = append(keys, key)
		}
	}
	slices.SortFunc(keys, func(a, b Key) int {
		return cmp.Or(cmp.Compare(b.Bytes-b.OldBytes, a.Bytes-a.OldBytes), cmp.Compare(a.Name, b.Name))
	})
	return keys[:min(len(keys), MaxKeys)]
}

// recall returns a key of the new keyset with what the old one, r, knows of it.
func (r *Reading) recall(k keyset.HeavyKey) Key {
	key := Key{Name: report.Printable(k.Text), Bytes: k.Bytes}
	heavy := r.Summary.Heavy.ByBytes
	if at := slices.IndexFunc(heavy, func(old keyset.HeavyKey) bool { return old.Text == k.Text }); at >= 0 {
		key.OldBytes = heavy[at].Bytes
	} else if (r.hasParts || r.names.mayHave([]byte(k.Text))) && len(heavy) >= MaxKeys {
		key.OldBytes = min(heavy[len(heavy)-1].Bytes, r.Summary.Bins.Bytes[slot.CRC16(slot.Hashed([]byte(k.Text)))])
		key.AtMost = key.OldBytes > 0
	}
	return key
}
