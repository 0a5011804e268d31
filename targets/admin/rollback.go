package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// The limits for undoing changes.
const (
	maxStall    = 25 * time.Second // time without progress after which RollBack gives up; it is long enough for a replica to replace its primary
	retryPause  = 250 * time.Millisecond
	maxFailures = 3 // number of consecutive failed moves after which the other moves wait for the next plan
	maxClosings = 3 // how many times closing the same slot still counts as progress
)

// Outcome is the result of undoing changes.
type Outcome struct {
	Left  *RunChanges // changes that are not undone yet
	Stuck []string    // why those changes remain, and which keys were lost
	Kept  []string    // changes that others made in the meantime; they are kept

	KeyByKey []targets.Moved // the slots that did not return atomically
	Notices  notice.List     // about those of them that had moved atomically
}

// RollBack restores the primaries, then the owners of slots, then the replicas.
// After each step it reads the state of the cluster again, until nothing is
// left or ctx ends. It moves no slot to a node that would evict keys for it.
func RollBack(ctx context.Context, cluster targets.Cluster, c *RunChanges) Outcome {
	return rollBack(ctx, cluster, c, false)
}

// RollBackOwn is like RollBack for a cluster that holds only the run's own keys,
// which the nodes may evict.
func RollBackOwn(ctx context.Context, cluster targets.Cluster, c *RunChanges) Outcome {
	return rollBack(ctx, cluster, c, true)
}

func rollBack(ctx context.Context, cluster targets.Cluster, c *RunChanges, mayEvict bool) Outcome {
	r := &rollback{cluster: cluster, servers: restorable(cluster), changes: c, closed: map[slot.Slot]int{}, mayEvict: mayEvict}
	left := c.clone()
	if len(c.Slots)+len(c.Promoted) == 0 {
		return Outcome{Left: &left}
	}
	recall(cluster, c.Servers, c.Since)
	c.recallElections(cluster)
	awaited := !slices.ContainsFunc(c.Slots, func(s ChangedSlots) bool { return s.Atomic })
	var p plan
	var errs []error
	for progress := time.Now(); ; {
		members, err := r.servers.Members(ctx)
		if err == nil && !awaited { // only now, since the link may have been down until this reply
			switch err := r.awaitAtomic(ctx); {
			case errors.Is(err, errStillMoving):
				return r.outcome(&left, plan{stuck: []string{err.Error()}})
			case err == nil:
				awaited = true
				progress = time.Now()
				continue
			}
		}
		if err != nil {
			p, errs = plan{stuck: []string{err.Error()}}, nil
		} else {
			leftover, uncounted := leftovers(ctx, cluster, c, members)
			p = decide(c, members, leftover, r.lost(ctx, c, members))
			if uncounted != nil {
				p.stuck = append(p.stuck, fmt.Sprintf("cannot tell whether keys of the moved slots were left behind: %v", uncounted))
			}
			if p.idle() && len(p.stuck) == 0 {
				left.Slots, left.Promoted = nil, nil
				return r.outcome(&left, p)
			}
			var done int
			done, errs = r.carryOut(ctx, p)
			for _, err := range lists.Where(errs, HasLostKeys) {
				r.losses = append(r.losses, err.Error())
			}
			if done > 0 {
				progress = time.Now()
			}
		}
		if ctx.Err() != nil || time.Since(progress) > maxStall || slices.ContainsFunc(errs, isUnreachable) ||
			slices.ContainsFunc(errs, hasEvicted) || slices.ContainsFunc(errs, cannotSave) {
			break
		}
		_ = await.Pause(ctx, retryPause) // the loop checks whether ctx has ended
	}
	o := r.outcome(&left, p)
	for _, err := range slices.DeleteFunc(errs, HasLostKeys) { // those are there already
		o.Stuck = append(o.Stuck, err.Error())
	}
	if len(o.Stuck) == 0 {
		o.Stuck = []string{"it took too long"}
	}
	return o
}

// isUnreachable reports whether one node could not connect to another. RollBack
// does not repeat a move after this error, because the source serves no clients
// while it tries to connect.
func isUnreachable(err error) bool { return errors.Is(err, targets.ErrUnreachable) }

// cannotSave reports whether a node cannot write to its disk, which waiting rarely cures.
func cannotSave(err error) bool { return errors.Is(err, nodes.ErrCannotSave) }

// hasEvicted reports whether a move has cost keys. RollBack ends with this error,
// so that no later success hides it.
func hasEvicted(err error) bool { return errors.Is(err, nodes.ErrEvicted) }

// hasOnlyOverwritten reports whether slots were closed, with strings that the user must be told of.
func hasOnlyOverwritten(err error) bool {
	return errors.Is(err, nodes.ErrOverwritten) && !errors.Is(err, nodes.ErrLeftOpen) && !hasEvicted(err) && !HasLostKeys(err)
}

// UndoCommands undoes the user's commands in reverse order. Undo commands that
// fail remain in Outcome.Left.
func UndoCommands(ctx context.Context, cluster targets.Cluster, c *RunChanges) Outcome {
	left := c.clone()
	left.Commands = nil
	o := Outcome{Left: &left}
	for _, undo := range slices.Backward(c.Commands) {
		err := func() error {
			t, err := cluster.Topology(ctx)
			if err != nil {
				return err
			}
			i := indexOf(t, undo.Server)
			if isReplicated(undo.Words) {
				if i, err = servingIndex(ctx, cluster, c, t, undo.Server); err != nil {
					return err
				}
			}
			if i < 0 {
				return fmt.Errorf("%s is not there", undo.Server)
			}
			if _, err = cluster.Command(ctx, i, undo.Words...); isGoneAlready(undo.Words, err) {
				return nil
			}
			return err
		}()
		if err != nil {
			left.Commands = slices.Insert(left.Commands, 0, undo)
			o.Stuck = append(o.Stuck, fmt.Sprintf("%.100q failed: %v", undo, redisclient.WithoutReply(err)))
		}
	}
	return o
}

// isReplicated reports whether a command changes a function library or a search index.
// These belong to a shard, so after a failover the new primary must get the command.
func isReplicated(words []string) bool { return words[0] == "FUNCTION" || words[0] == "FT.DROPINDEX" }

// servingIndex returns the index of the current primary of a server's shard, or -1.
func servingIndex(ctx context.Context, cluster targets.Cluster, c *RunChanges, t *slot.Topology, server string) (int, error) {
	if !cluster.Access().Cluster && len(t.Nodes) == 1 { // Sentinels may have named another primary
		return 0, nil
	}
	members, err := Members(ctx, cluster)
	if err != nil {
		return -1, err
	}
	return indexOf(t, cmp.Or(newClusterView(c.Servers, members).serving(server), server)), nil
}

// rollback holds the state of RollBack.
type rollback struct {
	cluster targets.Cluster
	servers targets.Restorable
	changes *RunChanges
	unowned map[slot.Slot]bool // slots without an owner at the last call of lost
	closed  map[slot.Slot]int  // how often each slot's unfinished move was ended

	mayEvict    bool
	overwritten []string // what closing has reported with nodes.ErrOverwritten
	losses      []string // the errors of slots that have lost their keys; the other slots still return

	atomicFailures []error // of attempts to return slots atomically
	keyByKey       []targets.Moved
}

// outcome returns the result of a rollback whose last plan was p.
func (r *rollback) outcome(left *RunChanges, p plan) Outcome {
	return Outcome{
		Left: left, Stuck: append(r.losses, p.stuck...), Kept: append(p.theirs, r.overwritten...),
		KeyByKey: r.keyByKey, Notices: append(r.departures(), TakeEmptied(r.cluster)...),
	}
}

// migration returns the options with which slots move back. No load runs meanwhile, so no client
// deletes the keys of the run.
func (r *rollback) migration(strategy targets.Strategy) targets.Migration {
	return targets.Migration{
		Strategy: strategy, KeepPrimary: true, MayEvict: r.mayEvict, OwnPrefix: cmp.Or(r.changes.Prefix, r.changes.KeptPrefix),
	}
}

// carryOut executes a plan. It returns the number of steps that succeeded.
func (r *rollback) carryOut(ctx context.Context, p plan) (done int, errs []error) {
	note := func(err error) {
		if err != nil {
			errs = append(errs, err)
			return
		}
		done++
	}
	for _, id := range p.promote {
		note(r.servers.Promote(ctx, id))
	}
	if err := r.close(ctx, p.closing); err != nil {
		return done, append(errs, err)
	}
	for _, m := range p.closing {
		r.closed[m.slot]++
		if r.closed[m.slot] <= maxClosings {
			done++
		}
	}
	moved, err := r.move(ctx, p.moves)
	done += moved
	if err != nil {
		errs = append(errs, err)
	}
	for _, f := range p.follow {
		note(r.servers.Follow(ctx, f.id, f.of))
	}
	return done, errs
}

// groupCloser is a cluster that must close its slots together: after a failover of the source,
// a destination accepts no key until it knows the owner of every slot that it imports.
type groupCloser interface {
	CloseSlots(ctx context.Context, open []nodes.Transit) error
}

// close ends interrupted moves.
func (r *rollback) close(ctx context.Context, moves []move) error {
	noted := func(err error) error {
		if hasOnlyOverwritten(err) {
			r.overwritten = append(r.overwritten, err.Error())
			return nil
		}
		return err
	}
	if together, can := r.cluster.(groupCloser); can {
		return noted(together.CloseSlots(ctx, lists.Map(moves, func(m move) nodes.Transit {
			return nodes.Transit{Slots: []slot.Range{{First: m.slot, Last: m.slot}}, From: m.from, To: m.to}
		})))
	}
	for _, m := range moves {
		if err := noted(r.servers.CloseSlot(ctx, m.slot, m.from, m.to)); err != nil {
			return err
		}
	}
	return nil
}

// move moves slots back to their old nodes. If some can return atomically, the
// others wait for the next plan.
func (r *rollback) move(ctx context.Context, moves []move) (done int, err error) {
	if len(moves) == 0 {
		return 0, nil
	}
	t, err := r.cluster.Topology(ctx)
	if err != nil {
		return 0, err
	}
	var list []targets.Move
	for _, m := range moves {
		to := indexOf(t, m.to)
		if from := indexOf(t, m.from); min(from, to) >= 0 && t.Owner(m.slot) == from {
			list = append(list, targets.Move{Slot: m.slot, From: from, To: to})
		} // otherwise a node does not know the current owner yet
	}
	if atomic := r.atomicMoves(ctx, t, list); len(atomic) > 0 {
		return r.moveAtomically(ctx, atomic)
	}
	return r.moveByDefault(ctx, list)
}

// moveByDefault moves slots with the cluster's first strategy. If a move fails, it
// continues with the next one. It returns the first error.
func (r *rollback) moveByDefault(ctx context.Context, list []targets.Move) (done int, err error) {
	var errs []error
	for failures := 0; len(list) > 0 && failures < maxFailures && ctx.Err() == nil; {
		moved, err := r.cluster.Migrate(ctx, list, r.migration(""))
		done += len(moved)
		r.keyByKey = append(r.keyByKey, moved...)
		if err == nil {
			break
		}
		if hasEvicted(err) || HasLostKeys(err) {
			return done, err
		}
		errs = append(errs, err)
		if isUnreachable(err) {
			break
		}
		failures++
		if len(moved) > 0 {
			failures = 0
		}
		list = slices.DeleteFunc(list, func(m targets.Move) bool {
			return slices.ContainsFunc(moved, func(done targets.Moved) bool { return done.Move == m })
		})
		list = list[min(1, len(list)):]
	}
	return done, cmp.Or(errs...)
}

// lost returns the slots that no server claims. This can happen when another
// program moves a different slot. If the topology still names an owner, that
// server must have answered and not claimed the slot. A slot counts as lost
// only if it was also unowned at the previous call, since it may be between
// owners.
func (r *rollback) lost(ctx context.Context, c *RunChanges, members []targets.Member) map[slot.Slot]bool {
	n, before := newClusterView(c.Servers, members), r.unowned
	r.unowned = map[slot.Slot]bool{}
	for s := range c.SlotChanges() {
		if len(n.owners[s]) == 0 {
			r.unowned[s] = true
		}
	}
	lost := map[slot.Slot]bool{}
	if len(r.unowned) == 0 {
		return lost
	}
	t, err := r.cluster.Topology(ctx)
	if err != nil {
		return lost
	}
	for s := range r.unowned {
		owner := t.Owner(s)
		answers := owner < 0
		if !answers {
			_, answers = n.byID[t.Nodes[owner].ID]
		}
		lost[s] = answers && before[s]
	}
	return lost
}

// indexOf returns the index of the node with an id or address, or -1.
func indexOf(t *slot.Topology, id string) int {
	return slices.IndexFunc(t.Nodes, func(n slot.Node) bool { return n.ID == id && id != "" || n.Addr() == id })
}

// restorable returns the cluster as a targets.Restorable. If the cluster does
// not implement that interface, the result supports only Members, so RollBack
// can move slots back but cannot change roles.
func restorable(cluster targets.Cluster) targets.Restorable {
	if r, can := cluster.(targets.Restorable); can {
		return r
	}
	return fixedRoles{cluster}
}

// Members returns the servers of a cluster with their roles and slots.
func Members(ctx context.Context, cluster targets.Cluster) ([]targets.Member, error) {
	return restorable(cluster).Members(ctx)
}

// SteppedDown reports whether a node that t lists as a primary without slots says that
// it is a replica of a primary in t. After a failover, other nodes can take seconds to
// learn the old primary's new role.
func SteppedDown(ctx context.Context, cluster targets.Cluster, t *slot.Topology, node int) bool {
	if t.Slots(node) > 0 {
		return false
	}
	members, err := Members(ctx, cluster)
	return err == nil && slices.ContainsFunc(members, func(m targets.Member) bool {
		primary := indexOf(t, m.Of)
		return m.ID == t.Nodes[node].ID && primary >= 0 && !t.Nodes[primary].Away
	})
}

// fixedRoles is a cluster whose nodes always stay primaries.
type fixedRoles struct{ targets.Cluster }

func (f fixedRoles) Members(ctx context.Context) ([]targets.Member, error) {
	t, err := f.Topology(ctx)
	if err != nil {
		return nil, err
	}
	var members []targets.Member
	for i, node := range t.Nodes {
		if !node.Away {
			members = append(members, targets.Member{Node: node, Owned: t.Owned(i)})
		}
	}
	return members, nil
}

func (f fixedRoles) Promote(context.Context, string) error        { return errRoles }
func (f fixedRoles) Follow(context.Context, string, string) error { return errRoles }
func (f fixedRoles) CloseSlot(context.Context, slot.Slot, string, string) error {
	return errRoles
}

var errRoles = errors.New("the servers of this cluster keep their roles")

// isGoneAlready reports whether a command failed to remove a function library or a
// search index because there is none: the run logs the removal before it creates one.
func isGoneAlready(words []string, err error) bool {
	reply, _ := redisclient.ErrorReply(err)
	reply = strings.ToLower(reply)
	removes := words[0] == "FT.DROPINDEX" || (len(words) > 1 && words[0] == "FUNCTION" && words[1] == "DELETE")
	return removes && (strings.Contains(reply, "not found") || strings.Contains(reply, "unknown index") || strings.Contains(reply, "no such index"))
}
