package keys

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/keys/commandtime"
	"slotbench/internal/keys/keyset"
)

func TestANodeThatIsHotByTime(t *testing.T) {
	r := Report{focus: keyset.Ops, monitor: time.Second, Attribution: []attributionReport{{By: "ops", beyondChance: true}}}
	r.Efforts = []commandtime.Node{
		{Addr: "b:2", Seconds: 1, Commands: []commandtime.Command{{Name: "CLUSTER SLOTS", Calls: 900, Micros: 800_000}}},
		{Addr: "a:1", Seconds: 1},
	}
	const want = "b:2 is the busiest node: it spent at least 80.0 % of the time in commands, most in CLUSTER SLOTS."
	if got := r.lead()[0].Text; got != want {
		t.Errorf("the report begins with %q, want %q", got, want)
	}
	for overMean, command := range map[float64]string{1.1: "analyze top", 1.9: "analyze balance"} {
		r.Attribution[0].MaxOverMean = overMean
		if got, _ := r.firstStep("URL"); !strings.HasPrefix(got, command) {
			t.Errorf("with %v times the mean operations, the next step is %q, want %s", overMean, got, command)
		}
	}
}
