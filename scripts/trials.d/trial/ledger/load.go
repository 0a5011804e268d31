package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// LoadClients is the number of clients that StartLoad starts.
const LoadClients = 16

const readLimit = 2 * time.Minute // for reading all keys back

// Load writes counters at a fixed rate. It reads each one before and after a write,
// since the write would hide the loss of the previous one.
type Load struct {
	*trial.Workers
	Requests, Failed atomic.Int64

	addrs     []string
	keys      Counters
	mu        sync.Mutex // guards the fields below
	waits     []time.Duration
	latencies []time.Duration
}

// StartLoad writes all keys before it returns, so their number stays the same from
// then on. rate is in requests a second.
func StartLoad(ctx context.Context, addrs []string, keys Counters, rate int) (*Load, error) {
	return StartClients(ctx, addrs, keys, rate, LoadClients)
}

// StartClients is StartLoad with a number of clients, each of which waits for its replies.
func StartClients(ctx context.Context, addrs []string, keys Counters, rate, clients int) (*Load, error) {
	c := resp.NewCluster(addrs)
	defer c.Close()
	for _, k := range keys {
		if err := k.Set(ctx, c); err != nil {
			return nil, err
		}
	}
	l := &Load{addrs: addrs, keys: keys}
	n := min(clients, len(keys))
	gap := time.Second / time.Duration(rate)
	l.Workers = trial.Go(ctx, n, func(ctx context.Context, i int) error {
		return l.work(ctx, keys[i*len(keys)/n:(i+1)*len(keys)/n], time.Now().Add(time.Duration(i)*gap), time.Duration(n)*gap)
	})
	return l, nil
}

// work sends requests until ctx ends, or until a read finds a fault.
func (l *Load) work(ctx context.Context, keys Counters, due time.Time, every time.Duration) (fault error) {
	c := resp.NewCluster(l.addrs)
	defer c.Close()
	for turn := 0; fault == nil && ctx.Err() == nil; turn++ {
		began := due
		if wait := time.Until(due); wait > 0 {
			if await.Pause(ctx, wait) != nil {
				break
			}
			began = time.Now()
		}
		k := keys[turn/3%len(keys)]
		var reply resp.Value
		var err error
		if turn%3 == 1 {
			err = k.Set(ctx, c)
		} else if reply, err = c.Ask(ctx, k.Key, "GET", k.Key); err == nil {
			fault = k.Check(reply.Text)
		}
		l.Requests.Add(1)
		if err != nil && ctx.Err() == nil {
			l.Failed.Add(1)
		}
		l.mu.Lock()
		l.latencies = append(l.latencies, time.Since(due))
		l.waits = append(l.waits, time.Since(began))
		l.mu.Unlock()
		due = due.Add(every)
	}
	return fault
}

// Latencies returns those since the last call, measured from the scheduled send times.
func (l *Load) Latencies() []time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.latencies
	l.latencies = nil
	return all
}

// Waits is like Latencies, but leaves out the millisecond by which a timer may be late.
func (l *Load) Waits() []time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.waits
	l.waits = nil
	return all
}

// Check stops the load, and reads all keys back.
func (l *Load) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readLimit)
	defer cancel()
	return errors.Join(l.Stop(), l.keys.Check(ctx, l.addrs, l.keys.Now()))
}

// String returns the numbers of keys and requests.
func (l *Load) String() string {
	return fmt.Sprintf("%d counters, %d requests, %d failed", len(l.keys), l.Requests.Load(), l.Failed.Load())
}
