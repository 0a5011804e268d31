package histories

import (
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// TestOneOwner checks histories of a slot that moves from node a to node b
// between the times 10 and 20.
func TestOneOwner(t *testing.T) {
	changes := []ownerChange{{0, 0, "a"}, {10, 20, "b"}}
	at := func(node string, call, ret time.Duration) operation {
		return operation{node: node, call: call, ret: ret, answered: true}
	}
	for _, test := range []struct {
		name    string
		history []operation
		want    porcupine.CheckResult
	}{
		{"the new owner follows the old", []operation{at("a", 1, 2), at("a", 11, 14), at("b", 13, 16), at("b", 30, 31)}, porcupine.Ok},
		{"both nodes serve at once", []operation{at("b", 11, 12), at("a", 13, 14)}, porcupine.Illegal},
		{"the old owner keeps serving", []operation{at("b", 30, 31), at("a", 32, 33)}, porcupine.Illegal},
		{"the new owner serves too early", []operation{at("b", 5, 6)}, porcupine.Illegal},
	} {
		if broken, got := oneOwner(test.history, changes); got != test.want {
			t.Errorf("%s: got %v, want %v; offending operations: %v", test.name, got, test.want, broken)
		}
	}
}
