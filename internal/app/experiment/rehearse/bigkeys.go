package rehearse

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// BigKey is a key that is rehearsed by itself, because it may block its nodes.
type BigKey struct {
	Key      string    `json:"key"`
	Slot     slot.Slot `json:"slot"`
	Type     string    `json:"type"`
	Bytes    float64   `json:"bytes"`
	Elements uint64    `json:"elements"` // 0 for a string
	// Pending is the number of a stream's entries that its groups have not acknowledged.
	Pending uint64 `json:"pending,omitzero"`
	// BuiltShare is the share of its size at which it was built. Below 1, this machine
	// lacked the memory, and the pause is extrapolated. With 0, it was not built.
	BuiltShare float64 `json:"built_share"`
	// PauseSeconds is the longest wait of a request while it moved; null: not measured.
	PauseSeconds *float64 `json:"pause_seconds"`
	// NeededTimeoutSeconds is the node timeout below which the balancer may refuse to move
	// it key by key; 0: it never refuses.
	NeededTimeoutSeconds float64 `json:"needed_node_timeout_seconds"`
	// Compression is the factor by which a sample of its values shrank; 0: not sampled, and
	// built from random bytes.
	Compression float64 `json:"compression"`

	name  string          // as the server has it; "": unknown
	class *template.Class // of the source, which may have more keys like it
}

// Which keys are rehearsed by themselves.
const (
	bigKeyBytes = 1 << 20
	maxBigKeys  = 6 // each has an event, and a run measures the pauses of only eight
	// After the worst key, others follow while all together are smaller than maxBigBytes.
	// The balancer begins with a few MB a second, so more would take many minutes.
	maxBigBytes = 600e6
	// An element of a hash table or skip list blocks a node as long as elementBytes of a string do.
	elementBytes = 100
	// A pending entry of a stream does so as long as pendingBytes, since it goes into two trees.
	pendingBytes = 200
)

// blocking returns a measure of how long a key blocks its nodes, to rank keys by.
func (k *BigKey) blocking() float64 {
	if kind := k.class.Kind; kind == rdb.Hash || kind == rdb.Set || kind == rdb.SortedSet {
		return k.Bytes + elementBytes*float64(k.Elements)
	}
	return k.Bytes + pendingBytes*float64(k.Pending)
}

// chooseBigKeys returns the keys that will block their nodes for longest, at most one of
// each slot, the largest first. heavy holds the names of the source's largest keys, and
// roomBytes is the memory that there is for all of them.
func chooseBigKeys(placed []*template.Class, heavy []keyset.HeavyKey, roomBytes float64) (chosen []BigKey) {
	var all []BigKey
	for _, c := range placed {
		if c.Bytes/c.Keys >= bigKeyBytes {
			all = append(all, bigKeyOf(c, heavy))
		}
	}
	slices.SortStableFunc(all, func(a, b BigKey) int { return cmp.Compare(b.blocking(), a.blocking()) })
	bytes := 0.0
	for _, k := range all {
		sameSlot := slices.ContainsFunc(chosen, func(other BigKey) bool { return other.Slot == k.Slot })
		if len(chosen) == 0 || (len(chosen) < maxBigKeys && !sameSlot && bytes+k.Bytes <= min(maxBigBytes, roomBytes)) {
			k.BuiltShare = min(1, roomBytes/k.Bytes)
			chosen = append(chosen, k)
			bytes += k.Bytes
		}
	}
	slices.SortStableFunc(chosen, func(a, b BigKey) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return chosen
}

// bigKeyOf returns a key of a class. Its name is that of the key in the slot whose size is closest.
func bigKeyOf(c *template.Class, heavy []keyset.HeavyKey) BigKey {
	k := BigKey{
		Key: fmt.Sprintf("(no name, slot %d)", c.Slot), Slot: c.Slot, Type: c.Kind.String(),
		Bytes: float64(c.Bytes) / float64(c.Keys), class: c,
	}
	if c.Kind != rdb.String {
		k.Elements = c.Elements / c.Keys
		k.Pending = c.Pending / c.Keys
	}
	closest := k.Bytes / 2 // the keys of a class differ by less
	for _, h := range heavy {
		if apart := math.Abs(float64(h.Bytes) - k.Bytes); slot.DefaultCount.FromCRC(h.ID.CRC()) == c.Slot && !h.Unnamed && apart < closest {
			k.Key = report.Printable(h.Text)
			k.name = h.Text
			closest = apart
		}
	}
	return k
}

// keysLike returns the keys in other slots that block their nodes at least as long as one
// of some keys does. They need a longer node timeout in proportion.
func (s *source) keysLike(keys, except []BigKey) (like []BigKey) {
	if len(keys) == 0 {
		return nil
	}
	least := slices.MinFunc(keys, func(a, b BigKey) int { return cmp.Compare(a.blocking(), b.blocking()) })
	for _, c := range placedIn(s.templates, slices.Repeat([]bool{true}, int(slot.DefaultCount))) {
		k := bigKeyOf(c, s.summary.Heavy.ByBytes)
		if k.blocking() >= least.blocking() && !slices.ContainsFunc(slices.Concat(keys, except, like), func(o BigKey) bool { return o.Slot == k.Slot }) {
			k.NeededTimeoutSeconds = least.NeededTimeoutSeconds * k.blocking() / least.blocking()
			like = append(like, k)
		}
	}
	return like
}

// built returns the class of the one key that stands for k. A stream gets its pending entries later (pending.go).
func (k *BigKey) built(model *rdb.Estimator) *template.Class {
	ofEntries := max(k.Bytes-float64(k.Pending*model.LeastPendingBytes()), rdb.StreamNodeBytes)
	return &template.Class{
		Traits: k.class.Traits, Keys: 1, KeyBytes: k.class.KeyBytes / k.class.Keys,
		Bytes: uint64(ofEntries * k.BuiltShare), Elements: uint64(float64(k.Elements) * k.BuiltShare),
	}
}

// endangers reports whether the key is too big to move key by key at a node timeout, which
// is nil if it is unknown.
func (k *BigKey) endangers(timeoutSeconds *float64) bool {
	return timeoutSeconds != nil && (k.NeededTimeoutSeconds > *timeoutSeconds || (k.PauseSeconds != nil && *k.PauseSeconds > *timeoutSeconds))
}
