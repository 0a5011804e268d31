package plan

import (
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/targets"
)

func TestTheLoadAllowsForABackoff(t *testing.T) {
	for _, c := range []struct {
		product, fault, times string
		seconds, late         int
	}{
		{"redis", "", "1s 3s", 10, 0},
		{"redis", "", "1s 3s 5s", 25, 1},
		{"redis", "", "1s 3s 5s 7s", 27, 2},
		{"redis", "", "25% 50% 75%", 32, 1},
		{"redis", "at=1s kill node=0 for=10s", "12s 13s", 35, 1},
		{"redis", "at=1s kill node=0 for=1s", "4s 6s", 10, 0},
		{"valkey", "", "1s 3s 5s", 10, 0},
	} {
		about := targets.Description{Product: c.product, Version: "9.0.0", Mode: targetstate.ModeCluster}
		about.Settings = map[string]string{"cluster-node-timeout": "5000"}
		about.Can.Failover = true
		about.Can.Signal = true
		settings := Settings{Duration: 10 * time.Second, Extends: true}
		if c.fault != "" {
			settings.Events = append(settings.Events, parse(t, c.fault))
		}
		for _, at := range strings.Fields(c.times) {
			settings.Events = append(settings.Events, parse(t, "at="+at+" failover node=0"))
		}
		planned, err := New(targetstate.Target{About: about, Topology: evenTopology(3)}, settings)
		if err != nil {
			t.Fatal(err)
		}
		if int(planned.Duration().Seconds()) != c.seconds || len(planned.Delays()) != c.late {
			t.Errorf("%+v: the load takes %s, with the warnings %q", c, planned.Duration(), planned.Delays().Texts())
		}
	}
}
