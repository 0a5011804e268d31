package exposure

import (
	"context"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// tenants is a cluster whose slot N has N thousand keys.
type tenants struct{ targets.Cluster }

func (tenants) CountKeys(_ context.Context, _ int, slots []slot.Slot) ([]int64, error) {
	return lists.Map(slots, func(s slot.Slot) int64 { return 1000 * int64(s) }), nil
}

func (tenants) KeysInSlot(context.Context, int, slot.Slot, int) ([]string, error) {
	return []string{"user", "{shop}:1", "{shop}:2"}, nil
}

func survey(t *testing.T, strategy targets.Strategy, shared bool, slots ...slot.Slot) Exposure {
	target := targetstate.Target{Cluster: tenants{}, RoundTrip: 30 * time.Millisecond, Topology: slot.Even(slot.DefaultCount, make([]slot.Node, 2))}
	target.About.Can.Strategies = []targets.Strategy{targets.KeyByKey, targets.Atomic}
	moves := lists.Map(slots, func(s slot.Slot) targets.Move { return targets.Move{Slot: s, To: 1} })
	return Survey(t.Context(), target, []Migration{{Moves: moves, Strategy: strategy}}, shared)
}

func TestWhatIsSaidBeforeARun(t *testing.T) {
	for _, c := range []struct {
		e         Exposure
		risk, way string
		warnings  int
	}{
		{survey(t, targets.KeyByKey, true, 0, 2, 1), "slot 2 (2,000 keys, hash tag {shop}) stays open", "return key by key", 1},
		{survey(t, targets.KeyByKey, true, 0), "can get TRYAGAIN. --strategy atomic", "return key by key", 0},
		{survey(t, targets.KeyByKey, false, 1), "", "return key by key", 0},
		{survey(t, targets.Atomic, true, 1), "", "return atomically", 0},
	} {
		risk, way := c.e.Risk(), c.e.WayBack()
		if (risk == "") != (c.risk == "") || !strings.Contains(risk, c.risk) || !strings.Contains(way, c.way) || len(c.e.Warnings()) != c.warnings {
			t.Errorf("%v: %q, %q, %v", c.e.migrations, risk, way, c.e.Warnings())
		}
	}
}

func TestOnlySlotsWithKeysCountAndEachGroupOnce(t *testing.T) {
	open := func(s slot.Slot, at int64, seconds time.Duration) targets.Moved {
		return targets.Moved{Move: targets.Move{Slot: s}, Started: time.Unix(at, 0), Took: seconds * time.Second}
	}
	e := survey(t, targets.KeyByKey, true, 0, 1, 2)
	moved := []targets.Moved{open(0, 0, 9), open(1, 10, 2), open(2, 10, 2), open(1, 20, 1)}
	if said := strings.Join(e.Outcome(moved).Texts(), ""); !strings.Contains(said, "3.00 s, up to 2.00 s at a time: slot 2 (2,000 keys)") {
		t.Error(said)
	}
	if said := e.Outcome(moved[:1]); said != nil {
		t.Errorf("an empty slot: %v", said)
	}
}

func TestRiskAdvisesNoEvent(t *testing.T) {
	e := survey(t, targets.KeyByKey, true, 0)
	e.hasAtomic = false
	if risk := e.Risk(); !strings.HasSuffix(risk, "TRYAGAIN.") {
		t.Errorf("got %q; in loadgen migrate, an event would move further slots", risk)
	}
}
