package main

import (
	"encoding/json"
	"testing"

	"slotbench/internal/app/run/system"
	"slotbench/internal/testkit"
	"slotbench/results/costs"
)

// TestOperate carries out a quick task with two control planes.
func TestOperate(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for control, tasks := range map[string]string{system.ControlGossip: "configure", system.ControlPushed: "move"} {
		t.Run(control, func(t *testing.T) {
			t.Parallel()
			p := start(t, "operate", "--control", control, "--replicas", "0", "--tasks", tasks, "--rate", "500", "--format", "json", "--out", t.TempDir())
			code, stdout := p.wait(), p.stdout.String()
			var found costs.OperatingCosts
			if err := json.Unmarshal([]byte(stdout), &found); err != nil || code != exitOK || len(found.Idle) != 1 || len(found.Tasks) != 2 {
				t.Fatalf("exit %d, %v: %s%s", code, err, stdout, p.stderr.String())
			}
			created, done := found.Tasks[0], found.Tasks[1]
			if created.Seconds <= 0 || created.Error != "" || len(created.Commands) == 0 {
				t.Errorf("cluster creation = %+v; want a duration, commands and no error", created)
			}
			if done.Error != "" || len(done.Commands) == 0 || done.Seconds <= 0 {
				t.Errorf("task = %+v; want a duration, commands and no error", done)
			}
			if messages := found.Idle[0].MessagesPerSec; (messages != nil && *messages > 0) != (control == system.ControlGossip) {
				t.Errorf("idle costs = %+v; want bus messages if and only if the control plane is gossip", found.Idle[0])
			}
		})
	}
}
