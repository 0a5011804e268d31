package sweep

import "testing"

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
