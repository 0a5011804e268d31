package keyset

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
)

// The first slots of the second of two nodes.
const slotB, slotC = 8192, 8193

// counters returns a reading of two nodes after some periods of steady traffic. In each, slot 0
// gets 100 requests, slotB 25 and slotC 75. The first node has long been running, and its
// machine is busy: its commands take nine times as long.
func counters(periods uint64, dragonfly bool) *clusterCounters {
	stat := func(at, requests, micros uint64) slotStat {
		if dragonfly {
			return slotStat{at, map[string]uint64{"total_reads": requests - requests/5, "total_writes": requests / 5}}
		}
		return slotStat{at, map[string]uint64{"network-bytes-in": 30 * requests, "cpu-usec": micros * requests}}
	}
	info := func(gets, pings uint64) string {
		return fmt.Sprintf("cmdstat_get:calls=%d,usec=1\r\ncmdstat_ping:calls=%d,usec=1\r\ncmdstat_cluster|nodes:calls=%[2]d,usec=1\r\n", gets, pings)
	}
	old := 1_000_000 + 100*periods
	return &clusterCounters{
		owners: slot.Even(slot.DefaultCount, []slot.Node{{Host: "a", Port: 1}, {Host: "b", Port: 1}}),
		nodes: []nodeCounters{
			{[]slotStat{stat(0, old, 9)}, info(old, 500*periods)},
			{[]slotStat{stat(slotB, 25*periods, 3), stat(slotC, 75*periods, 1)}, info(100*periods, 0)},
		},
	}
}

func fourReadings(dragonfly bool) (readings [4]*clusterCounters) {
	for i := range readings {
		readings[i] = counters(uint64(i), dragonfly)
	}
	return readings
}

func TestRequestsAreDifferencesOfCounters(t *testing.T) {
	for _, dragonfly := range []bool{false, true} {
		s := &Summary{}
		if err := s.addRequests(fourReadings(dragonfly), time.Second); err != nil {
			t.Fatal(err)
		}
		thirds, byTime := s.OpsInThirds(slot.DefaultCount)
		for _, third := range thirds {
			if got := []float64{third[0], third[slotB], third[slotC]}; !byTime || !slices.Equal(got, []float64{100, 25, 75}) {
				t.Errorf("Dragonfly %t: a third has %v requests, by time: %t; want 100, 25 and 75", dragonfly, got, byTime)
			}
		}
		if byCPU := s.Counted.ByCPU; dragonfly != (byCPU == nil) || (!dragonfly && (byCPU[0] != 300 || byCPU[slotB] != 150)) {
			t.Errorf("Dragonfly %t: want a second estimate of 300 and 150 only for Redis", dragonfly)
		}
	}
}

func TestCountersThatTellNothing(t *testing.T) {
	for name, test := range map[string]struct {
		change func(readings *[4]*clusterCounters)
		want   string
	}{
		"migration":        {func(r *[4]*clusterCounters) { r[3].owners.SetOwner(slotC, 0) }, "slots have moved"},
		"failover":         {func(r *[4]*clusterCounters) { r[3].owners.Nodes[1].Port = 2 }, "a replica has taken over"},
		"reset of a slot":  {func(r *[4]*clusterCounters) { r[2].nodes[1].slots[0].fields["cpu-usec"] = 1 }, "b:1 were reset"},
		"reset of a node":  {func(r *[4]*clusterCounters) { r[2].nodes[1].info = r[0].nodes[1].info }, "b:1 were reset"},
		"a slot is closed": {func(r *[4]*clusterCounters) { r[2].nodes[1].slots = r[2].nodes[1].slots[:1] }, "run the command again"},
		"no traffic":       {func(r *[4]*clusterCounters) { *r = [4]*clusterCounters{r[1], r[1], r[1], r[1]} }, "show none in 1s"},
	} {
		readings := fourReadings(false)
		test.change(&readings)
		s := &Summary{}
		if err := s.addRequests(readings, time.Second); !errors.Is(err, ErrNotCounted) || !strings.Contains(err.Error(), test.want) || s.HasOps {
			t.Errorf("%s: %v; want %q and no operations", name, err, test.want)
		}
	}
	partly := counters(1, false)
	partly.nodes[1].slots = []slotStat{{slotB, map[string]uint64{"key-count": 1}}}
	if err := partly.checkComplete(); err == nil || !strings.Contains(err.Error(), "b:1 does not count") {
		t.Errorf("a node without counters: %v", err)
	}
}

func TestSavedTotalsGetAWarning(t *testing.T) {
	for text, want := range map[string]bool{
		`[[5,{"key-count":4,"cpu-usec":150}]]`:    true,
		`[[5,{"key_count":4,"total_reads":150}]]`: true,
		`[[5,{"key-count":4,"memory-bytes":90}]]`: false,
	} {
		s, err := Read(t.Context(), []string{writeFile(t, "stats", text)}, Options{})
		if err != nil || s.Notices().Has(OpsAreTotals) != want {
			t.Errorf("%s: %v, %v; want a warning: %t", text, s.Notices(), err, want)
		}
	}
}

// TestScriptsCountForTheirNode gives the first node only scripts, which its slots do not count.
func TestScriptsCountForTheirNode(t *testing.T) {
	readings := fourReadings(false)
	for i, r := range readings {
		r.nodes[0].slots[0].fields = map[string]uint64{"network-bytes-in": 0, "cpu-usec": 0}
		r.nodes[0].info = fmt.Sprintf("cmdstat_eval:calls=%d,usec=%d\r\ncmdstat_get:calls=%[1]d,usec=%[1]d\r\n", 100*i, 1500*i)
	}
	s := &Summary{}
	if err := s.addRequests(readings, time.Second); err != nil {
		t.Fatal(err)
	}
	if mixed := s.Counted.Mixed; s.Bins.Ops[0] != 600 || !mixed[0] || mixed[slotB] {
		t.Errorf("the node has %d requests, and the slots %v are mixed; want 600, and only its own", s.Bins.Ops[0], mixed)
	}
}
