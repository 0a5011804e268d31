package overtime

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

func TestOfManyNodesThoseOfEventsAndTheBusiestOtherAreDrawn(t *testing.T) {
	series := &results.NodeSeries{StepSeconds: 1, Seconds: 3}
	for i := range 30 {
		steady := new(0.5 + float64(i)/100)
		series.Nodes = append(series.Nodes, results.NodeHistory{Addr: fmt.Sprint("n", i), CPUs: []*float64{steady, steady, steady}})
	}
	series.Nodes[12].CPUs = []*float64{nil, new(1.0), new(0.0)}
	for want, rec := range map[string]*results.Record{
		"n12|n29|n28|n27|n26|n25|n24|n23":              {Events: []results.Event{{AtSeconds: -1, Kind: "kill", Target: "n1"}}},
		"n3 (destination)|n2 (source)|n1 (source)|n12": {Migrations: []results.Migration{{From: "n1, n2", To: "n3"}}},
		"n12 (kill)|n4 (took over)|n29":                {Events: []results.Event{{Kind: "kill", Target: "n12", Successor: "n4"}}},
	} {
		pictures := NodePictures(series, RolesIn(rec), plot.Curves{Cursor: &plot.Cursor{X: human.Seconds}})
		names := lists.Map(pictures[0].Image.(plot.Curves).Lines, func(l plot.Line) string { return l.Name })
		if got := strings.Join(names, "|"); got != want || len(pictures) != 1 {
			t.Errorf("%d charts with %s, want one with %s", len(pictures), got, want)
		}
	}
}

// migrating returns a run of 20 s whose throughput falls and whose p99 rises in a migration.
func migrating(at, seconds float64) *results.Record {
	rec := &results.Record{
		Totals:     results.Totals{Seconds: 20},
		Events:     []results.Event{{AtSeconds: -1}, {Name: "migration", AtSeconds: at, Seconds: seconds + 1}},
		Migrations: []results.Migration{{AtSeconds: at, Seconds: seconds}},
	}
	rec.Methods = results.Methods{results.MethodMoveEnd: 1} // its event includes the checks
	for from := 0.0; from < 20; from += 2 {
		i := results.Interval{AtSeconds: from, Seconds: 2, Requests: 200, P99US: 100}
		if from >= at && from < at+seconds {
			i.Requests = 60
			i.P99US = 900
		}
		rec.Intervals = append(rec.Intervals, i)
	}
	return rec
}

func TestSystemsAreAlignedAtTheirFirstEvent(t *testing.T) {
	quiet := migrating(4, 2)
	quiet.Events = nil
	s := Systems([]System{
		{Name: "quiet", Runs: []*results.Record{quiet}},
		{Name: "failed"},
		{Name: "once", Runs: []*results.Record{migrating(2, 2)}},
		{Name: "repeated", Runs: []*results.Record{migrating(4, 8), migrating(6, 2), migrating(10, 4)}},
	})
	for i, during := range []float64{30, 900} {
		chart := s.Pictures[i].Image.(plot.Curves)
		got := lists.Map(chart.Lines, func(l plot.Line) string {
			affected := lists.Where(l.Points, func(p plot.Point) bool { return p.Y == during })
			return fmt.Sprint(l.Name, lists.Map(affected, func(p plot.Point) float64 { return p.X }))
		})
		got = append(got, lists.Map(chart.Marks, func(m plot.Rule) string { return fmt.Sprint(m.Name, " at ", m.At) })...)
		if want := []string{"quiet[3]", "once[1]", "repeated[1 3]", "migration at 0", "end at 4"}; !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", chart.Title, got, want)
		}
	}
	if got := s.Details[0].Table.Rows[2][1]; !strings.HasPrefix(got, "3 of 3") {
		t.Errorf("the run is called %q, want the third", got)
	}
	if s := Systems([]System{{Name: "quiet", Runs: []*results.Record{quiet}}}); len(s.Pictures) > 0 {
		t.Error("runs without events are drawn")
	}
}

func TestCPUSecondsOfANodeThatWasAway(t *testing.T) {
	node := results.NodeHistory{Addr: "a", CPUs: []*float64{new(0.25), nil, new(1.0)}}
	series := &results.NodeSeries{StepSeconds: 2, Seconds: 5.5, Nodes: []results.NodeHistory{node}}
	if got, other := CPUSeconds(series, "a"), CPUSeconds(series, "b"); *got != 2 || other != nil {
		t.Errorf("%g s, and %v for an unknown node; want 2 and nil", *got, other)
	}
}

func TestAMigrationEndsAtItsLastHandover(t *testing.T) {
	e := results.Event{Kind: "migrate", AtSeconds: 1, Seconds: 4}
	rec := &results.Record{Migrations: []results.Migration{{AtSeconds: 1, Seconds: 3}}}
	if end := EventEnd(rec, e); end != 5 {
		t.Errorf("it ends at %g s, want 5: the checks between its slots are no migration time, but delay its end", end)
	}
}

// The second system takes 6 s longer to add its node, and so begins to move slots later.
func TestSystemsAreAlignedAtWhatMovesSlotsOrStopsANode(t *testing.T) {
	for _, kind := range []string{"migrate", "kill", "failover"} {
		after := func(at float64) []*results.Record {
			rec := migrating(at, 2)
			rec.Migrations = nil
			rec.Events = []results.Event{{Kind: "add-node", Name: "node added", AtSeconds: 1}, {Kind: kind, Name: "step", AtSeconds: at}}
			return []*results.Record{rec}
		}
		s := Systems([]System{{Name: "quick", Runs: after(4)}, {Name: "slow", Runs: after(10)}})
		chart := s.Pictures[0].Image.(plot.Curves)
		for _, l := range chart.Lines {
			if dip := lists.Find(l.Points, func(p *plot.Point) bool { return p.Y == 30 }); dip.X != 1 {
				t.Errorf("%s: the dip of %s is at %g s, want 1", kind, l.Name, dip.X)
			}
		}
		if first := chart.Marks[0]; first.At != -3 || first.Until > first.At {
			t.Errorf("%s: the first mark is %+v, want a line at -3 s", kind, first)
		}
		if got := s.Details[0].Table.Rows[1][2]; got != "step at 10.0 s" || strings.Contains(chart.X.Label, "first event") {
			t.Errorf("%s: aligned at %q, on an axis of %q", kind, got, chart.X.Label)
		}
	}
}

func TestKeysAreDrawnByNode(t *testing.T) {
	node := results.NodeHistory{Addr: "a", CPUs: make([]*float64, 3), Keys: []*float64{new(9000.0), nil, new(0.0)}}
	series := &results.NodeSeries{StepSeconds: 1, Seconds: 3, Nodes: []results.NodeHistory{node}}
	pictures := NodePictures(series, Roles{}, plot.Curves{Cursor: &plot.Cursor{X: human.Seconds}})
	if len(pictures) != 1 || pictures[0].Name != "nodes-keys" {
		t.Fatalf("pictures %+v, want that of the keys", pictures)
	}
	got := lists.Map(pictures[0].Tables[0].Rows, func(row []string) string { return row[1] })
	if want := []string{"9,000", human.None, "0"}; !slices.Equal(got, want) {
		t.Errorf("keys %q, want %q", got, want)
	}
}
