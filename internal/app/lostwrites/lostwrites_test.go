package lostwrites_test

import (
	"strings"
	"testing"

	"slotbench/internal/app/lostwrites"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes/scripted"
)

func TestOnlyOwnKeysLetSlotsMove(t *testing.T) {
	own := []string{admin.NewRunPrefix("1") + "key:5", "slotbench:2:key:5", admin.LockKey, admin.PrefixLock("chosen:").Key}
	for _, test := range []struct {
		name    string
		keys    []string // of the last node
		forbids []string
		refusal string // "": the slots may move
	}{
		{name: "empty"},
		{name: "keys of runs, and locks", keys: own},
		{name: "one key among ours", keys: append([]string{"user:1"}, own...), refusal: `such as "user:1"`},
		{name: "a prefix that no run chooses", keys: []string{"slotbench:mine"}, refusal: `such as "slotbench:mine"`},
		{name: "an empty name", keys: []string{""}, refusal: `such as ""`},
		{name: "empty, without SCAN", forbids: []string{"SCAN"}},
		{name: "ours, without SCAN", keys: own, forbids: []string{"SCAN"}, refusal: "may hold keys"},
		{name: "empty, without SCAN and DBSIZE", forbids: []string{"SCAN", "DBSIZE"}, refusal: "may hold keys"},
	} {
		t.Run(test.name, func(t *testing.T) {
			d := scripted.StartDragonfly(t, 2, 0)
			d.Forbids = test.forbids
			for _, key := range test.keys {
				d.Put(1, key, "value")
			}
			err := lostwrites.Check(t.Context(), targets.Access{Cluster: true}, slot.Even(slot.DefaultCount, d.Nodes), walk.Options{})
			if (err == nil) != (test.refusal == "") || (err != nil && !strings.Contains(err.Error(), test.refusal)) {
				t.Errorf("got %v, want the refusal %q", err, test.refusal)
			}
		})
	}
}
