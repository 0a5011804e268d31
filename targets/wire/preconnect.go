package wire

import (
	"context"
	"slices"
	"sync"
	"time"

	"slotbench/internal/load/clients"
)

// Connect opens the connections of a load with that many clients, so that its first
// requests need not wait for them. It reports no failure, since the load will try again.
func (d *Driver) Connect(ctx context.Context, connections int) { d.ConnectThreads(ctx, connections, 0) }

// ConnectThreads is like Connect, for a load that limits its threads.
func (d *Driver) ConnectThreads(ctx context.Context, connections, threads int) {
	d.connect(ctx, connections, threads, false)
}

// TryConnect is like Connect, but waits for a reply on each new connection. It returns at the
// first one that a node refuses or lets wait, and otherwise returns nil. After a refusal, Connect
// with a lower number gives the surplus back.
func (d *Driver) TryConnect(ctx context.Context, connections int) *clients.Refusal {
	return d.connect(ctx, connections, 0, true)
}

func (d *Driver) connect(ctx context.Context, connections, threads int, tentative bool) *clients.Refusal {
	d.running.Lock()
	defer d.running.Unlock()
	if d.closed {
		return nil
	}
	loops := d.loops[:min(d.threads(threads), connections)]
	d.disconnect(len(loops))
	d.book.restartPaces()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var wait sync.WaitGroup
	for i, l := range loops {
		l.starts(time.Now(), false)
		wait.Go(func() {
			c := l.state()
			c.connectOnly(ctx, l, phase{conns: clientsOf(i, len(loops), connections), pipeline: 1, tentative: tentative})
			if c.refuser != nil {
				stop()
				for _, other := range loops {
					other.wake()
				}
			}
		})
	}
	wait.Wait()
	return d.refusalAmong(loops)
}

// refusalAmong returns a refusal that one of the workers has met, or nil.
func (d *Driver) refusalAmong(loops []engine) *clients.Refusal {
	i := slices.IndexFunc(loops, func(l engine) bool { return l.state().refuser != nil })
	if i < 0 {
		return nil
	}
	index := loops[i].state().refuser.index
	refusal := &clients.Refusal{Server: d.book.get(index).addr, Cause: loops[i].state().refusal}
	for _, l := range loops {
		if nodes := l.state().nodes; int(index) < len(nodes) {
			refusal.Answered += nodes[index].live - nodes[index].dialing
		}
	}
	if refusal.Answered == 0 { // the node has gone down
		return nil
	}
	return refusal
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
func (c *core) connectOnly(ctx context.Context, l engine, p phase) {
	c.begin(p, l.now())
	l.catchUp()
	for ctx.Err() == nil {
		c.connectTurn(l.now())
		c.work(l)
		if !c.isConnecting() {
			break
		}
		l.wait()
	}
	c.end(l.now())
	c.closeSockets(l)
}

// connectTurn is turn for a phase without requests.
func (c *core) connectTurn(now int64) {
	if c.refuser != nil {
		return
	}
	c.dialHeld(now)
	if now >= c.nextCheck {
		c.check(now)
	}
	c.connectMore(now)
	for _, n := range c.nodes {
		if c.tentative && n.dialing > 0 {
			c.checkSilence(n, now)
		}
	}
}

func (c *core) isConnecting() bool {
	return c.refuser == nil && slices.ContainsFunc(c.nodes, func(n *node) bool { return n.dialing > 0 })
}
