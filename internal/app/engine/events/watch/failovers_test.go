package watch_test

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/app/engine/events/watch"
	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/lists"
	"slotbench/targets"
)

// switching is a target that reports changes of its primaries.
type switching struct {
	owned
	switches []targets.Switch
}

func (c *switching) Switches() []targets.Switch { return c.switches }

// Sentinels report the switches of a standalone server, and replicas of Dragonfly those of a cluster.
func TestEachSwitchIsOneFailover(t *testing.T) {
	for _, mode := range []string{"standalone", targetstate.ModeCluster} {
		r, rec := measuring()
		cluster := &switching{owned: owned{topology: evenTopology(4)}}
		r.nodes.Target.Cluster = cluster
		r.nodes.Target.About.Mode = mode
		r.Retarget()
		since := rec.Measured
		for i, pair := range [][2]int{{0, 3}, {3, 0}, {0, 3}} {
			at := rec.Measured.Add(time.Duration(i+1) * time.Second)
			servers := cluster.topology.Nodes
			cluster.switches = append(cluster.switches, targets.Switch{From: servers[pair[0]].Addr(), To: servers[pair[1]].Addr(), At: at})
			since = r.NoteSwitches(t.Context(), since)
			last := r.nodes.AllOutages()[len(r.nodes.AllOutages())-1]
			last.Ended = at
			r.Shut(&last.Period, at)
			since = r.NoteSwitches(t.Context(), since)
		}
		if got := lists.Map(r.nodes.Outages(), func(o *watch.Outage) int { return o.NodeIndex }); !slices.Equal(got, []int{0, 3, 0}) {
			t.Errorf("%s: the nodes %v failed over, want 0, 3 and 0", mode, got)
		}
	}
}
