package keyset

import (
	"cmp"
	"container/heap"
	"slices"
	"strings"

	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/slot"
)

// heavyKeys is the number of keys in a ranking of the heaviest ones.
const heavyKeys = 256

// HeavyKey is a key with its bytes and operations.
type HeavyKey struct {
	ID         sketch.ID
	Tag        sketch.ID // the id of its hash tag; 0 if it has none
	Text       string
	Unnamed    bool // the key comes from a part (a file with sums) that omits the key's name
	Channel    bool // it is no key, but the channel of SPUBLISH
	Bytes, Ops uint64
	DB         int
	HasDB      bool // false for the keys of logs, which are counted by name
}

// Noun returns "key" or "channel".
func (k *HeavyKey) Noun() string {
	if k.Channel {
		return "channel"
	}
	return "key"
}

// keyID returns the id of a key.
func keyID(key []byte) sketch.ID { return sketch.NewID(slot.CRC16(slot.Hashed(key)), key) }

// newHeavyKey returns a HeavyKey for a known name.
func newHeavyKey(text string, bytes, ops uint64) HeavyKey {
	k := HeavyKey{ID: keyID([]byte(text)), Text: text, Bytes: bytes, Ops: ops}
	if tag, tagged := slot.Tag([]byte(text)); tagged {
		k.Tag = tagID(tag)
	}
	return k
}

// Heavy holds the heaviest keys by each measure, the heaviest first. Keys
// longer than MaxTagBytes are left out. A key that occurs twice in the inputs
// is listed twice.
type Heavy struct {
	ByBytes, ByOps []HeavyKey // ByOps includes the keys of logs
	byRequests     []HeavyKey // like ByOps, but a key of a log has only its shares of requests
	unlogged       []HeavyKey // the keys in ByOps that are not from logs
	// OpsError is the most by which a key's operations may be
	// undercounted. It is 0 except for logs with very many keys.
	OpsError uint64
}

// By returns the keys that add the most to their slots by a measure. For the measure Keys
// it returns none, since each key has the weight 1.
func (h *Heavy) By(m Measure) []HeavyKey {
	switch m {
	case Bytes:
		return h.ByBytes
	case Ops:
		return h.byRequests
	}
	return nil
}

// Load returns the bytes or the operations of the key.
func (k *HeavyKey) Load(m Measure) uint64 { return m.Of(1, k.Bytes, k.Ops) }

// heaviest is a heap of the heaviest keys. The lightest of these is its first
// element.
type heaviest struct {
	keys  []HeavyKey
	by    Measure
	least uint64 // the weight of the lightest key once the heap is full; 0 until then
}

func (h *heaviest) Len() int      { return len(h.keys) }
func (h *heaviest) Swap(i, j int) { h.keys[i], h.keys[j] = h.keys[j], h.keys[i] }
func (h *heaviest) Push(k any)    { h.keys = append(h.keys, k.(HeavyKey)) }
func (h *heaviest) Pop() any      { panic("keyset: unexpected call of heaviest.Pop") }

// Less reports whether a key ranks after another.
func (h *heaviest) Less(i, j int) bool { return heavierFirst(&h.keys[i], &h.keys[j], h.by) > 0 }

// heavierFirst orders keys of equal weight by their names and databases, so that the result
// does not depend on the order of the input.
func heavierFirst(a, b *HeavyKey, by Measure) int {
	if order := cmp.Compare(b.Load(by), a.Load(by)); order != 0 {
		return order
	}
	return cmp.Or(strings.Compare(a.Text, b.Text), cmp.Compare(a.ID, b.ID), cmp.Compare(a.DB, b.DB))
}

// add adds a key, if its load is large enough.
func (h *heaviest) add(e *Key) {
	weight := e.Ops
	if h.by == Bytes {
		weight = e.Bytes
	}
	if weight == 0 || weight < h.least || len(e.Text) > MaxTagBytes {
		return
	}
	full := len(h.keys) == heavyKeys
	if full && weight == h.least && !e.precedes(&h.keys[0]) {
		return
	}
	k := newHeavyKey(string(e.Text), e.Bytes, e.Ops)
	k.DB, k.HasDB = e.DB, e.HasDB
	if full {
		h.keys[0] = k
		heap.Fix(h, 0)
	} else {
		heap.Push(h, k)
	}
	if len(h.keys) == heavyKeys {
		h.least = h.keys[0].Load(h.by)
	}
}

// precedes reports whether a key ranks before another of equal weight.
func (e *Key) precedes(other *HeavyKey) bool {
	return string(e.Text) < other.Text || (e.DB < other.DB && string(e.Text) == other.Text)
}

// weights holds the heaviest keys that one worker has read.
type weights struct {
	bytes, ops heaviest
	logged     *sketch.Frequent // operation counts of the keys in logs
	longOps    uint64           // operations on keys that are too long to be counted one by one
}

func (w *weights) add(e *Key) {
	if e.HasBytes {
		w.bytes.add(e)
	}
	if e.HasOps {
		w.ops.add(e)
	}
}

// finish ranks the keys of all workers together with the keys from logs.
func (h *Heavy) finish(l *Logged) {
	h.ByBytes = sortHeavy(h.ByBytes, Bytes)
	h.unlogged = sortHeavy(h.unlogged, Ops)
	logged := l.all()
	rank := func(load func(sketch.NamedItem) uint64) []HeavyKey {
		return sortHeavy(slices.Concat(h.unlogged, l.heaviest(logged, heavyKeys, load)), Ops)
	}
	h.ByOps = rank(keyOpsOf)
	h.byRequests = rank(func(k sketch.NamedItem) uint64 { return nearest(requestsOf(k)) })
	h.OpsError = l.Error()
}

// sortHeavy returns the heaviest keys, the heaviest first.
func sortHeavy(keys []HeavyKey, by Measure) []HeavyKey {
	slices.SortFunc(keys, func(a, b HeavyKey) int { return heavierFirst(&a, &b, by) })
	return keys[:min(len(keys), heavyKeys)]
}
