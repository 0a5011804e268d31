package dflycluster

import (
	"encoding/json"
	"reflect"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// answer converts JSON to the values that a client returns for a RESP2 reply.
func answer(text string) any {
	var value any
	if json.Unmarshal([]byte(text), &value) != nil {
		return nil
	}
	return withIntegers(value)
}

// withIntegers returns value with its JSON numbers converted to integers.
func withIntegers(value any) any {
	switch value := value.(type) {
	case float64:
		return int64(value)
	case []any:
		for i := range value {
			value[i] = withIntegers(value[i])
		}
	}
	return value
}

const recordedShards = `[["slots",[0,5460],"nodes",[
	["id","a","endpoint","h","ip","h","port",1,"role","master","replication-offset",0,"health","online"],
	["id","r","endpoint","h","ip","h","port",2,"role","replica","replication-offset",0,"health","online"],
	["id","s","endpoint","h","ip","h","port",3,"role","replica","replication-offset",0,"health","fail"]]],
	["slots",[],"nodes",[["id","b","ip","h","port",4,"role","master"]]]]`

func TestParseReplicas(t *testing.T) {
	got, err := parseReplicas(answer(recordedShards))
	want := []nodes.DflyReplica{
		{Replica: clusternodes.Replica{Node: slot.Node{ID: "r", Host: "h", Port: 2}, Of: "a"}},
		{Replica: clusternodes.Replica{Node: slot.Node{ID: "s", Host: "h", Port: 3}, Of: "a"}, Health: nodes.HealthFail},
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for _, text := range []string{`1`, `[1]`, `[["nodes",1]]`, `[["nodes",[["role","replica","id","r","ip","h","port",2]]]]`,
		`[["nodes",[["role","master","id","a"],["role","replica","id","r","ip","h","port",70000]]]]`} {
		if got, err := parseReplicas(answer(text)); err == nil {
			t.Errorf("%s: got %+v, want an error", text, got)
		}
	}
}

func FuzzParseReplicas(f *testing.F) {
	f.Add(recordedShards)
	f.Fuzz(func(t *testing.T, text string) {
		replicas, err := parseReplicas(answer(text))
		for _, r := range replicas {
			if err != nil || r.ID == "" || r.Host == "" || r.Of == "" || r.Port < 1 || r.Port > 65535 {
				t.Fatalf("got replica %+v with error %v; want a valid replica and no error", r, err)
			}
		}
	})
}
