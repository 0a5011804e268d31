package keyset

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
)

// The first slot of the second of two nodes.
const slotB = 8192

// fourReadings returns readings of two nodes under steady traffic. Between two, slot 0 gets
// 100 requests and slotB 25. The first node has long been running.
func fourReadings() (readings [4]*slotCounters) {
	for i := range uint64(len(readings)) {
		c := &slotCounters{owners: slot.Even(slot.DefaultCount, []slot.Node{{Host: "a", Port: 1}, {Host: "b", Port: 1}}), complete: true}
		c.requests[0] = 1_000_000 + 100*i
		c.requests[slotB] = 25 * i
		readings[i] = c
	}
	return readings
}

func TestRequestsAreDifferencesOfCounters(t *testing.T) {
	s := &Summary{}
	if err := s.addRequests(fourReadings(), time.Second); err != nil {
		t.Fatal(err)
	}
	thirds, byTime := s.OpsInThirds(slot.DefaultCount)
	for _, third := range thirds {
		if got := []float64{third[0], third[slotB]}; !byTime || !slices.Equal(got, []float64{100, 25}) {
			t.Errorf("a third has %v requests, by time: %t; want 100 and 25", got, byTime)
		}
	}
}

func TestCountersThatTellNothing(t *testing.T) {
	for name, test := range map[string]struct {
		change func(readings [4]*slotCounters)
		want   string
	}{
		"migration":        {func(r [4]*slotCounters) { r[3].owners.SetOwner(slotB, 0) }, "slots have moved"},
		"failover":         {func(r [4]*slotCounters) { r[3].owners.Nodes[1].Port = 2 }, "a replica has taken over"},
		"reset":            {func(r [4]*slotCounters) { r[2].requests[slotB] = 1 }, "slot 8192 were reset"},
		"a slot is closed": {func(r [4]*slotCounters) { r[2].complete = false }, "run the command again"},
	} {
		readings := fourReadings()
		test.change(readings)
		s := &Summary{}
		if err := s.addRequests(readings, time.Second); !errors.Is(err, ErrNotCounted) || !strings.Contains(err.Error(), test.want) || s.HasOps {
			t.Errorf("%s: %v; want %q and no operations", name, err, test.want)
		}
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
