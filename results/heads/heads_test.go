package heads

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// side is a system as a comparison names it, with what its record holds.
type side struct{ name, version, flags, strategy string }

func TestASingleRunHasItsFactsButNoFlags(t *testing.T) {
	rec := &results.Record{Command: []string{"loadgen", "--rate", "5k"}, Target: results.Target{Product: "redis", Version: "7"}, Nodes: make([]results.Node, 3)}
	if got := OfRuns([]*results.Record{rec})[0].String(); got != "Redis 7 (3 nodes)" {
		t.Errorf("got %q", got)
	}
}

func TestFlagsOfSeparateRunsOnlyTellEqualHeadsApart(t *testing.T) {
	run := func(version, line string) *results.Record {
		return &results.Record{Command: strings.Fields(line), Target: results.Target{Product: "redis", Version: version}}
	}
	all := OfRuns([]*results.Record{run("7", "loadgen --rate 5 -P 2"), run("8", "loadgen -P 2 --rate 9"), run("8", "loadgen -P 2")})
	if got := strings.Join(lists.Map(all, Head.String), " | "); got != "Redis 7 | Redis 8 (--rate 9) | Redis 8" {
		t.Errorf("got %q", got)
	}
}

func TestSidesAreNamedByWhatTellsThemApart(t *testing.T) {
	const old, other = "--binary /opt/old", "--binary /opt/other"
	for want, sides := range map[string][]side{
		"Redis 7 | Redis 8 (key by key) | Redis 8 (atomic)": {
			{"local:redis --strategy key-by-key", "7", "", "key-by-key"},
			{"local:redis " + other + " --strategy key-by-key", "8", other, "key-by-key"},
			{"local:redis " + other + " --strategy atomic", "8", other, "atomic"},
		},
		"Redis 8 (--binary /opt/old) | Redis 8 (--binary /opt/other)": {{"local:redis " + old, "8", old, ""}, {"local:redis " + other, "8", other, ""}},
		"Redis 8 (#1) | Redis 8 (#2)":                                 {{"local:redis", "8", "", ""}, {"local:redis (2)", "8", "", ""}},
		"before | Redis 8 (-P 4)":                                     {{"before", "8", "", ""}, {"-P 4", "8", "-P 4", ""}},
		"Redis 7 | Redis 8 (-P 4 -c 2)":                               {{"redis 7", "7", "", ""}, {"local:redis -P 4 -c 2", "8", "", ""}}, // an older record
	} {
		runs := lists.Map(sides, func(s side) *results.Record {
			rec := &results.Record{
				Config: results.Config{Target: "local:redis", SystemFlags: strings.Fields(s.flags), ServerArgs: []string{"hz 50"}},
				Target: results.Target{Product: "redis", Version: s.version}, Nodes: make([]results.Node, 3),
			}
			if s.strategy != "" {
				rec.Migrations = []results.Migration{{Strategy: s.strategy}}
			}
			return rec
		})
		all := OfSides(lists.Map(sides, func(s side) string { return s.name }), runs)
		if got := strings.Join(lists.Map(all, Head.String), " | "); got != want || !slices.Equal(all[1].Shared, []string{"3 nodes", "hz 50"}) {
			t.Errorf("got %q, which share %q; want %q", got, all[1].Shared, want)
		}
		if whole := all[1].Whole(); !strings.Contains(whole, "(3 nodes, hz 50") {
			t.Errorf("got %q, want all facts", whole)
		}
	}
}
