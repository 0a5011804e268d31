package memoryfit

import (
	"math"
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestWhatAReaderMayTake(t *testing.T) {
	const mb = 1e6
	for name, c := range map[string]struct {
		differs      string
		replies      float64
		costs, grave bool
	}{
		"no limit":          {"maxmemory:0", math.Inf(1), false, false},
		"a quarter free":    {"used_memory:150000000", 25 * mb, false, false},
		"replicas' buffers": {"mem_not_counted_for_evict:50000000", 25 * mb, false, false},
		"growing backlog":   {"used_memory:150000000 repl_backlog_active:1 repl_backlog_size:10000000", 20 * mb, false, false},
		"full cache":        {"", 1.4 * mb, true, false},
		"large backlog":     {"repl_backlog_size:2100000", 1.4 * mb, true, true},
		"refuses writes":    {"maxmemory_policy:noeviction", spareBytes, true, true},
		"nothing to evict":  {"maxmemory_policy:volatile-lru db0:keys=9,expires=0", spareBytes, true, true},
		"keys that expire":  {"maxmemory_policy:volatile-lru db0:keys=9,expires=9", 1.4 * mb, true, false},
		"hidden limit":      {"maxmemory:", unknownReplyBytes, true, false},
	} {
		const full = "maxmemory:200000000 used_memory:200000000 maxmemory_policy:allkeys-lru repl_backlog_active:0 repl_backlog_size:1000000 "
		info := serverinfo.Parse("# Keyspace\r\n" + strings.ReplaceAll(full+c.differs, " ", "\r\n"))
		if got := Of(info.Stats(0)).ForReplies(); math.Round(got) != c.replies {
			t.Errorf("%s: %.0f bytes for replies, want %.0f", name, got, c.replies)
		}
		if cost, grave := BacklogCost("node", info); (cost != "") != c.costs || grave != c.grave {
			t.Errorf("%s: the backlog costs %q; grave: %v", name, cost, grave)
		}
	}
}
