package redis

import (
	"context"
	"maps"
	"sync"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// A replica that has stood for election cannot take over again for some node timeouts: its
// back-off. It accepts CLUSTER FAILOVER all the same, and its primary then holds all writes for
// five seconds in vain. No command tells when a server last stood, so this file remembers it.

// elections holds, by a server's id, the latest time at which it may have stood. It belongs to
// the process, since each of several runs opens the cluster anew.
var elections = electionLog{latest: map[string]time.Time{}}

type electionLog struct {
	mu     sync.Mutex
	latest map[string]time.Time
}

func (l *electionLog) note(id string, at time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latest[id] = at
}

// of returns the zero time for a server that is not known to have stood.
func (l *electionLog) of(id string) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.latest[id]
}

func (l *electionLog) isEmpty() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.latest) == 0
}

// backoffOf returns the back-off of a server that stood some time ago. A server that does not
// answer counts as a Redis with the default node timeout.
func backoffOf(ctx context.Context, server *nodes.Nodes, ago time.Duration) time.Duration {
	if state, _ := server.ClusterInfo(ctx, 0); state["cluster_control"] == "raft" { // its leader appoints primaries
		return 0
	}
	info, _ := server.Info(ctx, 0)
	p, version := product.Identify(info)
	timeout := server.NodeTimeout(ctx, 0)
	backoff := p.ElectionBackoff(version, timeout)
	// A restart ends the back-off, but the voters still refuse for two node timeouts.
	if seconds, err := info.Number("uptime_in_seconds").Get(); err == nil && time.Duration(seconds+1)*time.Second < ago {
		return min(backoff, 2*timeout)
	}
	return backoff
}

// electableAt returns the end of a server's back-off, or the zero time if it is not known to have stood.
func (c *cluster) electableAt(ctx context.Context, server slot.Node, now time.Time) time.Time {
	stood := elections.of(server.ID)
	if stood.IsZero() {
		return stood
	}
	one := c.Nodes.Beside(server)
	defer one.Close()
	return stood.Add(backoffOf(ctx, one, now.Sub(stood)))
}

// ElectionWait returns the replica that a Failover of a node would promote, and how long Failover
// would first wait for the end of its back-off. Before the first election, it asks no server.
func (c *cluster) ElectionWait(ctx context.Context, node int) (replica slot.Node, wait time.Duration) {
	list := c.Nodes.List()
	if elections.isEmpty() || !c.Access().Cluster || node >= len(list) {
		return replica, 0
	}
	replica, err := c.Successor(ctx, list[node])
	if err != nil {
		return replica, 0 // Failover reports that
	}
	return replica, max(0, time.Until(c.electableAt(ctx, replica, time.Now())))
}

// Elections returns by their ids when servers last stood, as far as this process knows.
func (c *cluster) Elections() map[string]time.Time {
	elections.mu.Lock()
	defer elections.mu.Unlock()
	return maps.Clone(elections.latest)
}

// RecallElections takes the Elections of another process. What this one has seen is more recent.
func (c *cluster) RecallElections(stood map[string]time.Time) {
	for id, at := range stood {
		if at.After(time.Now()) { // by the clock of another machine
			at = time.Now()
		}
		if elections.of(id).IsZero() {
			elections.note(id, at)
		}
	}
}

// TellOfWaits makes promotions call tell before they wait for the end of a back-off, and moves before they wait for pings.
func (c *cluster) TellOfWaits(tell func(text string)) { c.Nodes.TellOfWaits(tell) }
