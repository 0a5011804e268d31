package tend

import (
	"strings"
	"testing"

	"slotbench/targets"
)

func TestHeadroom(t *testing.T) {
	const mib = 1 << 20
	node := func(used, limit, evicted int64) targets.NodeStats {
		return targets.NodeStats{Addr: "a:1", UsedBytes: used * mib, LimitBytes: limit * mib, Evicted: evicted, Policy: "allkeys-lru"}
	}
	for name, test := range map[string]struct {
		last, now targets.NodeStats
		want      string // part of the expected reason; "": no reason
	}{
		"enough room":                {node(10, 100, 7), node(11, 100, 7), ""},
		"no limit":                   {node(10, 0, 7), node(900, 0, 7), ""},
		"evicts":                     {node(10, 100, 7), node(11, 100, 9), "evicted 2 keys"},
		"nearly full":                {node(99, 100, 7), node(99, 100, 7), ""},
		"full":                       {node(99, 100, 7), node(100, 100, 7), "left of its maxmemory"},
		"full before the next check": {node(50, 100, 7), node(80, 100, 7), "left of its maxmemory"},
	} {
		if got := Crowding(node(10, 100, 7), test.last, test.now); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: Crowding = %q, want %q", name, got, test.want)
		}
	}
}
