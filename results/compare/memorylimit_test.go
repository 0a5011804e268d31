package compare

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

func TestUnequalMemoryIsNoticed(t *testing.T) {
	each := func(nodes, megabytes int) *results.Record {
		return &results.Record{
			Nodes:  make([]results.Node, nodes),
			Target: results.Target{Product: "redis", Launched: true, Settings: map[string]string{"maxmemory": fmt.Sprint(megabytes * 1e6)}},
		}
	}
	with := func(r *results.Record, change func(*results.Record)) *results.Record {
		change(r)
		return r
	}
	total := func(nodes, megabytes int) *results.Record {
		return with(each(nodes, megabytes/nodes), func(r *results.Record) { r.Config.TotalMemoryBytes = int64(megabytes) * 1e6 })
	}
	for name, c := range map[string]struct {
		records []*results.Record
		want    string
	}{
		"a sweep":         {[]*results.Record{each(2, 8), each(8, 8), each(1, 8), each(4, 8)}, "64.0 MB in all (8 servers), and another 8.00 MB (1 server)"},
		"replicas":        {[]*results.Record{each(3, 8), with(each(3, 8), func(r *results.Record) { r.Target.Replicas = 3 })}, "48.0 MB in all (6 servers)"},
		"one is divided":  {[]*results.Record{each(4, 8), total(1, 8)}, "32.0 MB in all"},
		"divided by hand": {[]*results.Record{each(4, 2), each(1, 8)}, ""},
		"a question":      {[]*results.Record{each(4, 2), each(4, 8)}, ""},
		"two totals":      {[]*results.Record{total(4, 8), total(1, 16)}, ""},
		"no limit":        {[]*results.Record{each(4, 0), each(1, 0)}, ""},
		"existing":        {[]*results.Record{each(4, 8), with(each(1, 8), func(r *results.Record) { r.Target.Launched = false })}, ""},
		"Dragonfly's own": {[]*results.Record{each(4, 8), with(each(1, 9000), func(r *results.Record) { r.Target.Product = "dragonfly" })}, ""},
	} {
		var sides []Side
		for i, r := range c.records {
			sides = append(sides, Side{Name: fmt.Sprint(i), Runs: []Run{{Record: r}}})
		}
		got := strings.Join(RunNotices(sides).Of(notice.Kind{Code: "memory_limit_differs"}).Texts(), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
