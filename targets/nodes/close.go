package nodes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Every move that does not end by itself ends in mover.close: after a failure,
// after a signal, and in the next run or repair after a crash. It trusts no
// earlier reply, because a command may have been carried out although its reply
// was lost, and any node may have been replaced or restarted since. It repeats:
//
//	find the primaries that now serve for source and destination   (shards.go)
//	count their keys of the slot in every database                 (databases.go)
//	decide on one step                                             (ending.go)
//	take it
//
// until the servers' own answers show one owner that has all keys. While a side
// cannot be asked, it changes nothing.

// The limits for ending an unfinished move.
const (
	troubleLimit     = 10 * time.Second // how long a step that fails is tried again
	replacementLimit = 25 * time.Second // the same while a replica may replace a silent primary, which takes a node timeout and an election
	troublePoll      = 100 * time.Millisecond
	maxRemedies      = 16 // steps that succeed; five are enough unless somebody works against them
)

// ErrLeftOpen means that a move could not be ended. The keys of its slot may be
// on two nodes, even if no node has the slot open.
var ErrLeftOpen = errors.New("could not be closed")

// unfinished is a move that has to be ended.
type unfinished struct {
	*movingSlot
	source, destination string // ids of the primaries between which it began

	reopened   [2]string       // ids of the primaries for which reopen has last looked at it
	handedOver []targets.Moved // the move that finishMove has made, if any

	steps int   // that have succeeded
	over  bool  // it has ended, or was given up
	err   error // of its last step
}

// close ends unfinished moves without losing keys, even while clients write. It sets
// completed for each slot that ends in its destination's shard. Its error wraps ErrLeftOpen.
//
// The moves take their steps in turn, because one may wait for another: a node accepts no
// key while any of its slots has no owner (see tellOwner). It calls progress after each step.
func (m *mover) close(ctx context.Context, all []*unfinished, progress func()) error {
	for _, u := range all {
		m.shared.opened.Store(u.Slot, true)
	}
	advanced := time.Now()
	for left := slices.Clone(all); len(left) > 0; {
		if m.takeSteps(ctx, left, progress) {
			advanced = time.Now()
		} else {
			_ = await.Pause(ctx, troublePoll) // the end of ctx counts below
		}
		left = slices.DeleteFunc(left, func(u *unfinished) bool {
			return u.over || (u.err != nil && (ctx.Err() != nil || time.Since(advanced) >= retryTimeout(u.err)))
		})
	}
	return m.leftOpen(slices.DeleteFunc(slices.Clone(all), func(u *unfinished) bool { return u.err == nil }))
}

// takeSteps takes one step of each move, and reports whether any has succeeded.
func (m *mover) takeSteps(ctx context.Context, moves []*unfinished, progress func()) (advanced bool) {
	silent := map[[2]string]error{} // a pair of nodes is waited for once, not for each slot
	for _, u := range moves {
		pair := [2]string{u.source, u.destination}
		if u.err = silent[pair]; u.err != nil {
			continue
		}
		done := false
		source, destination, err := m.findSides(ctx, u)
		if err == nil && m.reopen(ctx, moves, pair, source, destination) {
			source, destination, err = m.findSides(ctx, u)
		}
		if err == nil {
			done, err = m.takeStep(ctx, u, source, destination)
		}
		if _, is := errors.AsType[silentShard](err); is {
			silent[pair] = err
		}
		if u.err = err; err != nil {
			continue
		}
		advanced = true
		progress()
		u.steps++
		u.over = done || u.steps == maxRemedies
		if u.over && !done {
			u.err = fmt.Errorf("%w: it is not closed after %d steps", errTaken, maxRemedies)
		}
	}
	return advanced
}

// retryTimeout returns how long it is worth trying again after an error.
func retryTimeout(err error) time.Duration {
	if silent, is := errors.AsType[silentShard](err); is && silent.replicas {
		return replacementLimit
	}
	_, differ := errors.AsType[duplicatesDiffer](err)
	if differ || errors.Is(err, errNoRoom) || errors.Is(err, targets.ErrUnreachable) || isRefusal(err, "NOPERM") || isRefusal(err, "OOM") {
		return 0
	}
	return troubleLimit
}

// takeStep takes the next step towards the end of a move. It reports whether the move had ended.
func (m *mover) takeStep(ctx context.Context, u *unfinished, source, destination side) (done bool, err error) {
	s := u.Slot
	next, owner, other := nextRemedy(s, source, destination)
	move := targets.Move{Slot: s, From: owner.node, To: other.node}
	switch next {
	case findOwner:
		return m.findOwner(ctx, u, source, destination)
	case awaitGossip:
		return false, fmt.Errorf("%s and %s both claim the slot, and both hold keys of it",
			m.nodes[source.node].Addr(), m.nodes[destination.node].Addr())
	case tellOther:
		if other.hasImported(s) { // until then, clients create keys again that have left
			_ = m.nodes[owner.node].setSlot(ctx, s, "MIGRATING", other.id()) // finishMove repeats it
		}
		return false, m.tellOwner(ctx, s, owner, other)
	case leaveToThird:
		return true, m.leaveSlot(ctx, s, other, thirdNode(s, owner, other), owner.id())
	case finishMove:
		return false, m.finishMove(ctx, u, move, other.keys)
	case closeOther:
		return false, m.nodes[other.node].setSlot(ctx, s, "STABLE")
	case closeOwner:
		return false, m.nodes[owner.node].setSlot(ctx, s, "STABLE")
	}
	u.completed = owner.id() == destination.id() && owner.id() != u.source
	if u.completed {
		for _, n := range m.others(move) {
			_ = n.setSlot(ctx, s, "NODE", owner.id()) // a node that does not answer learns it by gossip
		}
	}
	return true, nil
}

// findSides asks the primaries that now serve for the source and the destination
// of a move. It fails unless it learns how many keys each of them holds.
func (m *mover) findSides(ctx context.Context, u *unfinished) (source, destination side, err error) {
	if _, err = m.all.Topology(ctx); err != nil { // finds the nodes that have failed or become replicas
		return source, destination, err
	}
	if destination.view, err = m.all.presentPrimary(ctx, u.destination); err != nil {
		return source, destination, err
	}
	if source.view, err = m.all.presentPrimary(ctx, u.source); err != nil {
		// Nobody may know the replicas of a dead source. Whoever owns the slot
		// now serves in its place.
		var found bool
		if source.view, found = m.claimant(ctx, u.Slot, destination.view); !found {
			return source, destination, err
		}
	}
	_, source.shard, _ = m.all.server(source.id())
	_, destination.shard, _ = m.all.server(destination.id())
	source.node = m.all.enlist(source.view)
	destination.node = m.all.enlist(destination.view)
	m.nodes = m.all.all()
	u.From = source.node
	u.To = destination.node
	if source.keys, err = m.countHidden(ctx, u.Slot, source, destination.id()); err != nil {
		return source, destination, err
	}
	destination.keys, err = m.countHidden(ctx, u.Slot, destination, source.id())
	return source, destination, err
}

// claimant returns the view of a primary that claims a slot. It asks the
// primaries that a view lists.
func (m *mover) claimant(ctx context.Context, s slot.Slot, listed clusternodes.View) (_ clusternodes.View, found bool) {
	for _, primary := range listed.Primaries {
		if view, err := m.all.viewOf(ctx, primary.ID); err == nil && view.Claims(s) {
			return view, true
		}
	}
	return clusternodes.View{}, false
}

// tellOwner tells the other side who owns a slot. A Redis node that imports a slot
// ignores what gossip says of it. If the source is replaced in that time, the
// node considers the cluster down and accepts no keys. Valkey follows the gossip
// since 8.0, so it only hears the same a little sooner.
func (m *mover) tellOwner(ctx context.Context, s slot.Slot, owner, other side) error {
	if rival := other.view.Owner(s); rival != "" && rival != other.id() {
		view, err := m.all.viewOf(ctx, rival)
		if err == nil && view.Claims(s) && view.Statuses[rival].Epoch > owner.epoch() {
			return fmt.Errorf("%s has not heard yet that %s has taken the slot", m.nodes[owner.node].Addr(), m.all.Name(rival))
		}
	}
	return m.nodes[other.node].setSlot(ctx, s, "NODE", owner.id())
}

// finishMove opens a slot again, moves its remaining keys, and hands it over. Of
// a key that is on both nodes it keeps the owner's value, which is the one that
// clients read. checkDuplicates stops it where that would lose data.
// arrived is the number of keys that the destination has already.
func (m *mover) finishMove(ctx context.Context, u *unfinished, move targets.Move, arrived int64) error {
	again := []*movingSlot{{Move: move, replace: true, keys: arrived}}
	defer func() { u.keys += again[0].keys - arrived }()
	destination, err := m.guardAnew(ctx, move)
	if err != nil {
		return err
	}
	// Until the slot is open again, clients create keys that have left. So the bus comes first only if it must.
	if destination.takesImports {
		if err := m.guard.prepareToFinish(ctx, move); err != nil {
			return err
		}
	}
	if _, err := m.open(ctx, again); err != nil {
		return err
	}
	if err := m.checkDuplicates(ctx, u, m.nodes[move.From], m.nodes[move.To]); err != nil {
		return err
	}
	if err := m.expect(ctx, []targets.Move{move}); err != nil {
		return err
	}
	if _, err := m.drain(ctx, again); err != nil {
		return err
	}
	if !destination.takesImports {
		if err := m.guard.prepareToFinish(ctx, move); err != nil {
			return err
		}
	}
	if err := m.guard.beginPair(ctx, move, nil); err != nil {
		return err
	}
	clear(m.runIDs) // a restart before this attempt does not matter to it
	if _, err = m.handOver(ctx, again); err == nil {
		u.handedOver = []targets.Moved{{Move: move}}
	}
	return err
}

// guardAnew gives the mover the guard for one move, since any node may have been replaced. It returns
// the traits of the destination.
func (m *mover) guardAnew(ctx context.Context, move targets.Move) (destination busTraits, err error) {
	traits, err := busTraitsOf(ctx, m.nodes, []targets.Move{move})
	if err == nil {
		m.guard, err = m.all.newBusGuard(ctx, m.nodes, move.To, traits)
	}
	return traits[move.To], err
}

// findOwner deals with a slot that neither side claims. If a third node claims
// it, that node gets the keys of both sides. Otherwise the slot gets an owner:
// the source if it has keys, else the node with the most keys, else the
// destination.
//
// A slot loses its owner when the source gives up its last slot, or when two
// programs move slots of the same nodes: each node then considers another one
// the owner. If the owner may be a node that does not answer, findOwner changes
// nothing.
func (m *mover) findOwner(ctx context.Context, u *unfinished, source, destination side) (done bool, err error) {
	s := u.Slot
	if third, found := m.claimant(ctx, s, destination.view); found {
		if third.Myself == source.id() || third.Myself == destination.id() {
			return false, nil // it has just taken the slot
		}
		return true, errors.Join(
			m.leaveSlot(ctx, s, destination, third.Myself, third.Myself), m.leaveSlot(ctx, s, source, third.Myself, third.Myself))
	}
	chosen, most := destination.node, destination.keys
	if source.keys > 0 {
		chosen, most = source.node, math.MaxInt64
	}
	answered := []string{"", u.source, u.destination, source.id(), destination.id()} // or was replaced by one that did
	named := []string{source.view.OwnerEvenIfFailed(s), destination.view.OwnerEvenIfFailed(s)}
	for _, n := range m.others(u.Move) {
		view, err := m.all.viewOf(ctx, n.ID)
		if err != nil || view.IsReplica() {
			continue
		}
		held, err := n.countEverywhere(ctx, []slot.Slot{s})
		if err != nil {
			return false, err
		}
		answered = append(answered, n.ID)
		named = append(named, view.OwnerEvenIfFailed(s))
		if held[0] > most {
			chosen, most = indexByID(m.nodes, n.ID), held[0]
		}
	}
	for _, id := range named {
		if !slices.Contains(answered, id) {
			return false, fmt.Errorf("the slot may belong to %s, which does not answer as a primary", m.all.Name(id))
		}
	}
	move := targets.Move{Slot: s, From: source.node, To: chosen}
	if chosen == source.node {
		move.From = destination.node
	}
	m.awaitOthers(ctx, []targets.Move{move})
	traits, err := m.guardAnew(ctx, move)
	if err == nil && traits.keepsMarks { // the other side may have claimed the slot until a moment ago
		err = m.guard.awaitClaims(ctx, move)
	}
	if err != nil {
		return false, err
	}
	if _, err := m.nodes[chosen].setSlots(ctx, []targets.Move{move}, "NODE", m.nodes[chosen].ID); err != nil {
		return false, err
	}
	_, _ = m.announce(ctx, []targets.Move{move}) // the next step sees whether the two sides agree
	return false, nil
}

// CloseSlot ends an unfinished move of a slot between two servers, given by their
// ids. If replicas have replaced them, it ends the move between these.
// Afterwards one node has the slot and all of its keys, even if the error is only
// ErrEvicted or ErrOverwritten.
func (n *Nodes) CloseSlot(ctx context.Context, s slot.Slot, from, to string) error {
	return n.CloseSlots(ctx, []Transit{{Slots: []slot.Range{{First: s, Last: s}}, From: from, To: to}}, false)
}

// CloseSlots is CloseSlot for all slots that one program had open. mayEvict is as in
// targets.Migration.
func (n *Nodes) CloseSlots(ctx context.Context, open []Transit, mayEvict bool) error {
	m := n.plainMover(n.all(), targets.Migration{KeepPrimary: true, MayEvict: mayEvict})
	n.mu.Lock()
	m.since = n.movingSince
	n.mu.Unlock()
	var all []*unfinished
	for _, t := range open {
		for s := range slot.In(t.Slots) {
			if t.From == t.To {
				return fmt.Errorf("close slot %d: %s is both source and destination", s, n.Name(t.From))
			}
			p := &movingSlot{Move: targets.Move{Slot: s, From: indexByID(m.nodes, t.From), To: indexByID(m.nodes, t.To)}}
			all = append(all, &unfinished{movingSlot: p, source: t.From, destination: t.To})
		}
	}
	lostBefore := n.CheckArrivals(ctx) // closing would give such slots an owner again
	err := m.close(ctx, all, func() {})
	if err == nil { // the caller may read the owners from any server next
		var moved []targets.Moved
		for _, u := range all {
			moved = append(moved, u.handedOver...)
		}
		err = m.guard.awaitHeard(ctx, moved)
	}
	return errors.Join(lostBefore, err, n.CheckArrivals(ctx), m.intakes.evictions(ctx), m.overwrites())
}

// closeLanes ends the moves that lanes have left open after a failure, and adds the outcome
// to that error. No lane may run any more, since a slot may have to go back to its source,
// whose epoch then rises.
func closeLanes(ctx context.Context, lanes []*mover, failure error) (err error) {
	if errors.Is(failure, errEvicting) {
		failure = nil
	}
	lanes = slices.DeleteFunc(slices.Clone(lanes), func(lane *mover) bool { return lane.broken == nil })
	if len(lanes) == 0 {
		return failure
	}
	m := slices.MinFunc(lanes, func(a, b *mover) int { return a.timing.Started.Compare(b.timing.Started) })
	m.since = m.timing.Started
	m.how.Pace = nil
	m.how.Share = 0
	clear(m.owned) // release then asks the node
	var all []*unfinished
	var failed *unfinished
	for _, lane := range lanes {
		for i, p := range lane.broken.slots {
			all = append(all, &unfinished{movingSlot: p, source: m.nodes[p.From].ID, destination: m.nodes[p.To].ID})
			if i == lane.broken.failed && errors.Is(failure, lane.broken.failure) {
				failed = all[len(all)-1]
			}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stuck := time.AfterFunc(closeTimeout, cancel)
	defer stuck.Stop()
	open := m.close(ctx, all, func() { stuck.Reset(closeTimeout) })
	defer func() { err = errors.Join(err, m.overwrites()) }()
	for _, lane := range lanes {
		lane.record(lane.broken)
	}
	switch {
	case errors.Is(failure, errNoRoom) && errors.Is(open, errNoRoom): // both say the same
		return fmt.Errorf("migrate: %w", open)
	case failed == nil:
		return errors.Join(failure, open)
	case open != nil:
		return fmt.Errorf("%w; and %w", failure, open)
	}
	return fmt.Errorf("%w; %s", failure, m.outcome(failed))
}

// outcome says where the slot of a move is that has been ended.
func (m *mover) outcome(u *unfinished) string {
	text := "the slot was closed and stays where it was"
	if u.completed {
		text = "the move of the slot was completed"
	}
	for id, now := range map[string]node{u.source: m.nodes[u.From], u.destination: m.nodes[u.To]} {
		if now.ID != u.source && now.ID != u.destination {
			text += fmt.Sprintf("; %s has taken over from %s", now.Addr(), m.all.Name(id))
		}
	}
	return text
}
