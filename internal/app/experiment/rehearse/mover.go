package rehearse

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/analyze/balance"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// mover moves the slots of all events of a run with one balancer: first the big keys,
// then the rest.
type mover struct {
	plan     *plan.Report // of the real cluster
	sample   *sample
	strategy targets.Strategy
	duration time.Duration // for the rest, from its first slot on
	// mustStay returns the keys for which the plan will be made again. If there are any,
	// only they move, at once, to measure their pauses.
	mustStay func() []BigKey

	nodes    *nodes.Nodes
	balancer *admin.Balancer
	index    []int       // the balancer's index of each node of the run
	began    time.Time   // plus the time of the moves that are not timed
	timing   bool        // the moves that run now are timed, and go into history
	deadline *time.Timer // starts when the first slot of the rest has moved
	first    time.Time   // when that was
	show     func(share float64)
	stop     func() // ends the moves of the rest
	failed   bool

	tried           []slot.Slot // of the big keys that began to move
	canAtomic       bool
	estimates       []nodes.BigKey // what the balancer's guard expects of the big keys
	history         history
	migrations      migrations      // the same by steps, if they are pushed
	timed           []targets.Moved // the moves of the history
	forkNanosPerMiB float64         // 0: no node has forked
}

// errEnough ends the moves when the time for them is over.
var errEnough = errors.New("the rehearsal has measured for long enough")

// move implements events.Mover. After a failure, it moves nothing more.
func (m *mover) move(ctx context.Context, cluster targets.Cluster, moves []targets.Move, show func(float64)) (moved []targets.Moved, err error) {
	if m.failed {
		return nil, nil
	}
	defer func() { m.failed = err != nil }()
	m.show = show
	if m.nodes == nil {
		if err := m.begin(ctx, cluster); err != nil {
			return nil, err
		}
	}
	left := lists.Map(moves, func(one targets.Move) rebalance.SlotMove { return rebalance.SlotMove(one) })
	inSlot := func(k BigKey) bool { return k.Slot == moves[0].Slot }
	staying := m.mustStay()
	if slices.ContainsFunc(m.sample.big, inSlot) {
		if len(staying) == 0 || slices.ContainsFunc(staying, inSlot) {
			m.tried = append(m.tried, moves[0].Slot)
			moved, _, err = m.pass(ctx, left)
			m.history.seconds = time.Since(m.began).Seconds()
			m.history.bigSeconds = m.history.seconds
		}
		return moved, err
	}
	if len(staying) == 0 {
		moved, err = m.moveRest(ctx, left)
		m.readForks(ctx)
	}
	return moved, errors.Join(err, m.end(ctx))
}

// begin connects to the cluster as analyze balance does, and takes its lock.
func (m *mover) begin(ctx context.Context, cluster targets.Cluster) (err error) {
	topology, err := cluster.Topology(ctx)
	if err != nil {
		return err
	}
	login := endpoint.Credentials{}.WithPassword(cluster.Access().Password)
	if m.nodes, err = redis.Connect(ctx, "redis://"+topology.Nodes[0].Addr(), redis.AttachOptions{Credentials: login}); err != nil {
		return err
	}
	if err := m.nodes.AwaitSettled(ctx); err != nil {
		return err
	}
	for _, node := range topology.Nodes {
		at := slices.IndexFunc(m.nodes.List(), func(other slot.Node) bool { return other.Addr() == node.Addr() })
		if at < 0 {
			return fmt.Errorf("node %s has not joined the cluster", node.Addr())
		}
		m.index = append(m.index, at)
	}
	about, err := m.nodes.Describe(ctx)
	if err != nil {
		return err
	}
	m.canAtomic = slices.Contains(about.Can.Strategies, targets.Atomic)
	if err := addPending(ctx, m.nodes, m.sample.big); err != nil {
		return err
	}
	if err := m.admitBigKeys(ctx); err != nil {
		return err
	}
	limits := balance.DefaultLimits()
	if len(m.mustStay()) > 0 {
		limits = admin.BalanceLimits{}
	}
	m.balancer, _, err = admin.BeginBalance(context.WithoutCancel(ctx), m.nodes, admin.BalanceOptions{
		Strategy: m.strategy, Limits: limits, Keep: m.note, Say: func(string) {},
	})
	m.began = time.Now()
	return err
}

// patientMillis is a node timeout at which no key is refused, and none causes a failover.
const patientMillis = 3_600_000

// admitBigKeys asks the balancer's guard what it expects of the big keys, and then raises the
// node timeout of the rehearsal's cluster, so that their pauses can be measured in any case.
func (m *mover) admitBigKeys(ctx context.Context) (err error) {
	if len(m.sample.big) == 0 || m.strategy != targets.KeyByKey {
		return nil
	}
	slots := lists.Map(m.sample.big, func(k BigKey) slot.Slot { return k.Slot })
	if m.estimates, err = m.nodes.BigKeysAt(ctx, slots, time.Nanosecond); err != nil {
		return err
	}
	for _, node := range m.index {
		if _, err := m.nodes.Do(ctx, node, "CONFIG", "SET", "cluster-node-timeout", patientMillis); err != nil {
			return err
		}
	}
	return nil
}

// note follows the balancer's log.
func (m *mover) note(line *admin.MoveLine) error {
	if line.Event != admin.EventMoved || !m.timing {
		return nil
	}
	if m.deadline == nil {
		m.deadline = time.AfterFunc(m.duration, m.stop)
		m.first = time.Now()
	}
	m.record(line.Step, time.Since(m.began).Seconds(), m.sample.volumes[line.Slots[0].First])
	m.show(max(m.history.moved.work()/m.sample.rest.work(), time.Since(m.first).Seconds()/m.duration.Seconds()))
	return nil
}

// record notes that a slot has moved in a step.
func (m *mover) record(step int, seconds float64, v Volume) {
	m.history.add(seconds, v)
	if m.strategy == targets.Pushed {
		m.migrations.add(step, seconds, v)
	}
}

// moveRest moves the sampled slots again and again, until as much has moved as the plan
// moves, or the time is over. It returns the moves of the slots that end at their destinations.
func (m *mover) moveRest(ctx context.Context, moves []rebalance.SlotMove) (arrived []targets.Moved, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	m.stop = func() { cancel(errEnough) }
	for next := moves; err == nil; {
		if arrived, err = m.timedPass(ctx, next); err != nil || len(next) < len(moves) {
			break
		}
		if next = m.sample.within(moves, m.sample.rest.work()-m.history.moved.work()); len(next) == 0 {
			break
		}
		paused := time.Now()
		arrived, err = m.rewind(ctx, arrived)
		m.began = m.began.Add(time.Since(paused))
	}
	if m.deadline != nil {
		m.deadline.Stop()
	}
	if errors.Is(context.Cause(ctx), errEnough) && !errors.Is(err, admin.ErrSlotsOpen) {
		err = nil
	}
	return arrived, err
}

// timedPass makes moves, and adds them to the history.
func (m *mover) timedPass(ctx context.Context, moves []rebalance.SlotMove) ([]targets.Moved, error) {
	before := m.balancer.Cost()
	m.timing = true
	moved, steps, err := m.pass(ctx, moves)
	m.timing = false
	m.timed = append(m.timed, moved...)
	after := m.balancer.Cost()
	m.history.steps += steps
	m.history.trips += after.Trips - before.Trips
	m.history.restedSeconds += (after.Rested - before.Rested).Seconds()
	return moved, err
}

// rewind moves slots back, and returns those that are still at their destinations. That is not
// timed, since sources share a step but destinations do not. Then it times atomic steps that
// are nearly empty.
func (m *mover) rewind(ctx context.Context, arrived []targets.Moved) ([]targets.Moved, error) {
	var few []rebalance.SlotMove // one for each pair of nodes
	for _, one := range arrived {
		if !slices.ContainsFunc(few, func(f rebalance.SlotMove) bool { return f.From == one.From && f.To == one.To }) {
			few = append(few, rebalance.SlotMove(one.Move))
		}
	}
	left, err := m.moveBack(ctx, arrived)
	if err != nil || m.strategy == targets.KeyByKey {
		return left, err
	}
	began := time.Now()
	arrived, steps, err := m.pass(ctx, few)
	if err != nil {
		return arrived, err
	}
	work := lists.SumOf(few, func(one rebalance.SlotMove) float64 { return m.sample.volumes[one.Slot].work() })
	m.history.smallSteps = append(m.history.smallSteps, progress{time.Since(began).Seconds() / float64(steps), work / float64(steps)})
	return m.moveBack(ctx, arrived)
}

// moveBack undoes moves, and returns those that it could not.
func (m *mover) moveBack(ctx context.Context, arrived []targets.Moved) ([]targets.Moved, error) {
	moved, _, err := m.pass(ctx, lists.Map(arrived, func(one targets.Moved) rebalance.SlotMove {
		return rebalance.SlotMove{Slot: one.Slot, From: one.To, To: one.From}
	}))
	back := map[slot.Slot]bool{}
	for _, one := range moved {
		back[one.Slot] = true
	}
	return slices.DeleteFunc(arrived, func(one targets.Moved) bool { return back[one.Slot] }), err
}

// within returns the first moves whose work together is closest to the given one.
func (s *sample) within(moves []rebalance.SlotMove, work float64) []rebalance.SlotMove {
	for i, one := range moves {
		own := s.volumes[one.Slot].work()
		if work < own/2 {
			return moves[:i]
		}
		work -= own
	}
	return moves
}

// pass makes moves as analyze balance does.
func (m *mover) pass(ctx context.Context, moves []rebalance.SlotMove) (all []targets.Moved, steps int, err error) {
	x := balance.Execution{Balancer: m.balancer, Plan: m.plan, Index: m.index, Size: func(s slot.Slot) float64 { return m.sample.volumes[s].Bytes }}
	_, err = x.Run(ctx, moves, func(moved []targets.Moved) {
		all = append(all, moved...)
		steps++
	})
	if errors.Is(err, balance.ErrNoRoom) {
		err = errors.New("no destination has room for the slots: leave maxmemory out of --server-arg")
	}
	return all, steps, err
}

// readForks finds out how long a fork takes for the memory of a node. Atomic migrations fork.
func (m *mover) readForks(ctx context.Context) {
	var costs []float64
	for _, node := range m.index {
		info, err := m.nodes.Info(ctx, node)
		if micros, rss := info.Int("latest_fork_usec"), info.Int("used_memory_rss"); err == nil && micros > 0 && rss > 0 {
			costs = append(costs, float64(micros)*1e3/(float64(rss)/(1<<20)))
		}
	}
	if len(costs) > 0 && m.strategy == targets.Atomic {
		m.forkNanosPerMiB = slices.Min(costs) // the others had less memory, where the fixed cost weighs more
	}
}

// end ends the balancer, if it has begun. It may be called again.
func (m *mover) end(ctx context.Context) (err error) {
	if m.balancer != nil {
		err = m.balancer.End(ctx, nil)
		m.balancer = nil
	}
	if m.nodes != nil {
		_ = m.nodes.Close() // the servers end with the run
	}
	return err
}
