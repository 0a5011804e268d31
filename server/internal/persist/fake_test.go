package persist

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// limits holds Redis 7.0's default limits for the compact encodings of
// collections.
var limits = value.Limits{HashEntries: 128, HashValueBytes: 64, ListSize: -2, SetIntsetEntries: 512,
	SetEntries: 128, SetValueBytes: 64, SortedSetEntries: 128, SortedSetValueBytes: 64}

const nowMillis = 1_700_000_000_000

func clock() int64 { return nowMillis }

// node is a store with the commands that the tests need. Before it changes a
// slot, it calls a Preserver.
type node struct {
	store.Store
	preserver Preserver // may change only while every slot is locked
}

func newNode() *node { return &node{Store: store.NewArena(slot.MinCount, 2)} }

// moment locks every slot, and then calls the given function.
func (n *node) moment(_ context.Context, do func()) error {
	for s := range int(n.Count()) {
		n.Lock(slot.Slot(s), nowMillis)
	}
	do()
	for s := range int(n.Count()) {
		n.Unlock(slot.Slot(s))
	}
	return nil
}

func (n *node) snapshotter() *Snapshotter {
	return NewSnapshotter(Config{Store: n, Moment: n.moment, SetPreserver: func(p Preserver) { n.preserver = p },
		Hold: func(s slot.Slot, do func(store.Table)) {
			do(n.Lock(s, nowMillis))
			n.Unlock(s)
		},
		Format:    func() rdb.Format { return rdb.Format{Compression: true, Checksum: true} },
		KeyPause:  func() time.Duration { return 0 },
		EvictedBy: func() store.Criterion { return store.AtRandom },
		NowMillis: clock, Version: "7.0.15"})
}

// change calls the given function for each key, as in a transaction. First, it
// locks the slots of all keys and calls the Preserver for them.
func (n *node) change(keys []string, do func(t store.Table, key []byte)) {
	tables := map[slot.Slot]store.Table{}
	for _, key := range keys {
		tables[n.Count().Of([]byte(key))] = nil
	}
	for _, s := range slices.Sorted(maps.Keys(tables)) {
		tables[s] = n.Lock(s, nowMillis)
		defer n.Unlock(s)
	}
	for s, t := range tables {
		if n.preserver != nil {
			n.preserver.Preserve(s, t)
		}
	}
	for _, key := range keys {
		do(tables[n.Count().Of([]byte(key))], []byte(key))
	}
}

// contents returns the value of every key as text that is independent of the
// value's encoding.
func (n *node) contents() map[string]string {
	all := map[string]string{}
	for s := range int(n.Count()) {
		t := n.Lock(slot.Slot(s), nowMillis)
		for position, more := uint64(0), true; more; more = position != 0 {
			position = t.Scan(position, 1000, func(key []byte, e store.Entry) {
				all[string(key)] = fmt.Sprint(e.ExpireAtMillis, " ", textOf(e))
			})
		}
		n.Unlock(slot.Slot(s))
	}
	return all
}

// count returns the number of keys, including expired ones.
func (n *node) count() int64 { return store.Keys(n) }

// textOf returns an entry's value as text, with members and fields in
// alphabetical order.
func textOf(e store.Entry) string {
	var v rdb.Value
	if err := v.ReadDump(value.AppendDump(nil, e)); err != nil {
		return err.Error()
	}
	var all []string
	for i := range v.Len() {
		switch v.Kind {
		case rdb.Hash:
			all = append(all, fmt.Sprintf("%q=%q", v.Text(2*i), v.Text(2*i+1)))
		case rdb.SortedSet:
			all = append(all, fmt.Sprintf("%q=%v", v.Text(i), v.Score(i)))
		default:
			all = append(all, fmt.Sprintf("%q", v.Text(i)))
		}
	}
	if v.Kind == rdb.Hash || v.Kind == rdb.Set {
		slices.Sort(all)
	}
	return fmt.Sprint(v.Kind, all)
}

func load(t *testing.T, in io.Reader) *node {
	t.Helper()
	n := newNode()
	if _, err := Load(t.Context(), in, LoadOptions{Store: n, Limits: &limits, NowMillis: clock}); err != nil {
		t.Fatal(err)
	}
	return n
}
