package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// A server that loses a slot to a claim deletes the slot's keys. Each ping, answer and broadcast
// of the cluster bus claims all slots of its sender, and can be late by any time (bus.go). These
// orders of messages lose keys:
//
//  1. The source has a higher epoch than the destination knows. Its claim wins after the move.
//  2. A message from before the source had the slot arrives, and so lacks the slot.
//     Valkey then takes the slot if it is importing it, and the source deletes the rest of its keys.
//     Some releases of Redis mark the slot, so that any later claim wins (marks.go).
//  3. A third server still names a node as the owner of a slot that this node has given away, and
//     hears that its epoch has risen. It tells the new owner that the slot is the node's.
//
// Waiting for some time would only make that rarer. So the servers confirm, before a slot opens, that
//
//   - the destination knows the source's epoch, against 1 (epochs.go);
//   - all that the source has sent so far has arrived, and no mark is left, against 2;
//   - all that a node has sent before its epoch rises has arrived, and nobody names it as the
//     owner of another's slot, against 3.
//
// None of this is repeated for each group of slots. It assumes that no failover and no other tool
// changes the nodes meanwhile; othermoves.go and arrivals.go deal with that.

// busGuard keeps late messages from undoing the moves of one migration. A cluster without gossip
// has the guard nil, whose methods do nothing.
type busGuard struct {
	all    *Nodes
	nodes  []node
	traits map[int]busTraits // by node; nil if the slots move atomically, and so are never imported

	leader int                // a destination that has the highest epoch and will not raise it, or -1
	marked map[slot.Slot]bool // slots whose marks could not be cleared; see mover.release
	// drained holds, by source and destination, the source's slots at a time before which all
	// its messages have arrived. It lists only sources that broadcast nothing until they take a slot.
	drained map[[2]int][]slot.Range
}

// newBusGuard returns the guard for moves that begin with one to the given destination.
func (n *Nodes) newBusGuard(ctx context.Context, nodes []node, destination int, traits map[int]busTraits) (*busGuard, error) {
	info, err := nodes[destination].reader().ClusterInfo(ctx)
	if err != nil && !lacksCommand(err) {
		return nil, err
	}
	if info.Int("cluster_stats_messages_received") == 0 {
		return nil, nil
	}
	g := &busGuard{
		all: n, nodes: nodes, traits: traits, leader: -1,
		marked: map[slot.Slot]bool{}, drained: map[[2]int][]slot.Range{},
	}
	if own := info.Int("cluster_my_epoch"); own > 0 && own == info.Int("cluster_current_epoch") {
		g.leader = destination
	}
	return g, nil
}

// guardMoves returns the guard of a migration, once it is safe for the destinations to import their
// slots and to raise their epochs. That may have raised the epochs of the sources.
func (n *Nodes) guardMoves(ctx context.Context, nodes []node, moves []targets.Move, traits map[int]busTraits) (*busGuard, error) {
	if len(moves) == 0 {
		return nil, nil
	}
	g, err := n.newBusGuard(ctx, nodes, moves[0].To, traits)
	if err == nil {
		err = g.prepare(ctx, moves, true)
	}
	if err != nil {
		return nil, fmt.Errorf("migrate: the slots stay where they are: %w", err)
	}
	return g, nil
}

// prepareToFinish does the same for a slot that may be open already. It changes nothing at the source,
// which would fail in a cluster that is down.
func (g *busGuard) prepareToFinish(ctx context.Context, move targets.Move) error {
	return g.prepare(ctx, []targets.Move{move}, false)
}

func (g *busGuard) prepare(ctx context.Context, moves []targets.Move, mayClear bool) error {
	if g == nil {
		return nil
	}
	exposed, err := g.exposedPairs(ctx, moves)
	if err != nil {
		return err
	}
	if len(exposed) == 0 && !slices.ContainsFunc(moves, func(m targets.Move) bool { return m.To != g.leader }) {
		return nil
	}
	var takingPart, senders []string
	for _, b := range batches(moves) {
		takingPart = append(takingPart, g.nodes[b.From].ID, g.nodes[b.To].ID)
		senders = append(senders, g.nodes[b.To].ID)
	}
	for _, pair := range exposed {
		senders = append(senders, g.nodes[pair.From].ID)
	}
	b, err := g.all.openBus(ctx, g.nodes[moves[0].To], takingPart)
	if err != nil {
		return err
	}
	defer b.close()
	if err := quieten(ctx, b, senders); err != nil {
		return err
	}
	return g.protect(ctx, b, exposed, moves, mayClear)
}

// quieten waits until all servers have read what the senders have sent them, and agree on their slots.
func quieten(ctx context.Context, b *bus, senders []string) error {
	links := b.linksFrom(senders)
	if err := b.awaitAnswers(ctx, links); err != nil {
		return err
	}
	if err := b.awaitEchoes(ctx, links); err != nil {
		return err
	}
	if err := b.look(ctx); err != nil {
		return err
	}
	return b.until(ctx, busLimit, func() error { return checkNamedRightly(b, senders) })
}

// checkNamedRightly returns an error if a server names one of the senders as the owner of a slot that
// another primary claims. Such a sender would win the slot if its epoch rose.
func checkNamedRightly(b *bus, senders []string) error {
	for _, sender := range b.servers {
		if !slices.Contains(senders, sender.ID) {
			continue
		}
		others := lists.Map(b.linksFrom([]string{sender.ID}), func(l link) *busServer { return l.to })
		var claimants [slot.DefaultCount]*busServer
		for _, other := range others {
			own, _ := other.view.Primary(other.ID)
			for s := range slot.In(own.Owned) {
				claimants[s] = other
			}
		}
		for _, server := range append(others, sender) {
			named, _ := server.view.Primary(sender.ID)
			for s := range slot.In(named.Owned) {
				if claimants[s] == nil {
					continue
				}
				if _, imports := server.view.Open[s]; imports && server != sender { // it may ignore gossip about the slot for ever
					continue
				}
				return fmt.Errorf("%s names %s as the owner of slot %d, which %s claims", server.Addr(), sender.Addr(), s, claimants[s].Addr())
			}
		}
	}
	return nil
}

// exposedPair holds moves whose destination can be misled by an old message of the source.
type exposedPair struct {
	Batch
	owned []slot.Range // the source's slots before the wait for its messages
}

// protectedPair records that no old message of a source can mislead a destination. That holds for
// the slots that it then had, until its epoch changes: a slot that comes back raises the epoch.
type protectedPair struct {
	epoch  uint64
	owned  []slot.Range
	marked []slot.Range // the slot that was marked in order to clear the others
}

// covers reports whether the record holds for moves, given the view of their source.
func (p protectedPair) covers(source clusternodes.View, moves []targets.Move) bool {
	return source.OwnEpoch() == p.epoch && !slices.ContainsFunc(moves, func(m targets.Move) bool {
		return !slot.Holds(p.owned, m.Slot) || slot.Holds(p.marked, m.Slot)
	})
}

// exposedPairs returns the moves that need protection, and have not got it from an earlier migration.
func (g *busGuard) exposedPairs(ctx context.Context, moves []targets.Move) (exposed []exposedPair, err error) {
	views := map[int]clusternodes.View{}
	for _, b := range batches(moves) {
		if to := g.traits[b.To]; !to.keepsMarks && !to.takesImports {
			continue
		}
		if _, known := views[b.From]; !known {
			if views[b.From], err = g.nodes[b.From].view(ctx); err != nil {
				return nil, err
			}
		}
		view := views[b.From]
		if earlier, known := g.all.protectedPairs.Load(g.idsOf(b)); known && earlier.(protectedPair).covers(view, b.Moves) {
			continue
		}
		own, _ := view.Primary(view.Myself)
		exposed = append(exposed, exposedPair{b, own.Owned})
	}
	return exposed, nil
}

func (g *busGuard) idsOf(b Batch) [2]string { return [2]string{g.nodes[b.From].ID, g.nodes[b.To].ID} }

// protect does what quieten has left to do for exposed pairs: it waits until the destinations have
// read all that the sources have sent, and clears their marks.
func (g *busGuard) protect(ctx context.Context, b *bus, exposed []exposedPair, moves []targets.Move, mayClear bool) error {
	var links []link
	for _, pair := range exposed {
		from, to := g.traits[pair.From], g.traits[pair.To]
		if to.keepsMarks && !from.keepsMarks { // a later release may broadcast at any time
			if mayClear && b.noEchoes { // each group would be unserved until the next ping
				return RightsError(g.nodes[pair.From].Addr(), g.all.options.Username, echoRules)
			}
			continue
		}
		links = append(links, link{b.server(g.nodes[pair.From].ID), b.server(g.nodes[pair.To].ID)})
	}
	if err := b.awaitPingsWithoutEchoes(ctx, links); err != nil {
		return err
	}
	for _, pair := range exposed {
		from, to := g.traits[pair.From], g.traits[pair.To]
		if from.keepsMarks {
			g.drained[[2]int{pair.From, pair.To}] = pair.owned
		}
		var marked []slot.Range
		var err error
		switch {
		case to.keepsMarks && from.keepsMarks && mayClear:
			marked, err = g.clearMarks(ctx, b, pair.Batch, moves)
		case to.keepsMarks:
			err = errMarksStay
		}
		switch {
		case errors.Is(err, errMarksStay):
			for _, move := range pair.Moves {
				g.marked[move.Slot] = true
			}
		case err != nil:
			return err
		default:
			epoch := b.server(g.nodes[pair.From].ID).view.OwnEpoch()
			g.all.protectedPairs.Store(g.idsOf(pair.Batch), protectedPair{epoch, pair.owned, marked})
		}
	}
	return nil
}

// beginPair waits until the destination of a move may take slots from its source. earlier holds the
// moves of the migration that are done.
func (g *busGuard) beginPair(ctx context.Context, move targets.Move, earlier []targets.Moved) error {
	if g == nil {
		return nil
	}
	if slices.ContainsFunc(earlier, func(m targets.Moved) bool { return m.From == move.To }) { // it has sent claims that no longer hold
		to := g.nodes[move.To]
		b, err := g.all.openBus(ctx, to, []string{to.ID})
		if err != nil {
			return err
		}
		defer b.close()
		if err := quieten(ctx, b, []string{to.ID}); err != nil {
			return err
		}
	}
	return awaitEpochs(ctx, g.nodes, move)
}

// mayBeMarked reports whether the destination of a slot may have marked it.
func (g *busGuard) mayBeMarked(s slot.Slot) bool { return g != nil && g.marked[s] }

// awaitClaims waits until the destination of a move has read all that its source has sent.
//
// No node serves the slot meanwhile, and without echoes, the next ping may be seconds away. But a
// source that has taken no slot since it was drained has sent only pings and answers, and the views
// show whether one of those is under way.
func (g *busGuard) awaitClaims(ctx context.Context, move targets.Move) error {
	if g == nil || move.From == move.To {
		return nil
	}
	source, destination := &busServer{node: g.nodes[move.From], takesPart: true}, &busServer{node: g.nodes[move.To], takesPart: true}
	b := &bus{all: g.all, channel: newEchoChannel(), servers: []*busServer{source, destination}}
	defer b.close()
	links := []link{{source, destination}}
	if err := b.look(ctx); err != nil {
		return err
	}
	if before, known := g.drained[[2]int{move.From, move.To}]; known && ownsNoMoreThan(source.view, before) {
		return b.awaitAnswers(ctx, append(links, link{destination, source}))
	}
	if err := b.awaitAnswers(ctx, links); err != nil {
		return err
	}
	if err := b.awaitEchoes(ctx, links); err != nil {
		return err
	}
	return b.awaitPingsWithoutEchoes(ctx, links)
}

// ownsNoMoreThan reports whether all slots of the node that returned view are among some slots.
func ownsNoMoreThan(view clusternodes.View, slots []slot.Range) bool {
	own, _ := view.Primary(view.Myself)
	for s := range slot.In(own.Owned) {
		if !slot.Holds(slots, s) {
			return false
		}
	}
	return true
}

// awaitHeard waits until all servers have heard of moves by gossip. The primaries name the new
// owners at once, but only repeat what they were told. And a replica that took over before it had
// heard would claim its primary's former slots, with the highest epoch.
func (g *busGuard) awaitHeard(ctx context.Context, moved []targets.Moved) error {
	if g == nil || len(moved) == 0 {
		return nil
	}
	b, err := g.all.openBus(ctx, g.nodes[moved[len(moved)-1].To], nil)
	if err != nil {
		return err
	}
	defer b.close()
	pairs := batches(lists.Map(moved, func(m targets.Moved) targets.Move { return m.Move }))
	return b.until(ctx, busLimit, func() error {
		for _, pair := range pairs {
			ids := g.idsOf(pair)
			for _, l := range b.linksFrom(ids[1:]) {
				if !hasHeard(l.to.view, l.from.view, ids[0], pair.Ranges) {
					return fmt.Errorf("migrate: %s has not heard yet over the cluster bus that slots %s belong to %s",
						l.to.Addr(), slot.Text(pair.Ranges), l.from.Addr())
				}
			}
		}
		return nil
	})
}

// hasHeard reports whether a server knows the epoch of a destination, and no longer names the source
// as the owner of those moved slots that the destination still claims.
func hasHeard(server, destination clusternodes.View, source string, moved []slot.Range) bool {
	own, isPrimary := destination.Primary(destination.Myself)
	if !isPrimary {
		return true
	}
	named, _ := server.Primary(source)
	for s := range slot.In(moved) {
		if _, open := server.Open[s]; !open && slot.Holds(named.Owned, s) && slot.Holds(own.Owned, s) {
			return false
		}
	}
	return server.Statuses[destination.Myself].Epoch >= destination.OwnEpoch()
}
