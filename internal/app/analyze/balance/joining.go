package balance

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/targets/admin"
)

// How long --apply waits for nodes that were added a moment ago.
const (
	joinLimit = 30 * time.Second // gossip reaches every node within a node timeout or two
	meetLimit = 2 * time.Second  // for the first sign of a node, which greets within 100 ms
	joinPoll  = 100 * time.Millisecond
)

// joining returns the ids of the nodes that have no slots, or had none before an interrupted
// plan. The log keeps them, so that the same command still gives them their share of the slots.
func (o *round) joining() (ids []string) {
	for i, node := range o.plan.Current.Nodes {
		if o.plan.Current.Slots(i) == 0 || slices.Contains(o.plan.Joining, node.ID) {
			ids = append(ids, node.ID)
		}
	}
	return ids
}

// awaitNewNodes waits until the nodes know each other. It reports no error: what is still
// wrong afterwards stops the plan or its first step, before a key moves.
func (o *round) awaitNewNodes(ctx context.Context) {
	n, err := o.connect(ctx, true)
	if err != nil {
		return
	}
	defer n.Close()
	said := false
	for began := time.Now(); time.Since(began) < joinLimit; {
		t, err := n.Topology(ctx)
		if err != nil || !n.Access().Cluster || admin.IsPushed(ctx, n) { // without gossip, waiting changes nothing
			return
		}
		if err = n.CheckJoined(ctx); err != nil && !said {
			o.host.Say("waiting until the nodes know each other: " + err.Error())
			said = true
		}
		if err == nil && o.Plan != nil && time.Since(began) < meetLimit {
			_, err = o.Plan.Outcome(t)
		}
		if err == nil || await.Pause(ctx, joinPoll) != nil {
			return
		}
	}
}
