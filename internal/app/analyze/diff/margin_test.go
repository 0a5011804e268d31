package diff

import (
	"fmt"
	"testing"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/gate"
)

// group describes some keys of one size, which are named after their type. Collections
// of 10 kB or more are hash tables.
type group struct {
	db         int
	kind       rdb.Kind
	keys, each uint64
}

// readGroups reads an RDB file or a scan of a server with a used_memory, which is 0 if it is unknown.
func readGroups(r *Reading, groups []group, usedBytes uint64, live bool) *Reading {
	const tableBytes = 18
	s := &keyset.Summary{HasBytes: true}
	s.Values.HasKinds = true
	visit := r.Visit()
	for _, g := range groups {
		encoding := rdb.EncodingListpack
		if g.each >= 10_000 {
			encoding = rdb.EncodingHashtable
		}
		for range g.keys {
			k := measured(fmt.Sprintf("%v:%d", g.kind, s.Keys), g.each, 0)
			k.Kind = g.kind
			k.DB = g.db
			k.HasDB = true
			visit(&k)
			s.Keys++
		}
		s.Bytes += g.keys * g.each
		s.Values.Kinds[g.kind][encoding].Keys += g.keys
		s.Values.Kinds[g.kind][encoding].Bytes += g.keys * g.each
	}
	s.TableBytes = s.Keys * tableBytes
	note := keyset.Note{Format: keyset.RDB, DBs: []keyset.Database{{Keys: int64(s.Keys), Bytes: s.Bytes, TableBytes: s.TableBytes}}}
	note.Dump = rdb.Info{Version: 10, UsedMemory: usedBytes}
	if live {
		s.Measured = s.Keys
		server := footprint.Server{Used: usedBytes, Base: emptyBytes, Keys: s.Bytes, Entries: s.TableBytes, Compared: usedBytes > 0}
		server.Unexplained = int64(usedBytes) - emptyBytes - int64(s.Bytes)
		note = keyset.Note{Format: keyset.Live, Servers: []footprint.Server{server}}
	}
	s.Inputs = []keyset.Note{note}
	r.Summary = s
	return r
}

const emptyBytes = 1_000_000

// Each file has 10 MB of keys. usedBytes holds the used_memory beside the empty server, before and after.
func TestAGateHoldsOverTheWholeMargin(t *testing.T) {
	const mb = 1_000_000
	strings := func(each uint64) group { return group{0, rdb.String, 1000, each} }
	tables := func(each uint64) group { return group{0, rdb.Set, 100, each} }
	packed := func(each uint64) group { return group{0, rdb.Hash, 2000, each} }
	for name, c := range map[string]struct {
		file, scan  group
		usedBytes   [2]uint64
		scanIsOld   bool
		growthBytes float64
		outcome     string
	}{
		"unchanged strings":                 {strings(10_000), strings(10_000), [2]uint64{10 * mb, 10 * mb}, false, 0, gate.Held},
		"the same without used_memory":      {strings(10_000), strings(10_000), [2]uint64{}, false, 0, gate.Held},
		"strings have no margin":            {strings(10_000), strings(10_800), [2]uint64{}, false, 800_000, gate.Broken},
		"freed buffers hide no growth":      {strings(10_000), strings(10_900), [2]uint64{22 * mb, 10_900_000}, false, 0, gate.CannotTell},
		"unused room is no growth":          {strings(10_000), strings(16_000), [2]uint64{16 * mb, 16 * mb}, false, 0, gate.CannotTell},
		"nor do smaller strings":            {strings(10_000), strings(9_984), [2]uint64{10 * mb, 10 * mb}, false, -16_000, gate.Held},
		"packed values within their margin": {packed(5000), packed(5050), [2]uint64{}, false, 0, gate.Held},
		"packed values beyond it":           {packed(5000), packed(5500), [2]uint64{}, false, mb, gate.Broken},
		"tables that a scan undercounts":    {tables(100_000), tables(86_000), [2]uint64{10 * mb, 10 * mb}, false, 0, gate.Held},
		"the same, but they have grown":     {tables(100_000), tables(99_000), [2]uint64{10 * mb, 11_500_000}, false, 0, gate.CannotTell},
		"and buffers hide that":             {tables(100_000), tables(99_000), [2]uint64{12 * mb, 11_500_000}, false, 0, gate.CannotTell},
		"tables without used_memory":        {tables(100_000), tables(100_000), [2]uint64{}, false, 0, gate.CannotTell},
		"tables that used_memory confirms":  {tables(100_000), tables(120_000), [2]uint64{10 * mb, 12 * mb}, false, 0, gate.CannotTell},
		"tables that have doubled":          {tables(100_000), tables(200_000), [2]uint64{10 * mb, 20 * mb}, false, 10 * mb, gate.Broken},
		"a scan before a file":              {strings(10_000), strings(10_000), [2]uint64{10 * mb, 10 * mb}, true, 0, gate.Held},
		"its unused room hides a growth":    {strings(10_000), strings(10_000), [2]uint64{10 * mb, 16 * mb}, true, 0, gate.Broken},
	} {
		used := c.usedBytes
		if used[0] > 0 {
			used = [2]uint64{used[0] + emptyBytes, used[1] + emptyBytes}
		}
		before, after := c.file, c.scan
		if c.scanIsOld {
			before, after = after, before
		}
		older := readGroups(NewReading(), []group{before}, used[0], c.scanIsOld)
		newer := readGroups(older.Next(), []group{after}, used[1], !c.scanIsOld)
		limit, err := GateMetrics.Parse("growth < 5%")
		if err != nil {
			t.Fatal(err)
		}
		r, err := New(older, newer, Options{Gates: []gate.Gate{limit}})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if r.Growth != c.growthBytes || r.Gates[0].Outcome != c.outcome {
			t.Errorf("%s: a growth of %.0f, and the gate has %+v; want %.0f and %s", name, r.Growth, r.Gates[0], c.growthBytes, c.outcome)
		}
	}
}

// OLD counts 270 streams of 10 kB with 40 kB each. NEW has 500 of them, and their true size.
func TestNewStreamsDoNotGetAnOverstatedSize(t *testing.T) {
	var j judge
	j.margins.byType[rdb.Stream] = rdb.MostPendingShare * 270 * 40_000
	if byKeys, bySize := j.split(rdb.Stream, 270, 500, 270*40_000, 500*10_000); byKeys != 230*10_000 || bySize != 0 {
		t.Errorf("%g bytes by the number of keys and %g by their size, want 2.3 MB and none", byKeys, bySize)
	}
}

func TestNoLossExceedsOld(t *testing.T) {
	r := &Report{}
	r.byBytes = true
	r.Old.Bytes = 40e6
	r.Old.Usages = []size.Usage{{KeysBytes: 40e6, DataBytes: 10e6}}
	if loss, gain := r.shareOfOld(-20e6), r.shareOfOld(5e6); loss != -0.5 || gain != 0.5 {
		t.Errorf("got %g and %g; want a loss of half of the sizes, and a gain of half of the real memory", loss, gain)
	}
}
