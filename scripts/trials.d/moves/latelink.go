package moves

import (
	"context"
	"io"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/scripts/trials.d/trial"
)

// A ping and its answer must together stay below half of the node timeout, or the link is renewed.
// Half of the data is on time, so that it overtakes that of other links.
const (
	mostLateness = 500 * time.Millisecond
	lateShare    = 0.5
)

// lateness delays the connections of a cluster bus. Each direction of each has its own random source.
type lateness struct {
	seed       uint64
	active     atomic.Bool
	directions atomic.Uint64 // the number that have begun
}

// proxy returns a proxy for the bus port of a node.
func (l *lateness) proxy(target string) (*tcpproxy.Proxy, error) {
	return tcpproxy.Listen(target, tcpproxy.Options{OnConnect: func(_ context.Context, conn *tcpproxy.Conn) bool {
		conn.Requests = l.relay
		conn.Replies = l.relay
		return true
	}})
}

// relay passes data on in its order, each piece on time or late.
func (l *lateness) relay(ctx context.Context, to io.Writer, from io.Reader) {
	type piece struct {
		data []byte
		due  time.Time
	}
	const mostUnderWay = 1024
	random := rand.New(rand.NewPCG(l.seed, l.directions.Add(1)))
	pieces := make(chan piece, mostUnderWay)
	go func() { // it ends when the connection is closed, which follows the return of relay
		defer close(pieces)
		for buffer := make([]byte, 1<<16); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			next := piece{slices.Clone(buffer[:n]), time.Now()}
			if l.active.Load() && random.Float64() < lateShare {
				next.due = next.due.Add(trial.RandomDuration(random, mostLateness))
			}
			select {
			case pieces <- next:
			case <-ctx.Done():
				return
			}
		}
	}()
	for next := range pieces {
		if await.Pause(ctx, time.Until(next.due)) != nil {
			return
		}
		if _, err := to.Write(next.data); err != nil {
			return
		}
	}
}
