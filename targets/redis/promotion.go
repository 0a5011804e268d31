package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// The limits of a promotion.
const (
	// maxHoldingOrders is the most orders without FORCE. Each that fails holds the writes of all clients.
	maxHoldingOrders = 3
	// promoteLimit is the time for a promotion, without its waits for the end of a back-off,
	// and if its orders last as long as usual.
	promoteLimit = time.Minute
	// maxBackoffs is the most waits for the end of a back-off.
	maxBackoffs = 2
	// unreadyPoll is the time between two checks while the replica could not take over.
	unreadyPoll = 250 * time.Millisecond
)

var (
	errNotYet     = errors.New("the replica has not been promoted yet")
	errNoTakeover = errors.New("the replica did not take over, and each further order would hold the primary's writes again: see the replica's log")
)

// promotion is the state of one call of promote.
type promotion struct {
	handover
	cluster *cluster
	replica *nodes.Nodes
	now     func() time.Time
	pause   func(context.Context, time.Duration) error

	deadline time.Time
	order    order     // the latest; zero before the first
	holding  int       // number of orders without FORCE
	backoffs int       // number of waits for the end of a back-off
	waitsFor time.Time // the end of the latest of these
}

// promote makes a replica the primary, and waits until all nodes report it as such. It holds
// the primary's writes only if, for all that it knows, the replica can take over.
func (c *cluster) promote(ctx context.Context, h handover) error {
	p := &promotion{handover: h, cluster: c, replica: c.Nodes.Beside(h.to), now: time.Now, pause: await.Pause}
	defer p.replica.Close()
	if err := p.run(ctx); err != nil {
		return fmt.Errorf("failover from %s to %s: %w", h.from.Addr(), h.to.Addr(), err)
	}
	return nil
}

// PromotionLimit returns the longest time that a call of Promote or Failover may take.
func (c *cluster) PromotionLimit(ctx context.Context) time.Duration {
	about, _ := c.Nodes.Describe(ctx) // an unknown server counts as a Redis
	timeout := nodes.TimeoutOrDefault(about.Settings[timeoutOption])
	backoff := product.Named(about.Product).ElectionBackoff(about.Version, timeout)
	return promoteLimit + maxBackoffs*(usualOrderLasts+backoff) + maxHoldingOrders*(orderLasts(ctx, c.Nodes)-usualOrderLasts)
}

func (p *promotion) run(ctx context.Context) error {
	p.deadline = p.now().Add(promoteLimit)
	for {
		rest, err := p.advance(ctx)
		if err == nil || errors.Is(err, errNoTakeover) {
			return err
		}
		if p.now().After(p.deadline) {
			return fmt.Errorf("%w (%w)", err, context.DeadlineExceeded)
		}
		if ended := p.pause(ctx, rest); ended != nil {
			return fmt.Errorf("%w (%w)", err, ended)
		}
	}
}

// advance returns no error once the replica is the primary. Until then, it sends an order if one
// is due, and returns what it waits for, and when to call it again.
func (p *promotion) advance(ctx context.Context) (rest time.Duration, _ error) {
	serves, err := p.cluster.isPromoted(ctx, p.replica, p.handover)
	if serves {
		elections.note(p.to.ID, p.now())
	}
	if err != nil || serves {
		return pollEvery, err
	}
	if !p.now().After(p.order.ends) {
		return pollEvery, errNotYet
	}
	if p.order.ends.IsZero() {
		if err := p.cluster.checkVoters(ctx, p.handover); err != nil {
			return pollEvery, err
		}
	}
	if p.order.ledToNoElection(ctx, p.replica) {
		elections.note(p.to.ID, p.order.stoodBefore)
	}
	p.order.before = nil // only the first reading after its end can tell
	command, err := p.cluster.failoverOrder(ctx, p.replica, p.handover)
	if err != nil {
		return pollEvery, err
	}
	if !isForced(command) {
		if err := p.checkReady(ctx); err != nil {
			return unreadyPoll, err
		}
	}
	return pollEvery, cmp.Or(p.send(ctx, command), errNotYet)
}

func isForced(command []any) bool { return slices.Contains(command, "FORCE") }

// send gives the replica an order.
func (p *promotion) send(ctx context.Context, command []any) error {
	next := order{stoodBefore: elections.of(p.to.ID)}
	lasts := orderLasts(ctx, p.replica)
	if !isForced(command) { // with FORCE, the replica stands without catching up
		primary := p.cluster.Nodes.Beside(p.from)
		defer primary.Close()
		next.before = readStart(ctx, primary, p.replica)
	}
	if _, err := p.replica.Do(ctx, 0, command...); err != nil && !strings.Contains(err.Error(), "to a replica") {
		return err
	}
	next.ends = p.now().Add(lasts)
	p.order = next
	elections.note(p.to.ID, next.ends)
	switch {
	case !isForced(command):
		p.holding++
		if p.holding > 1 {
			p.cluster.Nodes.Tell(fmt.Sprintf("the failover has timed out; attempt %d of %d holds the writes again", p.holding, maxHoldingOrders))
		}
		p.deadline = p.deadline.Add(lasts - usualOrderLasts)
	case p.onForce != nil:
		p.onForce()
	}
	return nil
}

// checkReady returns an error if an order without FORCE would hold the primary's writes in vain.
func (p *promotion) checkReady(ctx context.Context) error {
	if p.holding == maxHoldingOrders {
		return errNoTakeover
	}
	if err := p.checkBackoff(ctx); err != nil {
		return err
	}
	if info, _ := p.replica.Info(ctx, 0); info["master_link_status"] == "down" {
		return errors.New("the replica is not in sync with its primary (master_link_status:down)")
	}
	return nil
}

// checkBackoff returns an error during the replica's back-off, by which it extends the deadline.
func (p *promotion) checkBackoff(ctx context.Context) error {
	waiting := errors.New("the replica cannot stand for election again yet")
	if p.now().Before(p.waitsFor) {
		return waiting
	}
	until := p.cluster.electableAt(ctx, p.to, p.now())
	wait := until.Sub(p.now())
	switch {
	case wait <= 0:
		return nil
	case p.backoffs == maxBackoffs:
		return errNoTakeover
	}
	p.backoffs++
	p.waitsFor = until
	p.deadline = p.deadline.Add(wait)
	text := product.BackoffText(p.to.Addr(), wait)
	if !p.order.ends.IsZero() {
		text = "the failover has timed out; " + text
	}
	p.cluster.Nodes.Tell(text)
	return waiting
}

// checkVoters returns an error if a node does not yet list the replica under
// its primary. Such a node would not vote for it. A replica that has lost an
// election waits for four node timeouts before the next one.
func (c *cluster) checkVoters(ctx context.Context, h handover) error {
	return c.checkViews(ctx, "the replica", func(view clusternodes.View) bool {
		replica, known := view.Replica(h.to.ID)
		return view.Myself == h.to.ID || known && replica.Of == h.from.ID
	})
}

// checkViews returns an error if a node's view does not show a change yet. The
// parameter what names the change in the error. checkViews ignores nodes that
// do not answer.
func (c *cluster) checkViews(ctx context.Context, what string, shows func(clusternodes.View) bool) error {
	return fanout.First(fanout.Each(ctx, c.Nodes.List(), fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if view, err := c.Nodes.View(ctx, i); err == nil && !shows(view) {
			return fmt.Errorf("node %s does not see %s yet", node.Addr(), what)
		}
		return nil
	}))
}

// isPromoted reports whether a replica reports itself as a primary with slots.
// If it does, but another node does not report that yet, isPromoted returns an
// error.
func (c *cluster) isPromoted(ctx context.Context, replica *nodes.Nodes, h handover) (bool, error) {
	owns := func(view clusternodes.View) bool {
		p, _ := view.Primary(h.to.ID)
		return len(p.Owned) > 0
	}
	view, err := replica.View(ctx, 0)
	if err != nil || !owns(view) {
		return false, err
	}
	if err := c.checkViews(ctx, "the new primary", owns); err != nil {
		return false, err
	}
	_, err = c.Topology(ctx) // add the new primary to the list
	return err == nil, err
}
