package plan

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// TestSidesOfAPartition checks that the side without a majority of the
// primaries is the one that is cut off, whichever side the event names.
func TestSidesOfAPartition(t *testing.T) {
	nodes := []slot.Node{{Host: "127.0.0.1", Port: 7000}, {Host: "127.0.0.1", Port: 7001}, {Host: "127.0.0.1", Port: 7002}, {Host: "127.0.0.1", Port: 7003}}
	for text, want := range map[string]struct {
		cutOff []int
		risked int
		fault  string
	}{
		"at=1s partition nodes=0 for=1s":                  {cutOff: []int{0}, risked: 4096},
		"at=1s partition nodes=0,127.0.0.1:7002,1 for=1s": {cutOff: []int{3}, risked: 4096},
		"at=1s partition nodes=2,3 for=1s":                {cutOff: []int{2, 3}, risked: 8192}, // neither side has a majority
		"at=1s partition nodes=0,1,2,3 for=1s":            {fault: "leave some"},
		"at=1s partition nodes=0,127.0.0.1:7000 for=1s":   {fault: "named twice"},
		"at=1s partition nodes=4 for=1s":                  {fault: "there is no node 4"},
	} {
		target := targetstate.Target{About: targets.Description{Can: targets.Abilities{Partition: true}}, Topology: slot.Even(slot.DefaultCount, nodes)}
		s := &Step{Event: parse(t, text)}
		err := newPlanner(target, &Settings{}).plan(s, 0)
		if want.fault != "" {
			if err == nil || !strings.Contains(err.Error(), want.fault) {
				t.Errorf("%s: %v, want %q", text, err, want.fault)
			}
			continue
		}
		if err != nil || !slices.Equal(s.Aim.CutOff, want.cutOff) || len(s.Risked) != want.risked || s.Aim.NodeIndex != want.cutOff[0] {
			t.Errorf("%s: %v, node %d of %v, %d slots at risk; want %+v", text, err, s.Aim.NodeIndex, s.Aim.CutOff, len(s.Risked), want)
		}
	}
	target := targetstate.Target{About: targets.Description{Product: "redis", Mode: "cluster"}, Topology: slot.Even(slot.DefaultCount, nodes)}
	err := newPlanner(target, &Settings{}).plan(&Step{Event: parse(t, "at=1s partition nodes=0 for=1s")}, 0)
	if err == nil || !strings.Contains(err.Error(), "cannot cut nodes off") {
		t.Errorf("partitioning nodes that connect to each other directly: got %v, want a refusal", err)
	}
}
