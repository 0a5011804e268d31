package nodes

import (
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

func TestARollCallListsEachServerOnce(t *testing.T) {
	primary := func(field, id string) serverinfo.Info { return serverinfo.Info{"role": "master", field: id} }
	replica := serverinfo.Info{"role": "slave", "master_replid": "x"}
	for name, c := range map[string]struct {
		first, second serverinfo.Info
		nodeIDs       [2]string
		want          int
	}{
		"one run id":                    {first: primary("run_id", "1"), second: primary("run_id", "1"), want: 1},
		"two run ids":                   {first: primary("run_id", "1"), second: primary("run_id", "2"), want: 2},
		"one replication id":            {first: primary("master_replid", "x"), second: primary("master_replid", "x"), want: 1},
		"two replication ids":           {first: primary("master_replid", "x"), second: primary("master_replid", "y"), want: 2},
		"a primary and its replica":     {first: primary("master_replid", "x"), second: replica, want: 2},
		"two replicas of one primary":   {first: replica, second: replica, want: 2},
		"no ids":                        {first: serverinfo.Info{"role": "master"}, second: serverinfo.Info{"role": "master"}, want: 2},
		"a made-up run id in a cluster": {first: primary("run_id", "1"), second: primary("run_id", "1"), nodeIDs: [2]string{idA, idB}, want: 2},
	} {
		byName := memberOf(clusternodes.Replica{Node: slot.Node{Host: "localhost", Port: 1, ID: c.nodeIDs[0]}}, c.first)
		byIP := memberOf(clusternodes.Replica{Node: slot.Node{Host: "127.0.0.1", Port: 1, ID: c.nodeIDs[1]}}, c.second)
		got := oneForEachServer([]Member{byName, byIP})
		if len(got) != c.want || !got[0].HasAddr("localhost:1") || !got[len(got)-1].HasAddr("127.0.0.1:1") {
			t.Errorf("%s: got %+v, want %d servers with both addresses", name, got, c.want)
		}
	}
}
