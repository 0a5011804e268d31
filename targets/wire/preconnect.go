package wire

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Connect opens the connections of a load with that many clients, so that its first
// requests need not wait for them. It reports no failure, since the load will try again.
func (d *Driver) Connect(ctx context.Context, connections int) { d.ConnectThreads(ctx, connections, 0) }

// ConnectThreads is like Connect, for a load that limits its threads.
func (d *Driver) ConnectThreads(ctx context.Context, connections, threads int) {
	d.running.Lock()
	defer d.running.Unlock()
	if d.closed {
		return
	}
	workers := min(d.threads(threads), connections)
	d.disconnect(workers)
	var wait sync.WaitGroup
	for i, l := range d.loops[:workers] {
		l.starts(time.Now(), false)
		wait.Go(func() { l.state().connectOnly(ctx, l, clientsOf(i, workers, connections)) })
	}
	wait.Wait()
}

// disconnect closes the connections of all but the first workers. A server would otherwise
// see more clients than a load has.
func (d *Driver) disconnect(workers int) {
	for _, l := range d.loops[workers:] {
		c := l.state()
		for _, k := range c.conns {
			c.close(k)
		}
		c.closeSockets(l)
	}
}

// connectOnly executes a phase without requests, which ends when no connection is being opened.
func (c *core) connectOnly(ctx context.Context, l engine, clients int) {
	c.begin(phase{conns: clients, pipeline: 1}, l.now())
	l.catchUp()
	for ctx.Err() == nil {
		if now := l.now(); now >= c.nextCheck {
			c.check(now)
		}
		c.connectMore(l.now())
		c.work(l)
		if !slices.ContainsFunc(c.nodes, func(n *node) bool { return n.dialing > 0 }) {
			break
		}
		l.wait()
	}
	c.end(l.now())
}
