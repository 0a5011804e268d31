package record

// The requests of a replica's own clients go into the log of its primary, so that every reader
// of a recording has one log for each shard.

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
)

// replicaLog is the temporary file with the log of a replica.
type replicaLog struct {
	*tap.Log // nil if MONITOR was refused
	name     string
	lines    int64
	err      error // of the file
}

// beginReplicas begins to record the node's replicas. The result waits for their logs.
func (n *node) beginReplicas(ctx context.Context) (wait func() []replicaLog) {
	logs := make([]replicaLog, len(n.replicas))
	var reading sync.WaitGroup
	for i, r := range n.replicas {
		l := &logs[i]
		l.name = fmt.Sprintf("%s.replica%d.log", n.name, i+1)
		reading.Go(func() {
			defer r.Monitor.Close()
			var refusal error
			if l.Log, refusal = r.Monitor.Begin(); refusal == nil {
				l.lines, l.err = n.saveLog(ctx, l.name, l.Log)
			}
			r.Ended(l.Log, refusal)
		})
	}
	return func() []replicaLog {
		reading.Wait()
		return logs
	}
}

// addReplicas merges the replicas' logs into that of the primary, and adds their cost.
func (n *node) addReplicas(primary *tap.Log, logs []replicaLog) error {
	var sources []traffic.Source
	for _, l := range logs {
		if l.Log == nil {
			continue
		}
		file, err := os.Open(filepath.Join(n.files.dir, l.name))
		if err != nil {
			return cmp.Or(l.err, err)
		}
		defer os.Remove(file.Name())
		defer file.Close()
		if !l.HasRequests {
			continue
		}
		n.addNotices(l.Log)
		cost := replicaCost(l.Log, l.lines)
		traffic.AddCost(&n.Cost, cost)
		n.ReplicaReads = append(n.ReplicaReads, recording.ReplicaReads{Addr: l.Addr, Hits: cost.Hits, Misses: cost.Misses})
		sources = append(sources, l.Source(file, primary))
	}
	if len(sources) == 0 {
		return nil
	}
	return n.rewriteLog(func(out *bufio.Writer, log *os.File) error {
		return traffic.Merge(out, append(sources, primary.Source(log, primary)))
	})
}
