package pairs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

// round runs one pair of features on servers of its own.
type round struct {
	options
	draw

	servers   trial.Servers
	primaries []*server  // one, or the two of a cluster
	replica   *server    // of the first primary; nil: none
	moving    sync.Mutex // held during a move, since two at once could get the same epoch

	replies, events atomic.Int64
}

const (
	// burstOperations is the number of operations that a client sends without a
	// pause. All clients begin their bursts together, so they meet even at a low rate.
	burstOperations = 16
	// maxEventGap is the longest pause between two events of a feature.
	maxEventGap = 200 * time.Millisecond
	// The ballast consists of keys that never change. It makes a move take a
	// while, and the append-only file larger than diskBytes.
	ballastKeys  = 64
	ballastBytes = 16 << 10
	// longMoveKeys do not fit into a socket's buffers, so clients go on writing while
	// the target stalls.
	longMoveKeys = 1024
)

func (r *round) run(ctx context.Context) error {
	defer r.stopServers()
	if err := r.startServers(ctx); err != nil {
		return fmt.Errorf("start: %w", err)
	}
	clients := []*client{r.newClient(0, counting)}
	for _, f := range []*feature{counting, r.pair[0], r.pair[1]} {
		for range max(1, f.clients) {
			clients = append(clients, r.newClient(len(clients), f))
		}
	}
	defer func() {
		for _, c := range clients {
			c.close()
		}
	}()
	err := r.preload(ctx, clients[0])
	checkMemory := r.watchMemory()
	if err == nil {
		err = r.load(ctx, clients[1:])
	}
	if err == nil {
		err = checkMemory()
	}
	if err == nil {
		err = r.check(ctx, clients)
	}
	if err != nil {
		return errors.Join(err, r.explainEnded())
	}
	return nil
}

// preload writes the keys that all clients share, and the ballast.
func (r *round) preload(ctx context.Context, c *client) error {
	var commands [][]string
	for i := range sharedKeys {
		commands = append(commands, []string{"SET", r.sharedKey(i), strconv.Itoa(sharedKeys - i)})
	}
	keys := ballastKeys
	if r.has(expiry) && r.has(slotMoves) {
		keys = longMoveKeys
	}
	for i := range keys {
		key := c.key("ballast", i)
		commands = append(commands, []string{"SET", key, strings.Repeat("b", ballastBytes)})
		c.kept = append(c.kept, key)
	}
	for _, command := range commands {
		if _, _, err := c.insist(ctx, command...); err != nil {
			return err
		}
	}
	return nil
}

// load runs the clients and the events for the duration of the round. It returns
// the first fault.
func (r *round) load(ctx context.Context, clients []*client) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	running, stop := context.WithTimeout(ctx, r.round)
	defer stop()
	period := time.Duration(len(clients)*burstOperations) * time.Second / time.Duration(r.rate)
	var all sync.WaitGroup
	for _, c := range clients {
		all.Go(func() {
			if err := c.work(ctx, running, period); err != nil {
				fail(fmt.Errorf("%s: %w", c.feature.name, err))
			}
		})
	}
	all.Wait()
	return context.Cause(ctx)
}

// work runs the client's feature at least once, and until `running` ends. The last
// operation or event is completed unless ctx ends.
func (c *client) work(ctx, running context.Context, period time.Duration) error {
	step, steps := c.feature.operate, burstOperations
	if step == nil {
		step, steps = c.feature.disturb, 1
	}
	for {
		pause := period - time.Duration(time.Now().UnixNano())%period
		if c.feature.operate == nil {
			pause = trial.RandomDuration(c.random, maxEventGap)
		}
		if await.Pause(running, pause) != nil && c.steps > 0 {
			return nil
		}
		for range steps {
			c.steps++
			err := step(ctx, c)
			if errors.Is(err, errRefused) {
				break
			}
			if err != nil {
				return err
			}
			if c.feature.operate == nil {
				c.events.Add(1)
			}
		}
	}
}

// check reads everything that the clients have written. If the servers have
// append-only files, it does so again after a restart.
func (r *round) check(ctx context.Context, clients []*client) error {
	readBack := func(when string) error {
		for _, c := range clients {
			if err := c.readBack(ctx); err != nil {
				return fmt.Errorf("%s, %s: %w", c.feature.name, when, err)
			}
		}
		return nil
	}
	if err := readBack("at the end"); err != nil {
		return err
	}
	if r.replica != nil {
		if err := r.awaitReplica(ctx); err != nil {
			return err
		}
	}
	if !r.persists() {
		return nil
	}
	for _, s := range r.primaries {
		if err := r.restartOrderly(ctx, s); err != nil {
			return err
		}
	}
	if r.has(fullDisk) && r.has(slotMoves) {
		if err := moveToFullDisk(ctx, clients[0]); err != nil {
			return err
		}
	}
	return readBack("after a restart")
}

func (d draw) clustered() bool { return d.has(slotMoves, keyMoves) }
func (d draw) persists() bool  { return d.has(snapshots, fullDisk, kills) }

// resumes reports whether there is a replica, and the backlog holds all that it misses in a cut.
func (d draw) resumes() bool { return d.has(replicas) && !d.persists() && !d.has(eviction) }

// explains reports whether the pair's features may cause an error reply.
func (d draw) explains(message string) bool {
	code, _, _ := strings.Cut(message, " ")
	switch {
	case strings.Contains(message, "MISCONF"):
		return d.has(fullDisk)
	case code == "LOADING":
		return d.persists()
	case code == "TRYAGAIN", code == "CLUSTERDOWN", strings.Contains(message, "non local key"):
		return d.clustered()
	case code == "OOM": // a node cannot evict the keys of a slot that is arriving or has left
		return d.clustered() && d.has(eviction)
	case code == "UNBLOCKED", code == "NOGROUP": // MIGRATE has deleted the stream
		return d.has(keyMoves)
	}
	return false
}
