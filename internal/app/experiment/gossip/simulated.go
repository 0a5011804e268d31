package gossip

import (
	"context"
	"math"
	"runtime"
	runtimemetrics "runtime/metrics"
	"sync/atomic"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/redis/heartbeat"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
)

// Simulator measures a cluster without clients in virtual time. The program
// supplies server/sim's, which experiments may not import.
type Simulator func(heartbeat.Simulation) (heartbeat.Cost, error)

// simulated says in a row that its cluster was simulated.
const simulated = simulatedHow

// The work grows with the cube of the number of nodes. If a cluster has more
// than briefAboveNodes nodes, the measurement is shorter, and takes about a minute.
// It then does not measure how long a change takes to reach all nodes.
const (
	briefAboveNodes = 400
	briefDuration   = 2 * time.Second
)

// memoryEvery is the interval between two readings of the simulation's memory.
const memoryEvery = 200 * time.Millisecond

// claimedPerNode is the number of messages per second that a Redis Cluster node is
// commonly said to send.
const claimedPerNode = 10

// Simulate measures the gossip of a simulated cluster. The simulation
// has its own clock. Half of the nodes are replicas.
func Simulate(ctx context.Context, simulator Simulator, nodes int, timeout time.Duration,
	watch live.Watcher) (Row, error) {
	row := newRow(nodes, simulated)
	var done atomic.Uint64 // share of the simulation that is done, stored as the bits of a float64
	defer watch.Begin(func() live.Status { return live.Status{Step: "simulating", Share: math.Float64frombits(done.Load())} })()
	quiet := heartbeat.Simulation{Seed: 1, Nodes: nodes, Timeout: timeout, CPU: ownCPU,
		Progress: func(share float64) { done.Store(math.Float64bits(share)) }}
	if nodes > briefAboveNodes {
		quiet.For = briefDuration
		quiet.NoNews = true
	}
	runtime.GC() // liveBytes returns the result of the last garbage collection
	before := liveBytes()
	var h heartbeat.Cost
	measured := make(chan error, 1)
	go func() { // if ctx ends first, this goroutine continues until the program ends
		var err error
		h, err = simulator(quiet)
		measured <- err
	}()
	most, ticker := before, time.NewTicker(memoryEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return row, context.Cause(ctx)
		case <-ticker.C:
			most = max(most, liveBytes())
		case err := <-measured:
			if err != nil {
				return row, err
			}
			row.MessagesPerSec = h.Messages
			row.BytesPerSec = h.Bytes
			if h.Messages > 0 {
				row.MessageBytes = h.Bytes / h.Messages
			}
			if h.CPU > 0 {
				row.CPUShare = &h.CPU
			}
			if grown := float64(most-before) / float64(nodes); grown > 0 {
				row.MemoryBytes = &grown
			}
			if !quiet.NoNews {
				row.JoinedSeconds = new(h.Joined.Seconds())
				row.FailedSeconds = new(h.Failed.Seconds())
			}
			return row, nil
		}
	}
}

func newRow(nodes int, how string) Row {
	return Row{
		Nodes: nodes, How: how, Slots: int(slot.DefaultCount), Times: 1,
		Claimed: float64(claimedPerNode * nodes), Links: nodes * (nodes - 1),
	}
}

// liveBytes returns the size of this process's live heap, as found by the last
// garbage collection.
func liveBytes() int64 {
	sample := []runtimemetrics.Sample{{Name: "/gc/heap/live:bytes"}}
	runtimemetrics.Read(sample)
	if sample[0].Value.Kind() != runtimemetrics.KindUint64 {
		return 0
	}
	return int64(sample[0].Value.Uint64())
}

// withSlots converts a row to a different number of slots. Each message
// contains one bit for every slot.
func withSlots(row Row, slots int) Row {
	other := row
	other.Slots = slots
	other.MessageBytes += float64(slots-row.Slots) / 8
	other.BytesPerSec = other.MessageBytes * row.MessagesPerSec
	other.Times = other.BytesPerSec / row.BytesPerSec
	other.CPUShare = nil
	other.MemoryBytes = nil
	other.JoinedSeconds = nil
	other.MovedSeconds = nil
	other.FailedSeconds = nil
	other.Error = ""
	return other
}

func ownCPU() time.Duration {
	user, system := host.OwnCPU()
	return user + system
}
