//go:build unix

package plane

import (
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"slotbench/server/internal/gossip"
)

// BenchmarkIdleCluster runs the nodes of an idle cluster in one process, and
// reports the cost per node per second. GOSSIP_NODES sets the number of nodes.
func BenchmarkIdleCluster(b *testing.B) {
	count := 10
	if text := os.Getenv("GOSSIP_NODES"); text != "" {
		if _, err := fmt.Sscan(text, &count); err != nil {
			b.Fatal(err)
		}
	}
	nodes := make([]*node, count)
	for i := range nodes {
		nodes[i] = startNode(b, gossip.DefaultSettings().TimeoutMillis)
	}
	for _, n := range nodes[1:] {
		nodes[0].step(func(l gossip.Local) {
			if err := nodes[0].machine.Meet(l, "127.0.0.1", 7, n.port); err != nil {
				b.Error(err)
			}
		})
	}
	for _, n := range nodes {
		for _, other := range nodes {
			await(b, "a node, as another sees it", n.line, other.id, " connected")
		}
	}
	const seconds = 10
	for b.Loop() {
		before, sent := processorTime(b), nodes[0].links.Traffic().Sent
		time.Sleep(seconds * time.Second) // the measurement interval
		b.ReportMetric(float64((processorTime(b)-before).Microseconds())/seconds/float64(count), "µs-CPU/s/node")
		b.ReportMetric(float64(nodes[0].links.Traffic().Sent-sent)/seconds, "messages/s/node")
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
