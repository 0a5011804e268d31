package main

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/suite"
	"slotbench/results/report"
)

// TestOperatorCommands checks that every task has commands for each system that
// supports it. All placeholders in the commands must be replaced.
func TestOperatorCommands(t *testing.T) {
	o := &operateOptions{nodes: 3, replicas: 1}
	for _, s := range []system{{targetRedis, controlGossip}, {targetReference, controlGossip}, {targetReference, controlRaft}, {targetReference, controlPushed}} {
		for _, task := range append([]task{createTask}, tasks...) {
			lines := o.operatorCommands(task, s)
			if len(lines) == 0 {
				t.Errorf("%s, %s: no commands for %q", s.target, s.control, task.title)
			}
			for _, line := range lines {
				if strings.HasPrefix(line, "{") || strings.Contains(line, "{port}") {
					t.Errorf("%s: unreplaced placeholder in %s", task.title, line)
				}
			}
		}
	}
	created := o.operatorCommands(createTask, system{targetValkey, controlGossip})
	if len(created) != 7 || created[5] != "valkey-server --port 7005 --cluster-enabled yes --dir 7005" {
		t.Errorf("commands to create a Valkey cluster = %q; want 7, the sixth starting a server on port 7005", created)
	}
	joining := o.operatorCommands(createTask, system{targetReference, controlRaft})
	if joined := slices.IndexFunc(joining, func(line string) bool { return strings.HasSuffix(line, "--join 127.0.0.1:7000") }); joined != 1 {
		t.Errorf("commands to create a Raft cluster = %q; want --join to appear first in the second command", joining)
	}
}

// TestOperate carries out a quick task with two control planes.
func TestOperate(t *testing.T) {
	suite.Long(t)
	t.Parallel()
	for control, tasks := range map[string]string{controlGossip: "configure", controlPushed: "move"} {
		t.Run(control, func(t *testing.T) {
			t.Parallel()
			p := start(t, "operate", "--control", control, "--replicas", "0", "--tasks", tasks, "--rate", "500", "--format", "json", "--out", t.TempDir())
			code, stdout := p.wait(), p.stdout.String()
			var costs report.OperatingCosts
			if err := json.Unmarshal([]byte(stdout), &costs); err != nil || code != exitOK || len(costs.Idle) != 1 || len(costs.Tasks) != 2 {
				t.Fatalf("exit %d, %v: %s%s", code, err, stdout, p.stderr.String())
			}
			created, done := costs.Tasks[0], costs.Tasks[1]
			if created.Seconds <= 0 || created.Error != "" || len(created.Commands) == 0 {
				t.Errorf("cluster creation = %+v; want a duration, commands and no error", created)
			}
			if done.Error != "" || len(done.Commands) == 0 || done.Seconds <= 0 {
				t.Errorf("task = %+v; want a duration, commands and no error", done)
			}
			if messages := costs.Idle[0].MessagesPerSec; (messages != nil && *messages > 0) != (control == controlGossip) {
				t.Errorf("idle costs = %+v; want bus messages if and only if the control plane is gossip", costs.Idle[0])
			}
		})
	}
}

// TestBestBalance distributes a load in which one slot gets half of the
// requests. Two nodes can share this load evenly, but four can't.
func TestBestBalance(t *testing.T) {
	shares := []float64{0.1, 0.5, 0.2, 0.1, 0.1}
	if two, four := bestBalance(shares, 2), bestBalance(shares, 4); math.Abs(two-1) > 1e-9 || math.Abs(four-2) > 1e-9 {
		t.Errorf("bestBalance = %g for two nodes and %g for four, want 1 and 2", two, four)
	}
}
