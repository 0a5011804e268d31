package assess

import (
	"testing"

	"slotbench/results"
)

func TestMemoryPerKeyIsThatOfThePreload(t *testing.T) {
	const keys = 10_000
	run := func(change func(*results.Record)) *results.Record {
		rec := &results.Record{
			Config:  results.Config{Keys: keys, Connections: 10},
			Target:  results.Target{Launched: true},
			Preload: &results.Phase{Requests: keys},
			Nodes: []results.Node{{
				Growth:        &results.Growth{Keys: keys, Bytes: 400 * keys},
				PreloadGrowth: &results.Growth{Keys: keys, Bytes: 300 * keys},
			}},
		}
		change(rec)
		return rec
	}
	usual := run(func(*results.Record) {})
	for name, c := range map[string]struct {
		rec  *results.Record
		want float64
	}{
		"a preload":                        {usual, 300},
		"an older record":                  {run(func(r *results.Record) { r.Nodes[0].PreloadGrowth = nil }), 400},
		"a copy for a comparison with one": {WithoutPreloadGrowth(usual), 400},
		"a node that joined":               {run(func(r *results.Record) { r.Nodes = append(r.Nodes, results.Node{Joined: true}) }), 300},
		"many clients of an existing server": {run(func(r *results.Record) {
			r.Target.Launched = false
			r.Config.Connections = 1000
		}), 300},
	} {
		m := Named("memory.key")
		if got, _ := m.Value(c.rec); got != c.want {
			t.Errorf("%s: got %g B, want %g", name, got, c.want)
		}
		if mixed := MixKeyMemoryMethods([]*results.Record{usual, c.rec}); mixed != (c.want != 300) {
			t.Errorf("%s: the methods are mixed: %t", name, mixed)
		}
	}
}
