package capacity

import (
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

func planted(name string, capacity float64) Record {
	trial := func(rate float64, during bool) results.CapacityTrial {
		response := results.Latency{Count: 500, P50: rate / 10, P99: rate, P999: 1}
		return results.CapacityTrial{RatePerSec: rate, During: during, Response: response}
	}
	return Record{
		System: name, Curve: []results.CapacityTrial{trial(900, false), trial(100, false), trial(400, true)},
		Capacity: &results.Capacity{
			Schema: results.CapacitySchema, Objective: "p99<2ms",
			Idle:   results.CapacityFinding{PerSec: capacity, Searches: []float64{capacity}},
			During: &results.CapacityFinding{PerSec: capacity / 2, Searches: []float64{capacity / 2}},
		},
	}
}

// TestSeveralSystemsInOneChart also reads the report back from its folder.
func TestSeveralSystemsInOneChart(t *testing.T) {
	kept := &Report{Systems: []Record{planted("a", 1000), planted("b", 3000)}, several: true, dir: t.TempDir()}
	if err := kept.keep(nil); err != nil {
		t.Fatal(err)
	}
	found, err := Reader.Read(kept.dir)
	if err != nil {
		t.Fatal(err)
	}
	sections := lists.Where(found.(*Report).Document().Sections, func(s human.Section) bool { return len(s.Charts) > 0 })
	chart, all := sections[0].Charts[0].(plot.Curves), sections[1].Charts[0].(plot.Curves)
	if len(chart.Lines) != 4 || len(all.Lines) != 12 || chart.Limits[0].At != 2000 ||
		chart.Marks[2].At != 3000 || chart.Marks[3].At != 1500 {
		t.Fatalf("want two curves of each system, the objective at 2000 µs, and their capacities: %+v", chart)
	}
	if points := chart.Lines[0].Points; len(points) != 2 || points[0].X != 100 || points[1].Y != 900 {
		t.Errorf("the first curve has %+v, want its idle trials by rate", points)
	}
	if y := all.Lines[2].Points[0].Y; y > 0 {
		t.Errorf("500 requests give a p99.9 of %g", y)
	}
	var text strings.Builder
	err = found.Output().Write(&text, output.Table, human.Style{})
	if want := ` b +no migration +3,000 ops/s.*\n +while slots migrate +1,500 ops/s`; err != nil || !regexp.MustCompile(want).MatchString(text.String()) {
		t.Errorf("%v; want %q in\n%s", err, want, &text)
	}
}

func TestTheAnswerNamesWhatBearsOnIt(t *testing.T) {
	s := planted("a", 1000)
	s.Config = results.Config{Connections: 50, Pipeline: 1}
	s.Idle.LimitedBy = results.LimitedByConnections
	s.Curve = nil
	s.Trials = []results.CapacityTrial{
		{RatePerSec: 1000, Passed: true, Requests: 4000, ErrorKinds: map[string]int64{"ERR": 2}, ErrorTexts: `"ERR disk"`},
		{RatePerSec: 100, Why: "slow"},
		{RatePerSec: 200, Why: "slow"},
		{RatePerSec: 2000, Requests: 8000, ErrorKinds: map[string]int64{"unsent": 900}},
	}
	got := s.ownNotices()
	if len(got) != 3 || !got.Has(limitedByConnections) || !got.Has(errorsBelowCapacity) || !got.Has(slowUnderLightLoad) {
		t.Errorf("got the notices %v", got.Codes())
	}
	if text := s.errorsText(); !strings.Contains(text, "2 of 4,000") || !strings.Contains(text, "ERR disk") {
		t.Errorf("want only the errors of the trial that passed: %s", text)
	}
}
