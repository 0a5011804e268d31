// Package processwatch notices when the process of a node on this machine ends during a
// run, and when it comes back.
package processwatch

import (
	"fmt"
	"sync"
	"time"

	"slotbench/internal/base/background"
	"slotbench/internal/base/host"
	"slotbench/internal/redis/serverinfo"
)

// The timing of the checks that the target's processes are still running.
const (
	Every = 100 * time.Millisecond // time between two checks
	// AwayLimit is how long a node may be down while it still owns slots. A
	// Redis cluster needs 15 s to give the slots to a replica.
	AwayLimit = time.Minute
)

// Hooks holds callbacks for an attached target. If a node's process ends
// there, the owner of the target may restart it.
type Hooks struct {
	Ask   func(node int) serverinfo.Stats // returns the node's current statistics; Addr is "" if the node does not answer
	Owns  func(node int) bool             // reports whether the node still owns slots
	Ended func(node int, at time.Time)    // called when the node's process has ended
	Back  func(node int, at time.Time)    // called when the node runs again
}

// absence describes a node whose process has ended.
type absence struct {
	addr  string
	since time.Time
}

// Guard checks that the processes of nodes on this machine still run. It
// ignores processes that the run's own events terminate.
type Guard struct {
	mu      sync.Mutex
	nodes   map[int]serverinfo.Stats // the nodes that must keep running
	away    map[int]absence          // the nodes that have ended; used only by the goroutine of Watch
	hooks   *Hooks                   // nil: nobody restarts nodes, so the run ends when a node ends
	isEnded func(pid int) bool
}

// New returns a guard of those nodes that run on this machine. hooks is nil if
// nobody restarts nodes.
func New(nodes []serverinfo.Stats, hooks *Hooks) *Guard {
	g := &Guard{
		nodes: map[int]serverinfo.Stats{}, away: map[int]absence{}, hooks: hooks, isEnded: host.Ended,
	}
	for i, node := range nodes {
		g.Expect(i, node)
	}
	return g
}

// Expect registers a started node as one that must keep running.
func (g *Guard) Expect(i int, node serverinfo.Stats) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if node.PID > 0 {
		g.nodes[i] = node
	}
}

// Release removes a node from those that must keep running.
func (g *Guard) Release(i int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.nodes, i)
}

// ended returns the nodes that have ended, and removes them from those that
// must keep running.
func (g *Guard) ended() map[int]serverinfo.Stats {
	g.mu.Lock()
	defer g.mu.Unlock()
	ended := map[int]serverinfo.Stats{}
	for i, node := range g.nodes {
		if g.isEnded(node.PID) {
			ended[i] = node
			delete(g.nodes, i)
		}
	}
	return ended
}

// check returns an error if the run must end, because a node's process has
// exited and has not come back.
func (g *Guard) check(now time.Time) error {
	for i, node := range g.ended() {
		if g.hooks == nil {
			return fmt.Errorf("node %s ended in mid-run (process %d)", node.Addr, node.PID)
		}
		g.away[i] = absence{node.Addr, now}
		g.hooks.Ended(i, now)
	}
	for i, absent := range g.away {
		switch stats := g.hooks.Ask(i); {
		case stats.Addr != "" && (stats.PID == 0 || !g.isEnded(stats.PID)):
			delete(g.away, i)
			g.Expect(i, stats)
			g.hooks.Back(i, now)
		case now.Sub(absent.since) >= AwayLimit && g.hooks.Owns(i):
			return fmt.Errorf("node %s ended in mid-run, was not back after %s, and no other node serves its slots",
				absent.addr, AwayLimit)
		}
	}
	return nil
}

// Watch checks the nodes regularly until stop is called. If the run must end,
// it calls gone(err) once, with the reason.
func (g *Guard) Watch(gone func(error)) (stop func()) {
	return background.Repeat(Every, func() bool {
		err := g.check(time.Now())
		if err != nil {
			gone(err)
		}
		return err == nil
	})
}
