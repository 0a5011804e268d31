package keycopy

import (
	"testing"

	"slotbench/internal/testkit"
)

func TestLacking(t *testing.T) {
	primary := keysAtOffset{history: "a", offset: 1000, keys: 100}
	for name, test := range map[string]struct {
		replica       keysAtOffset
		evicted, want int64
	}{
		"the same":              {keysAtOffset{history: "a", offset: 1000, keys: 100}, 0, 0},
		"one less":              {keysAtOffset{history: "a", offset: 1000, keys: 99}, 0, 1},
		"keys of its own":       {keysAtOffset{history: "a", offset: 1000, keys: 101}, 0, 0},
		"behind other writers":  {keysAtOffset{history: "a", offset: 940, keys: 90}, 0, 0},
		"keys expired since":    {keysAtOffset{history: "a", offset: 1060, keys: 90}, 0, 0},
		"more than that":        {keysAtOffset{history: "a", offset: 1060, keys: 89}, 0, 11},
		"evictions amid writes": {keysAtOffset{history: "a", offset: 940, keys: 90}, 5, 10},
		"loaded anew":           {keysAtOffset{history: "a", offset: 1000, keys: 100}, 5, 0},
		"another's replica":     {keysAtOffset{history: "b", offset: 1000}, 0, 0},
	} {
		if got := lacking(primary, test.replica, test.evicted); got != test.want {
			t.Errorf("%s: it lacks %d keys, want %d", name, got, test.want)
		}
	}
}

// TestReplicaDropsKeys empties a replica whose offset stays right.
func TestReplicaDropsKeys(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t, quickReplicas...)
	replica := start(t, "--replica-read-only", "no")
	replica.replicate(target)
	source.setKeys("key:", 100, "v")
	o := logged(t)
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
	replica.Text("FLUSHALL")
	again := switching(t, "", func() {})
	again.Log = o.Log
	incomplete(t, Running(source.nodes()), target.nodes(), again, "lacks 100 keys")
	o.Assume = []string{AssumeReplicated}
	mustCopy(t, Running(source.nodes()), target.nodes(), o)
}
