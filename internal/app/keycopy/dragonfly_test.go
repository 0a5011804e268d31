package keycopy

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
)

// TestFinishedMigrationOfDragonfly copies a cluster in which both sides of a
// finished migration hold its keys, and the destination has no other slots.
func TestFinishedMigrationOfDragonfly(t *testing.T) {
	target := start(t)
	ctx := t.Context()
	d := scripted.StartDragonfly(t, 2, 0)
	d.States = []string{"FINISHED"}
	source := nodes.New(nodes.Options{Cluster: true}, d.Nodes)
	defer source.Close()
	owners := slot.NewTopology(slot.DefaultCount, d.Nodes)
	owners.SetRange(slot.Range{Last: slot.Slot(slot.DefaultCount - 1)}, 0)
	config, err := nodes.DflyConfig{Topology: owners, Migrations: []nodes.DflyMigration{
		{From: 0, To: 1, Ranges: []slot.Range{{}}, Port: d.Nodes[1].Port},
	}}.JSON(slot.DefaultCount)
	d.Put(0, "{3560}old", "1") // in slot 0
	_, errTo := source.Do(ctx, 1, "DFLYCLUSTER", "CONFIG", config)
	_, errFrom := source.Do(ctx, 0, "DFLYCLUSTER", "CONFIG", config)
	_, errStatus := source.Do(ctx, 0, "DFLYCLUSTER", "SLOT-MIGRATION-STATUS")
	if err := errors.Join(err, errTo, errFrom, errStatus); err != nil {
		t.Fatal(err)
	}
	d.Put(1, "{3560}new", "2")

	s := mustCopy(t, Running(source), target.nodes(), Options{Verify: true})
	if s.Keys != 2 || s.Verified.Same != 2 || target.Text("DBSIZE") != "2" {
		t.Errorf("%d keys copied, %+v; want 2 keys, each compared once", s.Keys, s.Verified)
	}
	if err := askFunctions(ctx, source, 0, nil); err != nil {
		t.Errorf("a Dragonfly has no functions, but: %v", err)
	}
}

// TestExpiringMembersAreNotGathered checks that a set is read in pieces only if
// its members are known not to expire.
func TestExpiringMembersAreNotGathered(t *testing.T) {
	const unknown, forbidden = "-ERR unknown command\r\n", "-NOPERM this user has no permissions\r\n"
	type answers struct{ fieldTTL, expireTime string }
	for answer, want := range map[answers]bool{
		{unknown, unknown}:                           true,
		{":-1\r\n", unknown}:                         true,
		{":4996\r\n", unknown}:                       false,
		{forbidden, unknown}:                         false,
		{unknown, "*2\r\n:-1\r\n:-2\r\n"}:            true,
		{unknown, "*2\r\n:-1\r\n:4000000000000\r\n"}: false,
		{unknown, forbidden}:                         false,
	} {
		server := scripted.Start(t, 1, func(_ int, words []string) []byte {
			switch words[0] {
			case "TYPE":
				return resp.AppendSimple(nil, "set")
			case "SSCAN":
				return scripted.List(resp.AppendBulk(nil, "0"), scripted.Fields("a", "b"))
			case "FIELDTTL":
				return []byte(answer.fieldTTL)
			case "SPEXPIRETIME":
				return []byte(answer.expireTime)
			case "EXEC":
				return scripted.List(resp.AppendInt(nil, 2))
			}
			return scripted.OK()
		})
		l, err := dial(t.Context(), targets.Access{}, server.Nodes[0].Addr())
		if err != nil {
			t.Fatal(err)
		}
		payload, err := l.gather([]byte("set"), 0, func(int, int) error { return nil })
		l.Close()
		if err != nil || (payload != nil) != want {
			t.Errorf("the server answers %q: gathered %q, %v; want pieces: %t", answer, payload, err, want)
		}
	}
}

func TestFilesOfDragonfly(t *testing.T) {
	const (
		head = "REDIS0009\xfa\x06df-ver\ndf-v1.40.1"
		key  = "\x00\x01a\x01b"
		end  = "\xff\x00\x00\x00\x00\x00\x00\x00\x00\xab\xab" // no checksum, then padding
	)
	for _, c := range []struct{ name, file, says string }{
		{"RDB", head + key + end, ""},
		{"no keys", head + end, ""},
		{"summary", head + "\xfa\x0bshard-count\xc0\x01" + end, rdb.ErrSummary.Error()},
		{"damaged frame", head + key + "\xca\x05bytes" + end, "Nothing of it was copied"},
		{"cut off", head + key + key[:3], "Nothing of it was copied"},
	} {
		_, err := checkDragonflyFile(context.Background(), strings.NewReader(c.file), "dump.rdb", new(int64))
		if (err == nil) != (c.says == "") || err != nil && !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: error %v, want %q", c.name, err, c.says)
		}
	}
}

// TestShortenedTTLs checks that a copy is not done while Dragonfly has shortened an
// expiry.
func TestShortenedTTLs(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	latest := now.Add(product.Named("dragonfly").MaxTTL)
	var cut shortenedTTLs
	cut.note([]byte("near"), now.AddDate(8, 0, 0).UnixMilli(), latest)
	cut.note([]byte("far"), now.AddDate(9, 0, 0).UnixMilli(), latest)
	if found := judgeDone(&facts{cut: cut.tally()}); len(found) != 1 || !strings.Contains(found[0].text, `(1), such as that of "far"`) {
		t.Errorf("findings %+v, want one that names the key", found)
	}
	cut.note([]byte("far"), 0, latest)
	if found := judgeDone(&facts{cut: cut.tally()}); len(found) != 0 {
		t.Errorf("findings %+v after the expiry was removed, want none", found)
	}
}

// TestCopyOfASnapshot copies keys of several threads, and values that are in pieces.
func TestCopyOfASnapshot(t *testing.T) {
	target := start(t)
	snapshot := Files(testkit.Decoded(t, "../../redis/rdb/testdata/snapshots/lz4-default") + "/dump-summary.dfs")
	refused(t, snapshot, target.nodes(), Options{}, "1 key outside database 0")
	target.wantKeys(0)
	s := mustCopy(t, snapshot, target.nodes(), Options{Verify: true, Without: []string{Databases}, Kinds: []rdb.Kind{rdb.List, rdb.SortedSet}})
	if s.Verified.Same != 6 || target.Text("EXISTS", "list:big", "list:long", "list:small", "zset:long", "zset:small", "geo") != "6" {
		t.Errorf("%d keys copied, %+v; want 3 lists and 3 sorted sets", s.Keys, s.Verified)
	}
}
