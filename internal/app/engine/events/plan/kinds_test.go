package plan

import (
	"testing"

	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/slot"
)

func TestReshapes(t *testing.T) {
	for text, want := range map[string]bool{
		"at=1s migrate slots=1":                       true,
		"at=1s failover node=0":                       true,
		"at=1s kill node=0":                           false,
		"at=1s command node=0 run='cluster failover'": true,
		"at=1s command node=0 run=PING":               false,
	} {
		if got := Reshapes([]timeline.Event{parse(t, text)}); got != want {
			t.Errorf("%s: Reshapes = %v, want %v", text, got, want)
		}
	}
}

func parse(t *testing.T, text string) timeline.Event {
	t.Helper()
	event, err := timeline.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return event
}

// evenTopology returns a topology in which n nodes own equal shares of the slots.
func evenTopology(n int) *slot.Topology {
	nodes := make([]slot.Node, n)
	for i := range nodes {
		nodes[i] = slot.Node{Host: "127.0.0.1", Port: 7000 + i}
	}
	return slot.Even(slot.DefaultCount, nodes)
}

func TestEveryKindHasARule(t *testing.T) {
	for _, d := range timeline.Kinds {
		if rules[d.Kind].plan == nil {
			t.Errorf("%s has a row in timeline.Kinds, but none here", d.Kind)
		}
		if (rules[d.Kind].tooShort != nil) != d.Kind.Has(timeline.TimesOut) {
			t.Errorf("%s: want tooShort if, and only if, the kind has the trait TimesOut", d.Kind)
		}
	}
}
