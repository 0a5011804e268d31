package nodes

import (
	"context"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
)

// Stats returns the statistics of each node. If a node's process is on this
// machine, CPU time and resident memory come from the operating system.
// Otherwise they come from INFO.
func (n *Nodes) Stats(ctx context.Context) ([]serverinfo.Stats, error) {
	all := n.all()
	stats := make([]serverinfo.Stats, len(all))
	for i, node := range all {
		if node.gone {
			stats[i] = serverinfo.Info{}.Stats(0)
			stats[i].Addr = node.Addr()
		}
	}
	err := eachOf(all, func(i int, node node) error {
		info, err := node.info(ctx)
		if err != nil && node.passive && (!n.options.Cluster || n.takeovers.Load() != nil) { // this server was replaced, perhaps because it died
			stats[i] = serverinfo.Info{}.Stats(0)
			stats[i].Addr, stats[i].Replica = node.Addr(), true
			return nil
		}
		if err != nil {
			return err
		}
		node.addMemory(ctx, info)
		stats[i] = info.Stats(n.options.DB)
		stats[i].Addr = node.Addr()
		if n.ReplicaOf() != "" { // its primary is not among the nodes, so its keys and its work count
			stats[i].Replica = false
		}
		pid := n.processes.find(ctx, node, info)
		if pid == 0 {
			return nil
		}
		addProcess(&stats[i], pid, info, n.processes.replicas(ctx, node, info))
		if cpu := host.CPUClock(pid); cpu > 0 { // /proc counts in steps of 10 ms, too coarse for a light load
			if children, ok := host.Local().ChildrenCPU(pid); ok {
				stats[i].ChildrenCPU = children
			}
			stats[i].CPU = cpu + stats[i].ChildrenCPU
		}
		if resident := host.Local().ResidentBytes(pid); resident >= 0 {
			stats[i].RSSBytes = resident
		}
		return nil
	})
	return stats, err
}

// InfoStats returns the statistics that one node reports. Of the operating system's, it
// has only the memory limit.
func (n *Nodes) InfoStats(ctx context.Context, i int) (serverinfo.Stats, error) {
	asked := n.node(i)
	info, err := asked.info(ctx)
	if err != nil {
		return serverinfo.Info{}.Stats(0), err
	}
	asked.addMemory(ctx, info)
	stats := info.Stats(n.options.DB)
	stats.Addr = asked.Addr()
	if pid := n.processes.find(ctx, asked, info); pid != 0 {
		addProcess(&stats, pid, info, n.processes.replicas(ctx, asked, info))
	}
	return stats, nil
}

// addProcess adds the id of a node's process, and the first memory limit that it or a replica reaches.
func addProcess(stats *serverinfo.Stats, pid int, info serverinfo.Info, replicas []int) {
	stats.PID = pid
	if !info.Traits().OnDisk {
		memoryfit.ReadOS(host.Local(), stats.PID, stats, replicas...)
	}
}
