package nodes

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// The content of a key is the length of its string, or that of all elements of its collection.
// Servers tell the first, but the second has to be read. These limits keep that cheap for them.
const (
	maxReadBytes    = 64 << 20 // of one node
	maxReadAtOnce   = 1 << 20  // in one pipeline, whose replies take memory at the node
	maxPageBytes    = 256 << 10
	maxPageElements = 2000 // which take a node about a millisecond
	maxPages        = 128  // of one key
)

// measuredKey is a key with its sizes in bytes.
type measuredKey struct {
	name            string
	slot            slot.Slot
	kind            string // of a collection, as TYPE has it
	content, memory int64
	sampled         bool // content is extrapolated
	unknown         bool // the server has refused to tell its size
}

// measureKeys sets the sizes of keys. It returns how many bytes of collections it has read, which
// exceeds mayRead only by a key of each type and order of magnitude.
func (n node) measureKeys(ctx context.Context, keys []measuredKey, mayRead int64) (read int64, err error) {
	answers, err := forEach(ctx, n, keys, func(key measuredKey) []any { return []any{"STRLEN", key.name} })
	if err != nil {
		return 0, err
	}
	var collections []*measuredKey
	for i, answer := range answers {
		key := &keys[i]
		key.content, err = answer.Int64()
		key.memory = int64(len(key.name)) + key.content + stringOverhead
		if err != nil { // also a string, if STRLEN is forbidden
			collections = append(collections, key)
		}
	}
	if answers, err = n.memoryOf(ctx, lists.Map(collections, func(key *measuredKey) string { return key.name })); err != nil {
		return 0, err
	}
	for i, answer := range answers {
		collections[i].memory, err = answer.Int64()
		collections[i].unknown = err != nil && !errors.Is(err, redisclient.ErrNil)
	}
	collections = slices.DeleteFunc(collections, func(key *measuredKey) bool { return key.unknown })
	if answers, err = forEach(ctx, n, collections, func(key *measuredKey) []any { return []any{"TYPE", key.name} }); err != nil {
		return 0, err
	}
	for i, answer := range answers {
		key := collections[i]
		if key.kind, _ = answer.Text(); key.kind == "string" { // an unknown type is not read
			key.content = max(0, key.memory-int64(len(key.name))-stringOverhead)
			key.sampled = true
		}
	}
	collections = slices.DeleteFunc(collections, func(key *measuredKey) bool { return key.kind == "string" })
	return n.measureCollections(ctx, collections, mayRead)
}

// measureCollections sets the contents of keys whose types and memory are known. If they are too many
// to read, each key that is read stands for some that resemble it.
func (n node) measureCollections(ctx context.Context, keys []*measuredKey, mayRead int64) (read int64, err error) {
	strata := stratify(keys, 1+int(lists.SumOf(keys, (*measuredKey).readBytes)/max(1, mayRead)))
	firsts := lists.Map(strata, func(stratum []*measuredKey) *measuredKey { return stratum[0] })
	if err := n.readCollections(ctx, firsts); err != nil {
		return 0, err
	}
	for _, stratum := range strata {
		first := stratum[0]
		for _, key := range stratum[1:] {
			key.content = int64(float64(first.content) * float64(key.memory) / float64(max(1, first.memory)))
			key.sampled = true
		}
	}
	return lists.SumOf(firsts, (*measuredKey).readBytes), nil
}

// stratify divides keys into lists of up to size keys, which have one type, and at least half the
// memory of the first.
func stratify(keys []*measuredKey, size int) (strata [][]*measuredKey) {
	slices.SortFunc(keys, func(a, b *measuredKey) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(b.memory, a.memory))
	})
	for len(keys) > 0 {
		n := 1
		for n < min(size, len(keys)) && keys[n].kind == keys[0].kind && 2*keys[n].memory >= keys[0].memory {
			n++
		}
		strata = append(strata, keys[:n])
		keys = keys[n:]
	}
	return strata
}

// readBytes returns about how much readCollections reads of a key.
func (k *measuredKey) readBytes() int64 { return min(k.memory, maxPages*maxPageBytes) }
