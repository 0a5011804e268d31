package preflight

import (
	"context"
	"testing"

	"slotbench/internal/app/engine/exposure"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// joinedLater is an empty cluster to which an application writes just before the third count of its keys.
type joinedLater struct {
	targets.Cluster
	servers *scripted.Dragonfly
	counts  int
}

func (c *joinedLater) Access() targets.Access { return targets.Access{Cluster: true} }

func (c *joinedLater) Stats(context.Context) ([]serverinfo.Stats, error) {
	if c.counts++; c.counts < 3 {
		return []serverinfo.Stats{{}, {}}, nil
	}
	c.servers.Put(0, "b", "value")
	return []serverinfo.Stats{{Keys: 1}, {}}, nil
}

func TestApplicationThatStartsWithTheRunIsSpared(t *testing.T) {
	d := scripted.StartDragonfly(t, 2, 0)
	target := targetstate.Target{
		Cluster:  &joinedLater{servers: d},
		About:    targets.Description{Product: "dragonfly"},
		Topology: slot.Even(slot.DefaultCount, d.Nodes),
	}
	migrations := []exposure.Migration{{Moves: []targets.Move{{Slot: 5, From: 0, To: 1}}, Strategy: targets.Pushed}}
	s := &Statement{run: &Run{Target: target}, Exposure: exposure.Survey(t.Context(), target, migrations, false)}
	s.checkLostWrites(t.Context())
	if !s.RefusesLosses() || s.LossWarnings() != nil {
		t.Errorf("the needs are %v, and the warnings %v; want only a refusal", s.Needs, s.LossWarnings())
	}
}
