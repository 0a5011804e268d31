package readback_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/readback"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// scriptedNode holds only the fields of hashes. Reading keys takes time, and changes its statistics.
type scriptedNode struct {
	readback.Values
	fields   map[readback.Field]readback.Value
	took     time.Duration
	evicted  []int64 // by node, after a read
	holder   int     // a node that has held the slot, beside its owner 0
	failover bool
	preload  []string // writes before those of readAfter
	wasRead  bool
}

func (n *scriptedNode) Get(_ context.Context, _ int, keys []string) ([]readback.Value, error) {
	n.wasRead = true
	return lists.Map(keys, func(string) readback.Value { return readback.Value{Present: n.fields != nil} }), nil
}

func (n *scriptedNode) GetFields(_ context.Context, _ int, fields []readback.Field) ([]readback.Value, error) {
	return lists.Map(fields, func(f readback.Field) readback.Value { return n.fields[f] }), nil
}

func (n *scriptedNode) now() time.Time {
	if n.wasRead {
		return time.Unix(1, 0).Add(n.took)
	}
	return time.Unix(1, 0)
}

type scriptedCluster struct {
	*fake.Cluster
	node *scriptedNode
}

func (c scriptedCluster) Stats(context.Context) ([]serverinfo.Stats, error) {
	evicted := []int64{0, 0}
	if c.node.wasRead && c.node.evicted != nil {
		evicted = c.node.evicted
	}
	stats := make([]serverinfo.Stats, len(evicted))
	for i, keys := range evicted {
		stats[i] = serverinfo.Stats{Addr: fmt.Sprint("node", i), Evicted: keys}
	}
	return stats, nil
}

// writeOf returns the request for a command whose first argument is its key.
func writeOf(command string) request.Request {
	words := strings.Fields(command)
	r := request.Request{Write: true, Slot: slot.Of([]byte(words[1])), Frame: resp.AppendCommand(nil, words...)}
	r.KeyAt = strings.Index(string(r.Frame), words[1])
	r.KeyLen = len(words[1])
	return r
}

// commands is a source of writes.
type commands []string

func (c *commands) Next(r *request.Request) bool {
	if len(*c) == 0 {
		return false
	}
	*r = writeOf((*c)[0])
	*c = (*c)[1:]
	return true
}

// readAfter records writes to keys with the hash tag t, and reads them back.
func (n *scriptedNode) readAfter(t *testing.T, writes ...string) *results.Integrity {
	s := slot.Of([]byte("t"))
	ledger := consistency.NewLedger([]slot.Slot{s}, 1)
	ledger.CountsIncrements = true
	ledger.Preloaded(n.now(), func() request.Source { return new(commands(n.preload)) })
	for _, write := range writes {
		r := writeOf(write)
		r.Outcome = request.Outcome{Written: 1, Done: 2}
		ledger.Record(0, &r)
	}
	c := scriptedCluster{fake.NewCluster(1, true), n}
	reading := readback.Reading{
		Target: targetstate.Target{Cluster: c, Before: []serverinfo.Stats{{LimitBytes: 1 << 20}, {LimitBytes: 1 << 20}}},
		Owners: c.Owners, Ledger: ledger, Values: readback.Throttled(n, nil), Now: n.now, IsDown: func(int) bool { return false },
		Examined: map[slot.Slot]bool{s: true}, Risked: map[slot.Slot]bool{s: n.failover},
		Moves:  consistency.Moves{Slots: map[slot.Slot]bool{s: true}},
		HeldBy: func(node int) []slot.Slot { return map[int][]slot.Slot{n.holder: {s}}[node] },
	}
	got, _, err := reading.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func TestAMissingKeyWithATTL(t *testing.T) {
	for name, test := range map[string]struct {
		node                     scriptedNode
		lost, leftOut, unchecked int64
	}{
		"lost":                    {lost: 1},
		"expired during the read": {node: scriptedNode{took: time.Minute}, leftOut: 1},
		"evicted during the read": {node: scriptedNode{evicted: []int64{1}}, leftOut: 1},
		"evicted by a new node":   {node: scriptedNode{evicted: []int64{0, 0, 1}, holder: 2}, leftOut: 1},
		"evicted by its source":   {node: scriptedNode{evicted: []int64{0, 1}, holder: 1}, leftOut: 1},
		"other nodes evict":       {node: scriptedNode{evicted: []int64{0, 2, 2}}, lost: 1},
		"another node is silent":  {node: scriptedNode{evicted: []int64{0}}, lost: 1},
		"evictions unknown":       {node: scriptedNode{evicted: []int64{}}, leftOut: 1},
		"expired in a failover":   {node: scriptedNode{took: time.Minute, failover: true}, unchecked: 1},
	} {
		got := test.node.readAfter(t, "SET {t} v EX 60")
		if got.Lost != test.lost || got.LeftOut != test.leftOut || got.Unchecked != test.unchecked {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestTheCountersOfHashesAreRead(t *testing.T) {
	node := scriptedNode{failover: true, fields: map[readback.Field]readback.Value{
		{Key: "{t}a", Name: "x"}: {Err: errors.New("NOPERM")},
		{Key: "{t}b", Name: "x"}: {Bytes: []byte("7")},
		{Key: "{t}c", Name: "x"}: {Bytes: []byte("4")},
	}}
	var writes []string
	for range 4 {
		writes = append(writes, "HINCRBY {t}a x 1", "HINCRBY {t}b x 7", "HINCRBY {t}b y 1", "HINCRBY {t}c x 1")
	}
	if got := node.readAfter(t, writes...); got.Keys != 3 || got.Lost != 1 || got.FurtherLost != 6 || got.Unchecked != 1 {
		t.Errorf("got %+v, want one key that is unchecked, one that lacks 3+4 increments, and one that is whole", got)
	}
}

func TestTheLengthsOfMovedCollectionsAreRead(t *testing.T) {
	for name, test := range map[string]struct {
		length        readback.Value
		lost, renewed int64
	}{
		"whole":     {length: readback.Value{Bytes: []byte("3")}},
		"short":     {length: readback.Value{Bytes: []byte("1")}, lost: 1},
		"forbidden": {length: readback.Value{Err: errors.New("NOPERM")}, renewed: 1},
	} {
		node := scriptedNode{
			preload: []string{"SADD {t}s a b c"},
			fields:  map[readback.Field]readback.Value{{Key: "{t}s", SizeOf: rdb.Set}: test.length},
		}
		got := node.readAfter(t, "SADD {t}s a")
		if got.Keys != 1 || got.Lost != test.lost || got.Renewed != test.renewed || got.Unchecked != test.renewed {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
