package threadload

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/slot"
)

// TestSnapshotsOfCluster checks that requests and causes find their node, although its
// snapshot shows only scattered slots.
func TestSnapshotsOfCluster(t *testing.T) {
	var c Counter
	tally := c.NewTally()
	mappings := []keythread.Mapping{{Threads: 2, Rule: keythread.ByTag}, {Threads: 4, Rule: keythread.ByTag}}
	for i := range 100 {
		key := fmt.Appendf(nil, "job:{%d}", i)
		node := slot.Of(key) % 2
		m := mappings[node]
		s := c.Add(fmt.Sprint(node), Snapshot, nil, keythread.Among(m.Threads, m.Threads, keythread.Rules...))
		s.Holds(key, m.Of(key))
		tally.AddKey(Home{s, m.Of(key)}, key, 10, 0)
	}
	c.Route()
	hot := []byte("lock:{7}")
	tally.AddRequests(hot, 9)
	owner := slot.Of(hot) % 2
	n := c.Nodes()[owner]
	if !n.Checked || n.Loads[mappings[owner].Of(hot)][2] != 9 || !slot.Holds(n.Ranges(), slot.Of(hot)) {
		t.Errorf("the node of the hot key is %+v", n)
	}
}
