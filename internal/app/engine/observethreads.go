package engine

import (
	"context"
	"slices"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
	"slotbench/targets/nodes"
)

// observeThreads counts the requests of each thread of a single server that divides its keys among
// threads. In a closed loop it takes the recorder's sample, so that this server's load costs no more.
func observeThreads(ctx context.Context, e *engine, m *measurement) (observer, error) {
	servers := e.target.Topology.Nodes
	if len(servers) != 1 || e.coordinator != nil || e.Pilot || product.ThreadsIn(e.target.About.Settings).Total(1) < 2 {
		return observer{}, nil
	}
	client := redisclient.New(nodes.ClientOptions(e.Cluster.Access(), servers[0]))
	defer client.Close()
	info, _ := client.Do(ctx, "INFO", "server").Text() // after an error, nothing is known
	evidence, _ := keythread.Learn(ctx, client, serverinfo.Parse(info))
	if !e.target.Attached() { // it may scan for a second
		evidence.Settle(ctx, client, nil)
	}
	if evidence.Keys == 0 || len(evidence.Possible) == 0 {
		return observer{}, nil
	}
	counts := newThreadCounts(evidence, e.driver.Workers())
	o := observer{sink: counts, stop: func() part {
		m.threadSkew = counts.skew()
		return nil
	}}
	if e.shape.closed {
		m.sampled, o.sink = sinks.Join(m.sampled, counts), nil
	}
	return o, nil
}

// threadCounts is a sink that counts requests by the thread of their first key.
type threadCounts struct {
	evidence keythread.Evidence
	// byWorker holds a count for each thread, and then one of the keys whose thread is in doubt.
	byWorker [][]int64
}

func newThreadCounts(evidence keythread.Evidence, workers int) *threadCounts {
	c := &threadCounts{evidence, make([][]int64, workers)}
	const cacheLine = 8 // counts that keep two workers apart
	for i := range c.byWorker {
		n := evidence.Possible[0].Threads + 1
		c.byWorker[i] = make([]int64, n, n+cacheLine)
	}
	return c
}

// Record implements request.Sink.
func (c *threadCounts) Record(worker int, r *request.Request) {
	switch counts := c.byWorker[worker]; {
	case r.KeyLen == 0:
	case c.evidence.Decides(r.Key()):
		counts[c.evidence.Possible[0].Of(r.Key())]++
	default:
		counts[len(counts)-1]++
	}
}

// skew returns nil unless the thread of every key is known.
func (c *threadCounts) skew() *results.NodeSkew {
	threads := c.evidence.Possible[0].Threads
	sums := make([]int64, threads+1)
	for _, counts := range c.byWorker {
		for thread, n := range counts {
			sums[thread] += n
		}
	}
	total := lists.Sum(sums)
	if total == 0 || sums[threads] > 0 || threads < 2 {
		return nil
	}
	return &results.NodeSkew{MaxOverMean: float64(slices.Max(sums)) * float64(threads) / float64(total), Nodes: threads, Total: total}
}
