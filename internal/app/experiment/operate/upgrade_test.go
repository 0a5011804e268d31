package operate

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/timeline"
	"slotbench/results"
	"slotbench/results/costs"
	"slotbench/targets/products"
)

// TestUpgradeReachesEveryServer checks that no failover promotes a server of the old version.
func TestUpgradeReachesEveryServer(t *testing.T) {
	e := &Experiment{Targets: []string{products.Redis}, Tasks: []string{"restart"}, Nodes: 2, Replicas: 2, Upgrade: "/opt/new server"}
	point := e.taskPoints()[0]
	spec, _ := point.Run(nil)
	steps := lists.Map(spec.Options.Events, func(event timeline.Event) string {
		text := strings.TrimSuffix(timeline.Format(event), " for=500ms signal=term binary='/opt/new server'")
		return text[strings.Index(text, " ")+1:]
	})
	want := []string{
		"kill node=0 replica=1", "kill node=1 replica=1", "kill node=0 replica=2", "kill node=1 replica=2",
		"failover node=0", "kill node=0", "failover node=1", "kill node=1",
	}
	if !slices.Equal(steps, want) {
		t.Errorf("the steps are %q, want %q", steps, want)
	}
	starts := lists.Where(point.Row.Commands, func(line string) bool { return strings.Contains(line, "--port") })
	if len(starts) != 6 || slices.ContainsFunc(starts, func(line string) bool { return !strings.HasPrefix(line, "'/opt/new server' ") }) {
		t.Errorf("the commands start %q", starts)
	}
}

func TestUpgradeNamesBothVersions(t *testing.T) {
	row := costs.OperatorTask{Target: products.Redis, Control: system.ControlGossip, Task: costs.UpgradeNodes}
	upgraded := results.Event{Outcome: results.EventDone, Version: "redis 8.0.2"}
	row.Fill(&results.Record{
		Target: results.Target{Product: "redis", Version: "7.0.15", Replicas: 1}, Nodes: []results.Node{{Addr: "a:1", Slots: 16384}},
		Events: []results.Event{upgraded, {Outcome: results.EventDone}, upgraded},
	})
	if row.Upgraded != 2 || row.Servers != 2 || row.Product != "redis 7.0.15" || row.UpgradedTo != "redis 8.0.2" {
		t.Errorf("%+v", row)
	}
}

func TestUpgradeTimeIncludesTheWaitsForReplicas(t *testing.T) {
	row := costs.OperatorTask{Task: costs.UpgradeNodes}
	row.Fill(&results.Record{Events: []results.Event{
		{Text: "at=next+2s kill node=0 replica=1 for=500ms", Outcome: results.EventDone, AtSeconds: 2, Seconds: 0.75},
		{Text: "at=next+1s failover node=0", Outcome: results.EventDone, AtSeconds: 9.75, Seconds: 0.25}, // after a sync of 6 s
	}})
	if row.Seconds != 6.5 {
		t.Errorf("the upgrade took %g s, want 6.5 s", row.Seconds)
	}
}
