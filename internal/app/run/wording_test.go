package run

import (
	"fmt"
	"slices"
	"testing"
)

func TestWordingKeepsEachRiskWithItsSystem(t *testing.T) {
	a := Question{System: "a", Parts: []string{"a holds 1 key.", "It writes.", ""}}
	again := Question{System: "a", Parts: []string{"a holds 2 keys.", "It writes.", "It moves."}}
	b := Question{System: "b", Parts: []string{"b is busy.", "It writes.", "It evicts."}}
	for want, questions := range map[string][]Question{
		"":                                    {{}},
		"a holds 1 key. It writes.":           {a, {}},
		"a holds 1 key. It writes. It moves.": {a, again},
		"a holds 1 key.\nb is busy. It evicts.\nIt writes.": {a, b},
	} {
		if got := Wording(questions...); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

type transcript struct {
	Progress
	lines []string
}

func (t *transcript) Say(format string, args ...any) {
	t.lines = append(t.lines, fmt.Sprintf(format, args...))
}

func TestAStatementIsSaidOnceAndNotAfterAQuestion(t *testing.T) {
	var said transcript
	s := &Setup{runner: &Runner{Progress: &said}}
	s.SayOnce("first")
	s.SayOnce("first")
	s.runner.asked.Store(s.System.Redacted(), true)
	s.SayOnce("second")
	if !slices.Equal(said.lines, []string{"first"}) {
		t.Errorf("got %q", said.lines)
	}
}
