package memoryfit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"slotbench/internal/base/host/hosttest"
	"slotbench/internal/redis/serverinfo"
)

// TestRoomBeforeEarlyEviction checks the room of a node that evicts below its
// maxmemory, by its used or its resident memory.
func TestRoomBeforeEarlyEviction(t *testing.T) {
	for _, c := range []struct{ used, rss, want int64 }{{700, 600, 100}, {700, 880, 20}, {850, 600, -50}, {700, -1, 100}} {
		node := serverinfo.Stats{LimitBytes: 1000, EvictsFromUsedBytes: 800, EvictsFromRSSBytes: 900, UsedBytes: c.used, RSSBytes: c.rss}
		if room, err := Of(node).Left(0).Get(); err != nil || room != float64(c.want) {
			t.Errorf("%d bytes used, %d resident: room for %v, %v; want %d", c.used, c.rss, room, err, c.want)
		}
	}
}

func TestCrowding(t *testing.T) {
	const mib = 1 << 20
	node := func(used, limit, evicted int64) serverinfo.Stats {
		return serverinfo.Stats{Addr: "a:1", UsedBytes: used * mib, LimitBytes: limit * mib, Evicted: evicted, Policy: "allkeys-lru"}
	}
	for name, test := range map[string]struct {
		last, now serverinfo.Stats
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

func TestFirstLimit(t *testing.T) {
	for name, c := range map[string]struct {
		maxmemory, osFree int64
		policy            string
		left              string
		fatal, budget     bool
	}{
		"only a container":      {0, 50, "noeviction", "50", true, true},
		"a large container":     {0, 2e9, "noeviction", "2e+09", true, false},
		"maxmemory comes first": {130, 50, "noeviction", "30", false, false},
		"a cache":               {130, 50, "allkeys-lru", "30", false, true},
		"maxmemory is too high": {900, 50, "allkeys-lru", "50", true, true},
		"a large cache":         {3e9, 2e9, "allkeys-lru", "2e+09", true, true},
		"hidden maxmemory":      {-1, 50, "", "unknown", false, false},
		"hidden, never evicts":  {-1, 50, "noeviction", "50", true, true},
	} {
		r := Of(serverinfo.Stats{UsedBytes: 100, LimitBytes: c.maxmemory, Policy: c.policy, OSLimitBytes: 4e9, OSFreeBytes: c.osFree})
		got := "unknown"
		if left, err := r.Safe(0).Get(); err == nil {
			got = fmt.Sprint(left)
		}
		if got != c.left || r.Fatal() != c.fatal || r.NeedsBudget() != c.budget {
			t.Errorf("%s: %s left, fatal %t, budget %t; want %+v", name, got, r.Fatal(), r.NeedsBudget(), c)
		}
	}
}

func TestExhausted(t *testing.T) {
	for _, c := range []struct {
		maxmemory, last, now int64
		stops                bool
	}{{0, 100, 80, false}, {0, 100, 70, true}, {60, 100, 70, false}, {0, -5, -1, true}} {
		node := func(free int64) serverinfo.Stats {
			return serverinfo.Stats{LimitBytes: c.maxmemory, OSLimitBytes: 1000, OSFreeBytes: free}
		}
		if got := Crowding(node(c.last), node(c.last), node(c.now)); (got != "") != c.stops {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// A writer whose every byte grows as much as it can ends just below the limit.
func TestBudgetFillsButNeverOverfills(t *testing.T) {
	node := serverinfo.Stats{LimitBytes: 10 << 20}
	b := Budget{Growth: 40}
	b.Renew(Of(node), 0)
	fitting := b.Fitting(slices.Repeat([]int64{100}, 10_000))
	for node.UsedBytes <= node.LimitBytes && b.Spend(100) {
		node.UsedBytes += 4000
		fitting--
	}
	if share := float64(node.UsedBytes) / float64(node.LimitBytes); share < 0.97 || share > 0.99 || fitting != 0 {
		t.Errorf("filled %.3f of the node, and Fitting is off by %d", share, fitting)
	}
	if b.Renew(Of(serverinfo.Stats{}), 0); !b.Spend(1 << 40) {
		t.Error("a node without a limit has no room")
	}
}

func TestLacking(t *testing.T) {
	const mib = 1 << 20
	root := fstest.MapFS{}
	for name, text := range map[string]string{
		"proc/meminfo":         "MemTotal: 67108864 kB\nMemAvailable: 1024000 kB\nSwapFree: 1024000 kB",
		"proc/self/mountinfo":  "1 0 0:1 / /g rw - cgroup2 cgroup2 rw",
		"proc/1/cgroup":        "0::/pod/a",
		"proc/2/cgroup":        "0::/pod/b",
		"proc/2/status":        "NSpid:\t2\t1",
		"proc/3/cgroup":        "0::/",
		"g/pod/memory.max":     fmt.Sprint(128 * mib),
		"g/pod/memory.current": fmt.Sprint(28 * mib),
	} {
		root[name] = &fstest.MapFile{Data: []byte(text)}
	}
	system := hosttest.System(t, root)
	for name, c := range map[string]struct {
		demands []Demand
		reclaim bool
		hasMiB  float64 // 0: they fit
	}{
		"fits":                   {[]Demand{{1, 96 * mib, 0}, {3, 900 * mib, 0}}, false, 0},
		"takes the reserve":      {[]Demand{{1, 97 * mib, 0}}, true, 96},
		"two in one group":       {[]Demand{{1, 50 * mib, 0}, {2, 50 * mib, 0}}, false, 96},
		"a replica in the group": {[]Demand{{1, 50 * mib, 1}}, false, 96},
		"a replica outside":      {[]Demand{{2, 50 * mib, 1}}, false, 0},
		"the machine":            {[]Demand{{1, 50 * mib, 0}, {3, 960 * mib, 0}}, false, 1000},
		"with swap":              {[]Demand{{3, 1936 * mib, 0}}, true, 0},
		"beyond swap":            {[]Demand{{3, 1937 * mib, 0}}, true, 1936},
	} {
		if got := cmp.Or(Lacking(system, c.demands, c.reclaim), &Shortage{}); got.Has != c.hasMiB*mib {
			t.Errorf("%s: got %+v, want %v MiB", name, got, c.hasMiB)
		}
	}
	var node serverinfo.Stats
	for primary, want := range map[int]int{3: 2, 1: 0} {
		if ReadOS(system, primary, &node, 2); node.OSReplicaPID != want || Of(node).AtMost(0) != 96*mib {
			t.Errorf("process %d with a replica in the pod: got %+v", primary, node)
		}
	}
	if ReadOS(system, 2, &node); node.OSGroup != "/g/pod" || node.OSFreeBytes != 96*mib {
		t.Errorf("got %+v, want the pod's limit", node)
	}
}
