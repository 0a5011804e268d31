package diff

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/gate"
)

// collections describes keys of one size, and the used_memory of their server.
type collections struct {
	keys      uint64
	eachBytes uint64 // the size of a key, as the dump or MEMORY USAGE tells it
	usedBytes uint64 // used_memory
}

func (c collections) read(r *Reading, kind rdb.Kind, live bool) *Reading {
	s := &keyset.Summary{HasBytes: true}
	s.Keys = c.keys
	s.Bytes = c.keys * c.eachBytes
	s.Values.Kinds[kind][0] = keyset.Total{Keys: s.Keys, Bytes: s.Bytes}
	visit := r.Visit()
	for i := range c.keys {
		k := measured(fmt.Sprint("user:", i), c.eachBytes, 0)
		k.Kind = kind
		visit(&k)
	}
	note := keyset.Note{Format: keyset.RDB, DBs: []keyset.Database{{Keys: int64(s.Keys), Bytes: s.Bytes}}}
	note.Dump.UsedMemory = c.usedBytes
	note.Dump.Version = 12
	if live {
		server := footprint.Server{Used: c.usedBytes, Keys: s.Bytes, Compared: true, Miscounts: true}
		note = keyset.Note{Format: keyset.Live, Servers: []footprint.Server{server}}
	}
	s.Inputs = []keyset.Note{note}
	r.Summary = s
	return r
}

// TestUsedMemoryWitnessesTheGrowthOfCollections compares one dump with several servers, a day later.
// witness.go states the rule, and works through the rows whose keys have 6 kB.
func TestUsedMemoryWitnessesTheGrowthOfCollections(t *testing.T) {
	dump := collections{keys: 500, eachBytes: 4000, usedBytes: 4e6}
	type outcome struct {
		growthBytes float64
		hasForecast bool
		gatesPass   bool // all of them; otherwise none may
	}
	for name, c := range map[string]struct {
		kind   rdb.Kind
		server collections
		want   outcome
	}{
		"unchanged sets": { // used_memory shows the larger sizes to be a miscount
			kind:   rdb.Set,
			server: collections{keys: 500, eachBytes: 6000, usedBytes: 4.001e6},
			want:   outcome{growthBytes: 0, hasForecast: true, gatesPass: true},
		},
		"unchanged streams": { // used_memory shows the smaller sizes to be a miscount
			kind:   rdb.Stream,
			server: collections{keys: 500, eachBytes: 300, usedBytes: 4.001e6},
			want:   outcome{growthBytes: 0, hasForecast: true, gatesPass: true},
		},
		"a first reading": { // the reader's buffers explain 250 kB, and the sizes hint at no growth
			kind:   rdb.Hash,
			server: collections{keys: 500, eachBytes: 3900, usedBytes: 4.25e6},
			want:   outcome{growthBytes: 0, hasForecast: true, gatesPass: true},
		},
		"growth like an error": { // used_memory confirms the sizes
			kind:   rdb.Hash,
			server: collections{keys: 500, eachBytes: 6000, usedBytes: 5.02e6},
			want:   outcome{growthBytes: 1e6, hasForecast: true, gatesPass: false},
		},
		"growth like noise": { // 390 kB stay in doubt, which is more than the gates allow
			kind:   rdb.Hash,
			server: collections{keys: 500, eachBytes: 6000, usedBytes: 4.39e6},
			want:   outcome{growthBytes: 0, hasForecast: true, gatesPass: false},
		},
		"undercounted growth": { // the sizes show only 0.8 MB, so used_memory takes their place
			kind:   rdb.Hash,
			server: collections{keys: 500, eachBytes: 5600, usedBytes: 5.3e6},
			want:   outcome{growthBytes: 1.3e6, hasForecast: true, gatesPass: false},
		},
		"overcounted growth": { // the sizes show 2.5 MB, so used_memory takes their place
			kind:   rdb.Set,
			server: collections{keys: 500, eachBytes: 9000, usedBytes: 5.2e6},
			want:   outcome{growthBytes: 1.2e6, hasForecast: true, gatesPass: false},
		},
		"more streams": { // 200 new keys count at the dump's 4 kB
			kind:   rdb.Stream,
			server: collections{keys: 700, eachBytes: 300, usedBytes: 4.8e6},
			want:   outcome{growthBytes: 0.8e6, hasForecast: true, gatesPass: false},
		},
		"more streams, less buffer": { // no miscount explains new keys, so they count even if used_memory gains less
			kind:   rdb.Stream,
			server: collections{keys: 700, eachBytes: 300, usedBytes: 4.2e6},
			want:   outcome{growthBytes: 0.8e6, hasForecast: true, gatesPass: false},
		},
		"another server": { // no miscount explains the loss of used_memory, so it is no witness
			kind:   rdb.Hash,
			server: collections{keys: 500, eachBytes: 6000, usedBytes: 3.1e6},
			want:   outcome{growthBytes: 0, hasForecast: false, gatesPass: false},
		},
	} {
		o := Options{Interval: 24 * time.Hour, Node: &size.Node{MemoryBytes: 14e6}}
		for _, text := range []string{"growth < 10%", "full > 30d", "headroom > 30d"} {
			g, err := GateMetrics.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			o.Gates = append(o.Gates, g)
		}
		older := dump.read(NewReading(), c.kind, false)
		r, err := New(older, c.server.read(older.Next(), c.kind, true), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Growth != c.want.growthBytes || r.Trend.Lasting.Bytes != c.want.growthBytes || (r.Forecast != nil) != c.want.hasForecast {
			t.Errorf("%s: growth %.0f, lasting %.0f, forecast %+v", name, r.Growth, r.Trend.Lasting.Bytes, r.Forecast)
		}
		for _, g := range r.Gates {
			if (g.Outcome == gate.Held) != c.want.gatesPass {
				t.Errorf("%s: %+v", name, g)
			}
		}
	}
}

func TestTheHeadlineDeniesNoGrowthThatIsInDoubt(t *testing.T) {
	for name, c := range map[string]struct {
		server collections
		want   string
	}{
		"a first reading": {
			server: collections{keys: 500, eachBytes: 4000, usedBytes: 4.25e6},
			want:   "Nothing has grown",
		},
		"slightly longer values": {
			server: collections{keys: 500, eachBytes: 4600, usedBytes: 4.55e6},
			want:   "their values may have grown",
		},
		"much longer values": {
			server: collections{keys: 500, eachBytes: 6000, usedBytes: 5.25e6},
			want:   "their values may have grown",
		},
	} {
		before := collections{keys: 500, eachBytes: 4000, usedBytes: 4e6}
		r := compareForADay(t, rdb.Hash, before, c.server, func(dump, server *keyset.Summary) {
			dump.Values.Kinds[rdb.Hash][0].Elements = 5000
			server.Values.Kinds[rdb.Hash][0].Elements = 5000
			server.Inputs[0].Servers[0].Miscounts = true
		})
		if headline := r.headline()[0].Text; !strings.Contains(headline, c.want) {
			t.Errorf("%s: %q, want %q", name, headline, c.want)
		}
	}
}
