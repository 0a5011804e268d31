package rehearse

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/app/run"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
	"slotbench/targets/products"
)

func TestEmulatedSourceIsRefused(t *testing.T) {
	d := scripted.StartDragonfly(t, 1, 0)
	d.Emulated = true
	e := &Experiment{Inputs: []string{"redis://" + d.Nodes[0].Addr()}, To: 2}
	var silent run.Progress
	if err := e.readLayout(t.Context(), &source{}, silent); err == nil || !strings.Contains(err.Error(), "--cluster_mode=emulated") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestDragonflyIsRehearsedOnDragonfly(t *testing.T) {
	t.Setenv("PATH", "")
	for _, c := range []struct {
		product, url, target string
		ok                   bool
	}{
		{"dragonfly", "redis://a", products.Dragonfly, true},
		{"dragonfly", "redis://a", products.Redis, false},
		{"dragonfly", "redis://a", "", false},
		{"dragonfly", "", products.Redis, true},
		{"redis", "redis://a", products.Dragonfly, false},
		{"redis", "redis://a", "", true},
	} {
		err := (&Experiment{Target: c.target}).checkSameMigration(&source{Source: Source{Product: c.product}, url: c.url})
		if (err == nil) != c.ok {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestDragonflyGetsNoCommandsOfRedis(t *testing.T) {
	r := &Report{
		Rehearsal: Setup{Target: products.Dragonfly}, Methods: []Method{{Method: methodPushed, Recommended: true}},
		Nodes: []Node{{Name: "old", SlotsBefore: 1}, {New: true, SlotsAfter: 1}},
	}
	r.setCommands(&source{owners: slot.Even(slot.DefaultCount, make([]slot.Node, 1))}, "plan.json", targets.Pushed, nil)
	if text := fmt.Sprint(r.instructions()); strings.Contains(text, "redis-cli") || !strings.Contains(text, "slot_ranges") || !strings.Contains(text, "emptied") {
		t.Errorf("the instructions are %s", text)
	}
	if text := fmt.Sprint(r.instructions()); !strings.Contains(text, "add --allow-lost-writes") || strings.Contains(r.Command, "--allow-lost-writes") {
		t.Errorf("the instructions must name the consent, and the command must not give it: %s", text)
	}
}
