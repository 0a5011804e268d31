package nodes

import (
	"context"
	"net"
	"time"

	"github.com/shirou/gopsutil/v3/process"

	"slotbench/internal/base/host"
	"slotbench/targets"
	"slotbench/targets/room"
)

// Stats returns the statistics of each node. If a node's process is on this
// machine, CPU time and resident memory come from the operating system.
// Otherwise they come from INFO.
func (n *Nodes) Stats(ctx context.Context) ([]targets.NodeStats, error) {
	stats := make([]targets.NodeStats, len(n.all()))
	for i, node := range n.all() {
		if node.gone {
			stats[i] = fromInfo(Info{}, 0)
			stats[i].Addr = node.Addr()
		}
	}
	err := n.each(func(i int, node node) error {
		info, err := node.info(ctx)
		if err != nil && node.passive && (!n.options.Cluster || n.takeovers.Load() != nil) { // this server was replaced, perhaps because it died
			stats[i] = fromInfo(Info{}, 0)
			stats[i].Addr, stats[i].Replica = node.Addr(), true
			return nil
		}
		if err != nil {
			return err
		}
		node.addMemory(ctx, info)
		stats[i] = fromInfo(info, n.options.DB)
		stats[i].Addr = node.Addr()
		if n.ReplicaOf() != "" { // its primary is not among the nodes, so its keys and its work count
			stats[i].Replica = false
		}
		proc := n.processes.find(ctx, node, info)
		if proc == nil {
			return nil
		}
		addProcess(&stats[i], proc, info, n.processes.replicas(ctx, node, info))
		if cpu := cpuTime(proc); cpu >= 0 {
			stats[i].ChildrenCPU = childrenCPU(int(proc.Pid), stats[i].ChildrenCPU)
			stats[i].CPU = cpu + stats[i].ChildrenCPU
		}
		if memory, err := proc.MemoryInfoWithContext(ctx); err == nil {
			stats[i].RSSBytes = int64(memory.RSS)
		}
		return nil
	})
	return stats, err
}

// InfoStats returns the statistics that one node reports. Of the operating system's, it
// has only the memory limit.
func (n *Nodes) InfoStats(ctx context.Context, i int) (targets.NodeStats, error) {
	asked := n.node(i)
	info, err := asked.info(ctx)
	if err != nil {
		return fromInfo(Info{}, 0), err
	}
	asked.addMemory(ctx, info)
	stats := fromInfo(info, n.options.DB)
	stats.Addr = asked.Addr()
	if proc := n.processes.find(ctx, asked, info); proc != nil {
		addProcess(&stats, proc, info, n.processes.replicas(ctx, asked, info))
	}
	return stats, nil
}

// addProcess adds the id of a node's process, and the first memory limit that it or a replica reaches.
func addProcess(stats *targets.NodeStats, proc *process.Process, info Info, replicas []int) {
	stats.PID = int(proc.Pid)
	if !info.Traits().OnDisk {
		room.ReadOS(host.Local(), stats.PID, stats, replicas...)
	}
}

// ProcessCPU returns the CPU time of a process on this machine, or -1 if it is
// unknown.
func ProcessCPU(pid int) time.Duration {
	proc, err := process.NewProcess(int32(pid))
	if err != nil {
		return -1
	}
	return cpuTime(proc)
}

func cpuTime(proc *process.Process) time.Duration {
	times, err := proc.Times()
	if err != nil {
		return -1
	}
	return time.Duration((times.User + times.System) * float64(time.Second))
}

// fromInfo returns the statistics that a server's INFO contains. The numbers of
// keys are those of db, as in inDatabases.
func fromInfo(info Info, db int) targets.NodeStats {
	primary, offset := "", "master_repl_offset"
	if info["role"] == "slave" {
		primary, offset = net.JoinHostPort(info["master_host"], info["master_port"]), "slave_repl_offset"
	}
	cpu, children := info.CPU(), time.Duration(0)
	if cpu >= 0 {
		children = max(0, info.Seconds("used_cpu_user_children")) + max(0, info.Seconds("used_cpu_sys_children"))
	}
	backlogRoom := int64(0)
	if info["repl_backlog_active"] == "1" {
		backlogRoom = max(0, info.Int("repl_backlog_size")-max(0, info.Int("mem_replication_backlog")))
	}
	evictsFromUsed, evictsFromRSS := evictsFrom(info)
	return targets.NodeStats{
		ChildrenCPU:      children,
		BacklogRoomBytes: backlogRoom,
		PolledIO:         info.PolledIO(),
		Active:           info.ActiveTime(),

		EvictsFromUsedBytes: evictsFromUsed,
		EvictsFromRSSBytes:  evictsFromRSS,

		Clients:    info.Int("connected_clients"),
		MaxClients: max(info.Int("maxclients"), info.Int("max_clients")), // the second is Dragonfly's

		RunID:     info["run_id"],
		Replica:   info["role"] == "slave",
		Keys:      inDatabases(info, "keys", db),
		Commands:  info.Int("total_commands_processed"),
		Evicted:   info.Int("evicted_keys"),
		Expired:   info.Int("expired_keys"),
		CPU:       cpu + children,
		RSSBytes:  info.Int("used_memory_rss"),
		UsedBytes: info.Int("used_memory"),

		LimitBytes:     info.Int("maxmemory"),
		UncountedBytes: max(0, info.Int("mem_not_counted_for_evict")),
		Policy:         info["maxmemory_policy"],
		SystemBytes:    info.Int("total_system_memory"),
		Copies:         max(0, info.Int("connected_slaves")),
		PrimaryAddr:    primary,
		StreamOffset:   info.Int(offset),
		ForkedSaves:    info.Int("total_forks"),
		FullSyncs:      info.Int("sync_full"),
		AOFRewrites:    info.Int("aof_rewrites"),
		Rejected:       info.Int("rejected_connections"),
		Accepted:       info.Int("total_connections_received"),
		SocketReads:    info.Int("total_reads_processed"),
		Hits:           info.Int("keyspace_hits"),
		Misses:         info.Int("keyspace_misses"),
		Expiring:       inDatabases(info, "expires", db),
	}
}

// inDatabases returns a figure of a database, or -1 if INFO does not give it. For
// database 0, which stands for the whole server, it returns the sum over all. It is
// for figures that are only shown; a decision asks [Nodes.Keyspace].
func inDatabases(info Info, figure string, db int) int64 {
	sum, err := info.Sum(figure)
	if db != 0 {
		sum, err = info.InDatabase(figure, db)
	}
	if err != nil {
		return -1
	}
	return sum
}
