package harm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// Time limits, long enough for a busy machine.
const (
	longestDelay            = 4 * time.Second  // from the first action to the second
	longestDelayAfterChange = 2 * time.Second  // from the first change that the program makes to the second action
	longestDelayNearEnd     = time.Second      // from the last key that a copy writes to the second action
	commandLimit            = 3 * time.Minute  // for a program to end
	endLimit                = time.Minute      // for a program to end after Ctrl-C
	wholeLimit              = 60 * time.Second // for all nodes to agree on the slots
	readLimit               = 5 * time.Minute  // for reading all keys
)

// round is one trial: a cluster, and the two actions on it.
type round struct {
	options
	drawn

	folder   string // holds the logs and records of the programs
	cluster  *side
	target   *side // the target of copies; nil if the round has none
	keys     oracle
	counters ledger.Counters
	writing  sync.Mutex // locked while their writer waits for an answer
	commands []*command
	heals    []func() error // undo the faults that last until the programs end

	noting sync.Mutex // guards notes
	notes  []string
}

func newRound(o options, d drawn) *round { return &round{options: o, drawn: d} }

// run runs the round, and returns an error for every fault that it finds.
func (r *round) run(ctx context.Context) (err error) {
	if r.folder, err = os.MkdirTemp("", "slotbench-harm-round-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.folder)
	if r.cluster, err = r.launchSide(ctx, "cluster", 3); err != nil {
		return err
	}
	defer r.cluster.end()
	if r.has(copies) {
		if r.target, err = r.launchSide(ctx, "target", 2+r.replicas); err != nil { // an election needs three primaries
			return err
		}
		defer r.target.end()
	}
	ctx, cancel := context.WithCancel(ctx) // no program outlives the round
	defer cancel()
	if err := r.fill(ctx); err != nil {
		return err
	}
	before, err := trial.Owners(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	r.counters = ledger.NewCounters(counterPrefix, counterCount)
	writer := trial.Go(ctx, 1, r.count)
	err = r.harm(ctx)
	if err == nil {
		err = r.mend(ctx)
	}
	_ = writer.Stop()
	if err == nil && !r.has(moves) && r.replicas == 0 {
		err = r.checkOwners(before)
	}
	if err == nil && r.target != nil {
		err = r.copyOnceMore(ctx)
	}
	return errors.Join(err, r.checkCluster(ctx), r.checkLastCopies(ctx))
}

// fill writes the library and the keys. The older files of the cluster hold the library
// and the first half of the keys.
func (r *round) fill(ctx context.Context) (err error) {
	for _, s := range r.sides() { // copy leaves libraries to the user
		if err := s.loadLibrary(ctx, s.Addrs...); err != nil {
			return err
		}
	}
	for i := range fixedKeys {
		r.keys.fixed = append(r.keys.fixed, newFixed(i))
	}
	if err := fill(ctx, r.cluster, r.keys.fixed[:fixedKeys/2]); err != nil {
		return err
	}
	if r.clusterLoses() {
		if err := r.backUp(r.cluster); err != nil {
			return err
		}
	}
	if r.condition == database {
		if r.keys.second, err = fillSecond(r.cluster); err != nil {
			return err
		}
	}
	return fill(ctx, r.cluster, r.keys.fixed[fixedKeys/2:])
}

// checkOwners returns an error if the owner of a slot has changed.
func (r *round) checkOwners(before []string) error {
	now, err := trial.Owners(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	moved := 0
	for s := range now {
		if now[s] != before[s] {
			moved++
		}
	}
	if moved > 0 {
		return fmt.Errorf("%d slots changed owner during the round, although neither action should move slots permanently", moved)
	}
	return nil
}

// harm performs both actions, waits until the programs end, and then undoes the
// faults that last.
func (r *round) harm(ctx context.Context) error {
	err := r.impose(ctx)
	if err == nil {
		err = r.first.do(r, ctx)
	}
	if err == nil {
		err = r.awaitMoment(ctx)
	}
	if err == nil {
		r.note("then %s", r.second.name)
		err = r.second.do(r, ctx)
	}
	for _, c := range r.commands {
		err = errors.Join(err, c.await(ctx))
	}
	for _, s := range r.sides() {
		if s.front != nil {
			s.front.heal()
		}
	}
	for _, heal := range r.heals {
		err = errors.Join(err, heal())
	}
	return err
}

// awaitMoment waits for the moment of the second action. It usually follows the
// program's first change; otherwise it would tend to precede the work. For a
// copy, it often follows the last key, since that is when copy decides that it
// is done.
func (r *round) awaitMoment(ctx context.Context) error {
	switch n := r.random.IntN(4); {
	case n == 0:
		return await.Pause(ctx, r.upTo(longestDelay))
	case n == 1 && r.first.is(copies):
		_ = r.last().Await(ctx, commandLimit, func() error { return r.keys.checkPresent(r.target) })
		return await.Pause(ctx, r.upTo(longestDelayNearEnd)>>r.random.IntN(5))
	}
	r.last().awaitChange(ctx)
	err := await.Pause(ctx, r.upTo(longestDelayAfterChange))
	if r.first.is(groups) {
		_ = r.last().Await(ctx, commandLimit, r.checkSeveralOpen) // it may have ended, or been refused
	}
	return err
}

// checkSeveralOpen returns nil if a node has several slots open.
func (r *round) checkSeveralOpen() error {
	for _, addr := range r.cluster.Addrs {
		if view, err := trial.View(addr); err == nil && len(view.Open) > 1 {
			r.note("%s has %d slots open", addr, len(view.Open))
			return nil
		}
	}
	return errors.New("no node has several slots open")
}

// sides returns the cluster, and the target if there is one.
func (r *round) sides() []*side {
	if r.target == nil {
		return []*side{r.cluster}
	}
	return []*side{r.cluster, r.target}
}

// harmed returns the side to which the second action happens.
func (r *round) harmed() *side {
	if r.onTarget {
		return r.target
	}
	return r.cluster
}

// last returns the program that was started last.
func (r *round) last() *command { return r.commands[len(r.commands)-1] }

// upTo returns a random time below a limit.
func (r *round) upTo(limit time.Duration) time.Duration {
	return trial.RandomDuration(r.random, limit)
}

// path returns the path of a file in the round's folder.
func (r *round) path(name string) string { return filepath.Join(r.folder, name) }
