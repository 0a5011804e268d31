package main

import (
	"cmp"
	"container/heap"
	"slices"
	"strings"

	"slotbench/internal/keyset"
	"slotbench/internal/slot"
)

// maxRankedBytes is the largest number of bytes of a key's name that a ranking
// keeps.
const maxRankedBytes = 4 << 10

// ranking keeps the keys with the largest weights. Its memory does not depend on
// the number of other keys. Keys of equal weight are ordered by their names. A
// key that occurs twice, for example in the dumps of a primary and its replica,
// is ranked once.
type ranking struct {
	most int
	list []rankedKey // a heap; its first element is the last key of the ranking
	held map[rankedName]bool

	estimated uint64 // the number of keys that were left out because they were not measured
}

// rankedName identifies a key.
type rankedName struct {
	db   int
	text string
}

// rankedKey is a key with all that the inputs contain about it. The field text
// holds its name, and Text is nil.
type rankedKey struct {
	rankedName
	weight uint64
	slot   slot.Slot
	cut    bool // text holds only the beginning of a long name
	keyset.Key
}

func newRanking(most int) *ranking { return &ranking{most: most, held: map[rankedName]bool{}} }

// before compares two keys by their order in the ranking.
func (k *rankedKey) before(o *rankedKey) int {
	return cmp.Or(cmp.Compare(o.weight, k.weight), strings.Compare(k.text, o.text), cmp.Compare(k.db, o.db))
}

// compareDetails compares two keys of the same name, to decide which of them the
// ranking keeps. The result must not depend on which one was read first, since
// inputs are read in parallel.
func (k *rankedKey) compareDetails(o *rankedKey) int {
	return cmp.Or(cmp.Compare(k.weight, o.weight), cmp.Compare(k.Elements, o.Elements), cmp.Compare(k.Bytes, o.Bytes),
		cmp.Compare(k.Ops, o.Ops), cmp.Compare(k.LeftMillis, o.LeftMillis), cmp.Compare(k.Kind, o.Kind))
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (r *ranking) Len() int           { return len(r.list) }
func (r *ranking) Less(i, j int) bool { return r.list[i].before(&r.list[j]) > 0 }
func (r *ranking) Swap(i, j int)      { r.list[i], r.list[j] = r.list[j], r.list[i] }
func (r *ranking) Push(k any)         { r.list = append(r.list, k.(rankedKey)) }
func (r *ranking) Pop() any           { panic("ranking: the last is replaced, never taken") }

// add adds a key, if its weight is large enough.
func (r *ranking) add(k *keyset.Key, weight uint64) {
	if len(r.list) == r.most && (weight < r.list[0].weight || weight == r.list[0].weight && string(k.Text) > r.list[0].text) {
		return
	}
	text := k.Text[:min(len(k.Text), maxRankedBytes)]
	ranked := rankedKey{rankedName{k.DB, string(text)}, weight, slot.Of(k.Text), len(text) < len(k.Text), *k}
	ranked.Text = nil
	r.enter(ranked)
}

func (r *ranking) enter(k rankedKey) {
	switch {
	case r.held[k.rankedName]:
		at := slices.IndexFunc(r.list, func(o rankedKey) bool { return o.rankedName == k.rankedName })
		if k.compareDetails(&r.list[at]) >= 0 {
			r.list[at] = k
			heap.Fix(r, at)
		}
		return
	case len(r.list) < r.most:
		heap.Push(r, k)
	case k.before(&r.list[0]) < 0:
		delete(r.held, r.list[0].rankedName)
		r.list[0] = k
		heap.Fix(r, 0)
	default:
		return
	}
	r.held[k.rankedName] = true
}

// join adds the keys of another ranking.
func (r *ranking) join(o *ranking) {
	r.estimated += o.estimated
	for _, k := range o.list {
		r.enter(k)
	}
}

// sorted returns the keys, the heaviest first.
func (r *ranking) sorted() []rankedKey {
	return slices.SortedFunc(slices.Values(r.list), func(a, b rankedKey) int { return a.before(&b) })
}
