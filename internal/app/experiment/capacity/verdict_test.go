package capacity

import (
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
)

func TestTheScreenHasTheLoadAndAVerdict(t *testing.T) {
	for want, change := range map[string]func(*Record){
		"Verdict: VALID\n": func(*Record) {},
		"Verdict: UNSTEADY for b\n": func(s *Record) {
			s.Idle.Disturbed = "a build ran"
			s.During.Disturbed = "a build ran"
		},
		"Verdict: CLIENT-BOUND for b\n": func(s *Record) { s.Idle.LimitedBy = results.LimitedByConnections },
	} {
		r := &Report{Systems: []Record{planted("a", 1000), planted("b", 3000)}, several: true}
		for i := range r.Systems {
			r.Systems[i].Config.Keys = 500
		}
		change(&r.Systems[1])
		var out strings.Builder
		if err := r.Document().Terminal(&out, human.Style{}); err != nil {
			t.Fatal(err)
		}
		top, _, _ := strings.Cut(out.String(), "against load")
		if !strings.Contains(top, want) || !strings.Contains(top, "500 keys") || strings.Count(out.String(), "a build ran") > 1 {
			t.Errorf("want the load and %q above the chart, and the cause once:\n%s", want, &out)
		}
	}
}

func TestTheCapacityFollowsTheVerdictOnce(t *testing.T) {
	s := planted("a", 3000)
	s.During = nil
	s.Idle.Low, s.Idle.High = 3000, 3300
	var out strings.Builder
	if err := (&Report{Systems: []Record{s}}).Output().Write(&out, output.Table, human.Style{}); err != nil {
		t.Fatal(err)
	}
	screen := out.String()
	if !strings.Contains(screen, "Verdict: VALID\n capacity  3,000 ops/s") || strings.Count(screen, "3,000 ops/s")+strings.Count(screen, "3,000/s") != 1 {
		t.Errorf("want the figure once, below the verdict:\n%s", screen)
	}
}

func TestAnInterruptedSearchSaysSoAboveItsFigure(t *testing.T) {
	s := planted("a", 3000)
	s.Partial = "interrupted"
	var out strings.Builder
	if err := (&Report{Systems: []Record{s}}).Output().Write(&out, output.Table, human.Style{}); err != nil {
		t.Fatal(err)
	}
	if top, rest, _ := strings.Cut(out.String(), "3,000 ops/s"); !strings.Contains(top, "PARTIAL: interrupted") || strings.Contains(rest, "PARTIAL") {
		t.Errorf("got:\n%s", &out)
	}
}
