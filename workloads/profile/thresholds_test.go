package profile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/traffic"
	"slotbench/workloads"
)

func TestBatches(t *testing.T) {
	for name, test := range map[string]struct {
		gapMicros []int64 // before each line
		want      int64
	}{
		"a pipeline":                {[]int64{900, 9, 9, 9}, 1},
		"its first command is slow": {[]int64{900, 59, 9, 9}, 1},
		"a command, and a pipeline": {[]int64{900, 61, 9, 9}, 2},
		"fast round trips":          {[]int64{900, 30, 30, 30}, 4},
		"four hiccups":              {append([]int64{900}, slices.Repeat([]int64{30, 9}, 4)...), 1},
		"fast pipelines":            {append([]int64{900}, slices.Repeat([]int64{30, 9}, 5)...), 6},
	} {
		var b batches
		for _, gap := range test.gapMicros {
			b.add(&traffic.Command{}, b.micros+gap, false)
		}
		if got := b.count(); got != test.want {
			t.Errorf("%s: %d batches, want %d", name, got, test.want)
		}
	}
}

func TestBurstFor(t *testing.T) {
	for _, test := range []struct {
		depth       float64
		nodes, want int
	}{{0.5, 1, 1}, {1.4, 1, 1}, {1.5, 1, 2}, {50, 1, 50}, {1, 3, 1}, {1.2, 3, 2}, {50, 3, 150}, {5000, 1, 1000}} {
		if got := burstFor(test.depth, test.nodes); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}

func TestLengthensRequests(t *testing.T) {
	for bytesIn, want := range map[int64]bool{-1: false, 239: true, 240: false} {
		if got := lengthensRequests(3, 10, &traffic.Cost{BytesIn: bytesIn}); got != want {
			t.Errorf("30 bytes more than %d: got %t", bytesIn, got)
		}
	}
}

// TestThresholds has a log on each side of every threshold.
func TestThresholds(t *testing.T) {
	repeat := strings.Repeat
	numbered := func(format string, n int) string {
		var all strings.Builder
		for i := range n {
			fmt.Fprintf(&all, format, i)
		}
		return all.String()
	}
	hot := func(f *Fitted) bool {
		return slices.ContainsFunc(f.Spec.Families, func(in workloads.Family) bool { return in.Hot != "" })
	}
	leftOut := func(f *Fitted) bool { return f.notices.Has(commandsLeftOut) }
	paced := func(f *Fitted) bool { return f.Spec.Run.Rate != nil }
	ownSize := func(f *Fitted) bool { return strings.Contains(f.Spec.Operations[0].Command, "{value:") }
	unplaced := func(f *Fitted) bool { return f.Spec.Families[len(f.Of)].Slots == "" }
	ownFamily := func(f *Fitted) bool { return len(f.Spec.Families) > len(f.Of) }
	for name, test := range map[string]struct {
		below, above string
		holds        func(*Fitted) bool
	}{
		"notableShare":  {repeat("GET item:1;", 100) + "PING", repeat("GET item:1;", 98) + "PING", leftOut},
		"leastRequests": {repeat("GET item:1;", 99), repeat("GET item:1;", 100), paced},
		"hotDeviations": {repeat("GET item:1;", 4), repeat("GET item:1;", 5), hot},
		"leastHotShare": {repeat("GET item:1;", 5) + repeat("PING;", 11_000), repeat("GET item:1;", 6) + repeat("PING;", 11_000), hot},
		"fewPlacedKeys": {numbered("SET new:%d v;", 1000), numbered("SET new:%d v;", 1001), unplaced},
		"passing keys":  {numbered("SET lock:%d v;", 1), numbered("SET lock:%d v;", 2), ownFamily},
		"maxArguments":  {"XADD x *" + repeat(" a b", 29), "XADD x *" + repeat(" a b", 30), leftOut},
		"fitsShapes":    {"SET item:1 " + repeat("v", 140), "SET item:1 " + repeat("v", 180), ownSize},
	} {
		for log, want := range map[string]bool{test.below: false, test.above: true} {
			if f, _ := fitTo(t, log); test.holds(f) != want {
				t.Errorf("%s: want %t for a log of %d bytes", name, want, len(log))
			}
		}
	}
}
