package sweep

import (
	"slices"
	"strings"
	"testing"
)

func TestLongValuesGetShortLabels(t *testing.T) {
	script := `EVAL "return redis.call('GET', KEYS[1])" 1 {key}`
	s := Setting{Name: "command", Values: []string{"GET {key}", script}}
	if got := s.label(script); got != `[2] EVAL "return redis.…` || s.label("GET {key}") != "GET {key}" {
		t.Errorf("got the label %q", got)
	}
	if got := s.longLabels(); len(got) != 1 || got[0] != "[2] command "+script {
		t.Errorf("got the legend %q", got)
	}
}

func TestDistributionsKeepTheirParameters(t *testing.T) {
	want := []string{"hotspot:data=0.01,requests=0.9", "0.99", "hotspot:data=0.001,requests=0.99", "uniform"}
	for _, list := range []string{strings.Join(want, ","), `"` + strings.Join(want, `","`) + `"`} {
		s, err := ParseSetting("popularity=" + list)
		if err != nil || !slices.Equal(s.Values, want) {
			t.Errorf("%s: got %q, %v", list, s.Values, err)
		}
		if cut := s.longLabels(); len(cut) > 0 {
			t.Errorf("tables cut off %q", cut)
		}
	}
}

func TestAParameterWithoutItsColonStaysAValue(t *testing.T) {
	// The error of --popularity then names it, and shows the syntax.
	if s, err := ParseSetting("popularity=zipf,exponent=1.2"); err != nil || len(s.Values) != 2 {
		t.Errorf("got %q, %v", s.Values, err)
	}
}

func TestIterationsAreNumbersOnlyBesideEachOther(t *testing.T) {
	for text, want := range map[string][]float64{
		"rate=300it,1kit,100it/s": {100, 300, 1000},
		"rate=300it,100":          nil,
		"workload=audit,credit":   nil,
	} {
		if s, err := ParseSetting(text); err != nil || !slices.Equal(s.numbers(), want) {
			t.Errorf("%s: %v, %v", text, s.numbers(), err)
		}
	}
}
