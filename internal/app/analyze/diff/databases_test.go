package diff

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

// group describes some keys of one size, which are named after their type.
type group struct {
	db         int
	kind       rdb.Kind
	keys, each uint64
}

// readGroups reads a dump, or a server that miscounts collections.
func readGroups(r *Reading, groups []group, usedBytes uint64, live bool) *Reading {
	s := collections{usedBytes: usedBytes}.read(r, rdb.String, live).Summary
	visit := r.Visit()
	for _, g := range groups {
		for range g.keys {
			k := measured(fmt.Sprintf("%v:%d", g.kind, s.Keys), g.each, 0)
			k.Kind = g.kind
			k.DB = g.db
			k.HasDB = true
			visit(&k)
			s.Keys++
			s.Bytes += g.each
			total := &s.Values.Kinds[g.kind][0]
			total.Keys++
			total.Elements++
			total.Bytes += g.each
		}
	}
	if live {
		s.Measured = s.Keys
		s.Inputs[0].Servers[0] = footprint.Server{Used: usedBytes, Keys: s.Bytes, Compared: true, Miscounts: true}
	} else {
		s.Inputs[0].DBs = []keyset.Database{{Keys: int64(s.Keys), Bytes: s.Bytes}}
	}
	return r
}

func TestDatabasesOfADumpAndAServer(t *testing.T) {
	for name, c := range map[string]struct {
		dump, server []group
		truths       [2]float64 // the growth of each database
		want         string
	}{
		"small keys join large ones": {
			[]group{{0, rdb.String, 100, 1000}, {1, rdb.String, 100, 50000}},
			[]group{{0, rdb.String, 400, 1000}, {1, rdb.String, 100, 50000}, {1, rdb.String, 15, 32}},
			[2]float64{300e3, 480}, "Database 0 grew: +300 kB ± 26.6 kB, but database 1 may have grown more.",
		},
		"hashes grow within the tolerance": {
			[]group{{0, rdb.String, 100, 1000}, {1, rdb.Hash, 60, 70000}},
			[]group{{0, rdb.String, 300, 1000}, {1, rdb.Hash, 60, 85000}},
			[2]float64{200e3, 300e3}, "but database 1 may have grown more.",
		},
		"a clear leader": {
			[]group{{0, rdb.String, 100, 1000}, {1, rdb.Stream, 10, 4300}},
			[]group{{0, rdb.String, 900, 1000}, {1, rdb.Stream, 10, 300}},
			[2]float64{800e3, 0}, "Database 0 grew: +800 kB ± 26.6 kB.",
		},
		"only a database shows the growth": {
			[]group{{0, rdb.String, 900, 10000}, {1, rdb.String, 300, 100}},
			[]group{{0, rdb.String, 900, 10000}, {1, rdb.String, 300, 1000}},
			[2]float64{0, 270e3}, "The number of keys has not changed. Database 1 grew: +270 kB",
		},
		"strings grow beside miscounted collections": {
			[]group{{0, rdb.String, 3000, 1560}, {1, rdb.Set, 20, 200e3}},
			[]group{{0, rdb.String, 3000, 1816}, {1, rdb.Set, 20, 240e3}},
			[2]float64{768e3, 0}, "+768 kB by used_memory",
		},
	} {
		const usedBytes = 10e6
		older := readGroups(NewReading(), c.dump, usedBytes, false)
		newer := readGroups(older.Next(), c.server, uint64(usedBytes+c.truths[0]+c.truths[1]), true)
		r, err := New(older, newer, Options{})
		if err != nil || len(r.Databases) != len(c.truths) {
			t.Fatalf("%s: %+v, error %v", name, r, err)
		}
		for _, db := range r.Databases {
			difference := math.Abs(float64(db.NewBytes) - float64(db.OldBytes))
			if math.Abs(db.Growth-c.truths[db.DB]) > db.Error || math.Abs(db.Growth) > difference {
				t.Errorf("%s: got %+v for a growth of %.0f", name, db, c.truths[db.DB])
			}
		}
		var lead []string
		for _, line := range r.Document().Sections[0].Lead {
			lead = append(lead, line.Text)
		}
		if got := strings.Join(lead, " "); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
