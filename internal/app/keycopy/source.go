package keycopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// running is a running server or cluster that is used as a source.
type running struct{ nodes *nodes.Nodes }

// Running returns a source with the keys of a running server or cluster. It
// reads them with SCAN and DUMP. The server therefore need not fork, and needs
// no memory for a copy of its data.
func Running(n *nodes.Nodes) Source { return running{n} }

func (r running) Names() []string { return addresses(r.nodes) }

// Loaded returns a source with the keys of a server that was launched to load a
// file. The log names the file as the source.
func Loaded(n *nodes.Nodes, file string) Source { return loaded{running{n}, file} }

type loaded struct {
	running
	file string
}

func (l loaded) Names() []string { return []string{l.file} }

func (r running) holds(ctx context.Context) (func([][]byte) ([]int64, error), func(), error) {
	from, err := newRoute(ctx, r.nodes, "source")
	if err != nil {
		return nil, nil, err
	}
	return func(names [][]byte) ([]int64, error) { return from.askEach(ctx, wordExists, names) }, from.close, nil
}

// read scans all nodes in parallel. It then rereads the slots that moved in the
// meantime, because their keys may have gone from an unscanned node to one that
// was already scanned.
func (r running) read(ctx context.Context, c *copying) error {
	from, err := newRoute(ctx, r.nodes, "source")
	if err != nil {
		return err
	}
	defer from.close()
	from.rooms = cmp.Or(c.sourceRooms, from.rooms)
	if err := r.expect(ctx, from, c.count); err != nil {
		return err
	}
	before, err := r.readSlotState(ctx, from)
	if err != nil {
		return err
	}
	from.unowned = setOf(before.owners.Owned(slot.NoOwner)...)
	readers, reading := errgroup.WithContext(ctx)
	for _, node := range before.owners.Serving() {
		readers.Go(func() error { return r.readNode(reading, c, from, node.Addr(), (*lister).scan) })
	}
	if err := readers.Wait(); err != nil {
		return err
	}
	if err := r.readReplicas(ctx, c, from); err != nil {
		return err
	}
	return r.readMoved(ctx, c, from, before)
}

// expect sets count.Expected and count.OtherDBs from the source's key counts.
func (r running) expect(ctx context.Context, from *route, count *Progress) error {
	_, err := nodes.AskServing(from.now.Load(), func(i int) (none struct{}, _ error) {
		size, err := r.nodes.Do(ctx, i, "DBSIZE")
		if err != nil && !nodes.IsErrorReply(err) { // the number is only shown
			return none, err
		}
		keys, _ := size.(int64)
		count.Expected.Add(keys)
		held := r.nodes.Keyspace(ctx, i)
		others, _ := held.Others().Get()
		for _, db := range others {
			keys, _ := held.Keys(db).Get()
			count.OtherDBs.Add(keys)
		}
		return none, nil
	})
	return err
}

// slotState holds the owner of each slot, and the slots that are marked as
// moving (open).
type slotState struct {
	owners *slot.Topology
	open   map[slot.Slot]bool
}

// readSlotState reads the owners of the slots, and which slots are moving.
func (r running) readSlotState(ctx context.Context, from *route) (p slotState, err error) {
	p = slotState{owners: from.now.Load(), open: map[slot.Slot]bool{}}
	if !from.access.Cluster {
		return p, nil
	}
	if err := from.refresh(ctx); err != nil {
		return p, err
	}
	p.owners = from.now.Load().Clone()
	for i, node := range p.owners.Nodes {
		if node.Away {
			continue
		}
		view, err := r.nodes.View(ctx, i)
		if err != nil {
			return p, err
		}
		for s := range view.Open {
			p.open[s] = true
		}
		believeOwner(p.owners, i, view)
	}
	return p, nil
}

// believeOwner corrects a topology, which is one node's opinion, by the view of
// node i. That node knows best whether it serves a slot.
func believeOwner(t *slot.Topology, i int, view clusternodes.View) {
	var owned, own SlotSet
	for _, p := range view.Primaries {
		owned = owned.with(setOf(p.Owned...))
		if p.ID == view.Myself {
			own = setOf(p.Owned...)
		}
	}
	for s := range slot.Slot(slot.DefaultCount) {
		switch owner := t.Owner(s); {
		case owner == i && !owned.has(s):
			t.SetOwner(s, slot.NoOwner)
		case owner == slot.NoOwner && own.has(s):
			t.SetOwner(s, i)
		}
	}
}

// checkServed returns an error if a slot is not served by any node.
func (r running) checkServed(ctx context.Context, from *route) error {
	state, err := r.readSlotState(ctx, from)
	if err != nil {
		return err
	}
	return checkServed(ctx, r.nodes, state.owners, nil)
}

// movedSlots compares two states of the cluster, and returns the slots whose
// keys may have gone to another node in between. If readSince is true, the
// slots that were moving in the first state have been read since then, so they
// are included only if their owner has changed.
func movedSlots(before, after slotState, readSince bool) (moved []slot.Slot) {
	for s := range slot.Slot(slot.DefaultCount) {
		changed := before.owners.Owner(s) != after.owners.Owner(s)
		openedSince := after.open[s] && !before.open[s]
		openAndUnread := before.open[s] && !readSince
		if changed || openedSince || openAndUnread {
			moved = append(moved, s)
		}
	}
	return moved
}

// maxPasses limits how many times moving slots are reread.
const maxPasses = 20

// readMoved rereads the slots that have moved since an earlier state of the
// cluster. It repeats until no slot moves during a pass.
//
// The keys of a moving slot go from its owner to the other node. readMoved
// reads the owner first. If a key has already left the owner, it is therefore
// on the other node when that node is read.
func (r running) readMoved(ctx context.Context, c *copying, from *route, before slotState) error {
	for pass := range maxPasses {
		after, err := r.readSlotState(ctx, from)
		if err != nil {
			return err
		}
		moved := movedSlots(before, after, pass > 0)
		if len(moved) == 0 {
			return c.noteUnread(ctx, r.nodes, after.owners, from.replicas)
		}
		from.unowned = setOf(after.owners.Owned(slot.NoOwner)...)
		for _, owned := range []bool{true, false} {
			for i, node := range after.owners.Nodes {
				var here []slot.Slot
				for _, s := range moved {
					if (after.owners.Owner(s) == i) == owned {
						here = append(here, s)
					}
				}
				if node.Away || len(here) == 0 {
					continue
				}
				err := r.readNode(ctx, c, from, node.Addr(), func(l *lister, each func([][]byte) error) error { return l.listSlots(here, each) })
				if err != nil {
					return err
				}
			}
		}
		before = after
	}
	return errors.New("the source's slots keep moving: copy again when they have stopped")
}

// Unread describes slots of the source that no primary served.
type Unread struct {
	nodes.Unserved
	// FromReplica reports whether a replica was read instead of the
	// primary. It may lack the last writes.
	FromReplica bool `json:"from_replica,omitempty"`
}

// unread holds the slots of the source that no node served while the source was
// read.
type unread struct {
	slots *slot.Topology
	all   []Unread
}

// noteUnread records the slots that no node served while the source was read.
// replicas holds the addresses of replicas that were read instead of their
// primaries.
func (c *copying) noteUnread(ctx context.Context, of *nodes.Nodes, t *slot.Topology, replicas map[string]bool) error {
	missing, err := of.Unserved(ctx, t, c.wanted)
	if err != nil {
		return err
	}
	u := &unread{slots: t}
	for _, one := range missing {
		u.all = append(u.all, Unread{one, replicas[one.Replica]})
	}
	c.unread.Store(u)
	return nil
}

// unreadable reports whether no node served a key's slot. Such a key may still
// exist, although it was not read.
func (c *copying) unreadable(key []byte) bool {
	u := c.unread.Load()
	return u != nil && len(u.all) > 0 && u.slots.Owner(slot.Of(key)) == slot.NoOwner
}

// unreadSlots returns the slots that no node served.
func (c *copying) unreadSlots() []Unread {
	if u := c.unread.Load(); u != nil {
		return u.all
	}
	return nil
}

// readReplicas reads the replicas of dead primaries, if the replicas answer.
func (r running) readReplicas(ctx context.Context, c *copying, from *route) error {
	missing, err := r.nodes.Unserved(ctx, from.now.Load(), c.Slots)
	if err != nil {
		return err
	}
	for _, u := range missing {
		if u.Replica == "" || !from.servesStale(ctx, u.Replica) {
			continue
		}
		from.replicas[u.Replica] = true
		if err := r.readNode(ctx, c, from, u.Replica, (*lister).scan); err != nil {
			return fmt.Errorf("replica of %s, which is down: %w", u.Node, err)
		}
	}
	return nil
}

// servesStale reports whether a replica answers requests although its primary
// does not. The setting replica-serve-stale-data may forbid that.
func (r *route) servesStale(ctx context.Context, addr string) bool {
	l, err := dial(ctx, r.access, addr)
	if err != nil {
		return false
	}
	defer l.Close()
	_, err = l.ask("SCAN", "0", "COUNT", "1")
	return err == nil
}
