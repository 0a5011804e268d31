package system

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Idle is a launched cluster without clients.
type Idle struct {
	Cluster  targets.Cluster
	Topology *slot.Topology
	Watch    live.Watcher // shows the progress
}

// Wait sleeps for the given duration, and shows its progress meanwhile.
func (p *Idle) Wait(ctx context.Context, what string, length time.Duration) error {
	defer p.Watch.Begin(live.Timed(what, length))()
	return await.Pause(ctx, length)
}

// IdleCost holds the resource usage of a cluster without clients.
type IdleCost struct {
	CPUShare       *float64 // CPU cores that all nodes use together; nil: unknown
	MemoryBytes    *float64 // mean memory of a node; nil: unknown
	MessagesPerSec float64
	BytesPerSec    *float64 // of these messages; nil: the nodes do not count them
	Uncounted      error    // if not nil, the reason why MessagesPerSec is unknown
}

// Cost measures all servers, replicas too, for the given duration.
func (p *Idle) Cost(ctx context.Context, length time.Duration) (cost IdleCost, err error) {
	servers, err := p.servers(ctx)
	if err != nil {
		return cost, err
	}
	defer servers.Close()
	before, err := servers.Stats(ctx) // connects, which must not count as idle time
	if err != nil {
		return cost, err
	}
	begun := time.Now()
	sentBefore, uncounted := sentBy(ctx, servers)
	if err := p.Wait(ctx, "counting", length); err != nil {
		return cost, err
	}
	seconds := time.Since(begun).Seconds()
	sent, err := sentBy(ctx, servers)
	if err != nil && uncounted == nil {
		return cost, err
	}
	after, err := servers.Stats(ctx)
	if err != nil {
		return cost, err
	}
	cost.MessagesPerSec = float64(sent.messages-sentBefore.messages) / seconds
	cost.Uncounted = uncounted
	if uncounted == nil && sent.hasBytes {
		cost.BytesPerSec = new(float64(sent.bytes-sentBefore.bytes) / seconds)
	}
	cpu, bytes := time.Duration(0), 0.0
	for i := range after {
		if after[i].CPU < 0 || after[i].RSSBytes < 0 {
			return cost, nil
		}
		cpu += after[i].CPU - before[i].CPU
		bytes += float64(after[i].RSSBytes) / float64(len(after))
	}
	cost.CPUShare = new(cpu.Seconds() / seconds)
	cost.MemoryBytes = &bytes
	return cost, nil
}

// servers returns the primaries and their replicas. The caller must close the result.
func (p *Idle) servers(ctx context.Context) (*nodes.Nodes, error) {
	list := slices.Clone(p.Topology.Nodes)
	if lister, lists := p.Cluster.(targets.ReplicasLister); lists {
		replicas, err := lister.Replicas(ctx)
		if err != nil {
			return nil, err
		}
		for _, replica := range replicas {
			addr, err := netip.ParseAddrPort(replica.Addr)
			if err != nil {
				return nil, err
			}
			list = append(list, slot.Node{Host: addr.Addr().String(), Port: int(addr.Port())})
		}
	}
	return nodes.New(nodes.Options{Cluster: true, Password: p.Cluster.Access().Password}, list), nil
}

// busTraffic is what servers have sent on the cluster bus.
type busTraffic struct {
	messages, bytes int64
	hasBytes        bool // Redis counts only messages
}

// sentBy returns what all servers together have sent.
func sentBy(ctx context.Context, servers *nodes.Nodes) (busTraffic, error) {
	sum := busTraffic{hasBytes: true}
	for i, server := range servers.List() {
		info, err := servers.ClusterInfo(ctx, i)
		if err != nil {
			return sum, err
		}
		messages, bytes := info.Int("cluster_stats_messages_sent"), info.Int("cluster_stats_bytes_sent")
		if messages < 0 {
			return sum, fmt.Errorf("node %s does not count its messages in CLUSTER INFO", server.Addr())
		}
		sum.messages += messages
		sum.bytes += bytes
		sum.hasBytes = sum.hasBytes && bytes >= 0
	}
	return sum, nil
}
