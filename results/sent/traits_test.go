package sent

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/facets"
	"slotbench/results/tables"
)

func plainRun() *results.Record {
	operations := []any{
		map[string]any{"command": "SET"},
		map[string]any{"command": "GET", "weight": 3.0},
	}
	return &results.Record{Name: "mine", Config: results.Config{
		Workload: map[string]any{"operations": operations, "families": []any{map[string]any{"name": "k"}}},
		Driver:   results.DriverWire, Keys: 200, ValueBytes: 64, Connections: 5, Pipeline: 1, RatePerSec: 700,
	}}
}

// namedFacets changes each facet that has a trait, and gives the words for it.
var namedFacets = map[string]struct {
	change func(*results.Record)
	want   string
}{
	"workload":                {func(r *results.Record) { r.Name = "other" }, "other"},
	"keys":                    {func(r *results.Record) { r.Config.Keys = 1 }, "1 key"},
	"connections":             {func(r *results.Record) { r.Config.Connections = 9 }, "9 clients"},
	"pipeline":                {func(r *results.Record) { r.Config.Pipeline = 8 }, "pipeline 8"},
	"rate":                    {func(r *results.Record) { r.Config.RatePerSec = 20 }, "at 20 ops/s"},
	"replicas waited for":     {func(r *results.Record) { r.Config.WaitReplicas = 2 }, "WAIT for 2 replicas"},
	"fill misses":             {func(r *results.Record) { r.Config.FillMisses = true }, "misses are filled"},
	"requests per connection": {func(r *results.Record) { r.Config.ReconnectEvery = 30 }, "a new connection after 30 requests"},
	"ramp of connections":     {func(r *results.Record) { r.Config.RampSeconds = 2 }, "clients begin over 2.00 s"},
	"wait time":               {addWaitTime, "wait time 500ms-2s"},
	"driver":                  {func(r *results.Record) { r.Config.Driver = "go-redis" }, "driver go-redis"},
}

func addWaitTime(r *results.Record) {
	r.Config.WaitTime = &results.WaitTime{MinSeconds: 0.5, MaxSeconds: 2}
}

// unnamedFacets lists the facets of the load that are no traits, by the reason.
var unnamedFacets = map[string][]string{
	"reports give the time that was measured":    {"requests", "duration", "warm-up"},
	"it is a detail of a trait":                  {"arrival", "rate from", "wait for replicas"},
	"events have rows of their own":              {"events", "slots to migrate", "migrate at", "strategy"},
	"a replay has a section on what it has sent": {"--amplify", "--limit", "--fill"},
}

func TestEachFacetOfTheLoadIsATrait(t *testing.T) {
	for _, f := range facets.Of(&results.Record{Config: results.Config{MigrateSlots: 1}, Migrations: []results.Migration{{}}}) {
		_, known := namedFacets[f.Path]
		for _, paths := range unnamedFacets {
			known = known || slices.Contains(paths, f.Path)
		}
		if f.Kind == facets.Load && !known {
			t.Errorf("no report names %q: give it a row in loadTraits and namedFacets, or a reason in unnamedFacets", f.Path)
		}
	}
	for path, facet := range namedFacets {
		changed := plainRun()
		facet.change(changed)
		if got := Shared(Differing(Traits(Load), plainRun(), changed), changed); got != facet.want {
			t.Errorf("%s: got %q, want %q", path, got, facet.want)
		}
	}
}

func TestShared(t *testing.T) {
	other := plainRun()
	other.Config.ValueBytes = 900
	other.Config.FillMisses = true
	for want, runs := range map[string][]*results.Record{
		"mine, 75 % GET, 25 % SET, 200 keys, values of 64 B, 5 clients, pipeline 1, at 700 ops/s": {plainRun()},
		"mine, 75 % GET, 25 % SET, 200 keys, 5 clients, pipeline 1, at 700 ops/s":                 {other, plainRun(), other},
		"": {{}},
	} {
		if got := Shared(Traits(Load), runs...); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestColumns(t *testing.T) {
	waiting := plainRun()
	addWaitTime(waiting)
	waiting.Config.ReconnectEvery = 30
	waiting.ReachableKeys = new(int64(1))
	var got strings.Builder
	err := output.WriteFields(&got, [][]human.Field{Fields(plainRun()), Fields(waiting), Fields(&results.Record{})})
	const want = `mix,keys,popularity,value_bytes,pipeline,wait_time_s,reconnect_every,fill_misses,wait_replicas,driver
"75 % GET, 25 % SET",200,uniform,64,1,0,0,false,0,wire
"75 % GET, 25 % SET",1,uniform,64,1,1.25,30,false,0,wire
,,,,,,,,,
`
	if err != nil || got.String() != want {
		t.Errorf("%v; got\n%swant\n%s", err, &got, want)
	}
	for _, trait := range loadTraits {
		if trait.column != "" && !slices.Contains(tables.Columns(), trait.column) {
			t.Errorf("tables.Columns lacks %s", trait.column)
		}
	}
}
