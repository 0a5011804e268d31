package engine

import (
	"testing"

	"slotbench/results"
	"slotbench/workloads"
)

func TestHeldConnectionsAreRaisedOnACrowdedMachine(t *testing.T) {
	for first, want := range map[string]bool{"WATCH {key:1}": true, "GET {key:1}": false} {
		steps := []workloads.LineStep{{Command: first}, {Wait: "20ms"}, {Transaction: []string{"DECR {key:1}"}}}
		spec := workloads.Spec{Name: "checkout", Keys: 10, Commands: &workloads.Commands{Send: []workloads.Line{{Iteration: steps}}}}
		w, err := spec.Compile(workloads.Options{})
		if err != nil {
			t.Fatal(err)
		}
		e := &engine{isSession: true, rec: &results.Record{}}
		e.Workload = w
		e.Rate = RateProbe
		e.ChoosesConnections = true
		e.rec.Target.Launched = true
		e.rec.Config.Threads = 2
		e.rec.Environment = results.Environment{SharedHost: true, CPUs: 1}
		if got := e.raisesConnections(); got != want {
			t.Errorf("an iteration that begins with %s: %t", first, got)
		}
	}
}
