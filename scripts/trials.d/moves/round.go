package moves

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// cases holds the events that can interrupt a move partway through. "succeeds"
// means that nothing interrupts the move.
var cases = []string{"succeeds", "cancelled", "target killed", "source killed"}

// movesRow is a row of the table: a source and a target, an event during the
// moves, and the sums over all rounds.
type movesRow struct {
	from, to string // names of products
	event    string // one of cases

	rounds, moved, stayed, lost, duplicated, broken int

	random  *rand.Rand
	cluster *movesCluster
	load    *movesLoad
	span    time.Duration // the duration of an undisturbed move
}

// add adds the sums of another row.
func (r *movesRow) add(other *movesRow) {
	r.rounds += other.rounds
	r.moved += other.moved
	r.stayed += other.stayed
	r.lost += other.lost
	r.duplicated += other.duplicated
	r.broken += other.broken
}

func say(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

// run runs the rounds. It replaces a cluster that does not recover.
func (r *movesRow) run(ctx context.Context, rounds int) error {
	defer r.cluster.nodes.Close()
	for r.rounds < rounds {
		if r.cluster.nodes == nil {
			if err := r.begin(ctx); err != nil {
				return err
			}
		}
		r.rounds++
		if err := r.round(ctx); err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			r.broken++
			say("  %2d: BROKEN: %v", r.rounds, err)
			for _, n := range r.cluster.nodes[:2] {
				say("%s", n.Explain())
			}
			r.cluster.nodes.Close()
		}
	}
	return nil
}

// begin starts a cluster with keys, and moves the slots there and back once, to
// measure how long a move takes.
func (r *movesRow) begin(ctx context.Context) (err error) {
	if err := r.cluster.form(ctx, r.from, r.to, r.from); err != nil {
		return err
	}
	r.load = newMovesLoad(r.cluster.nodes.Addrs(), r.random.Uint64())
	err = errors.Join(r.cluster.setFsync("no"), r.load.fill(ctx), r.cluster.setFsync(r.cluster.fsync)) // filling is faster without fsync
	if err != nil {
		return err
	}
	r.load.begin(ctx)
	defer r.load.end()
	if r.span, err = r.move(ctx, 0, 1); err != nil {
		return fmt.Errorf("the first move: %w", err)
	}
	if _, err := r.move(ctx, 1, 0); err != nil {
		return fmt.Errorf("the first move back: %w", err)
	}
	return nil
}

// startMigration starts the migration of the slots, and returns its name.
func (r *movesRow) startMigration(from, to int) (name string, err error) {
	source := r.cluster.nodes[from]
	err = source.Tell("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", strconv.Itoa(movingSlots-1), "NODE", r.cluster.nodes[to].Node.ID)
	if err != nil {
		return "", fmt.Errorf("%s: CLUSTER MIGRATESLOTS: %w", source.Addr, err)
	}
	moves, err := movesOf(source)
	if err != nil {
		return "", err
	}
	return moves[0].name, nil
}

// move moves the slots undisturbed, and returns how long that took.
func (r *movesRow) move(ctx context.Context, from, to int) (took time.Duration, err error) {
	began := time.Now()
	name, err := r.startMigration(from, to)
	if err != nil {
		return 0, err
	}
	var at move
	err = trial.Await(ctx, movesWholeLimit, func() (err error) {
		at, err = moveOf(r.cluster.nodes[from], name)
		if err == nil && !at.over() {
			err = fmt.Errorf("%s: the migration is %s", r.cluster.nodes[from].Addr, at.state)
		}
		return err
	})
	took = time.Since(began)
	if err == nil && at.state != "success" {
		err = fmt.Errorf("%s: the migration is %s: %s", r.cluster.nodes[from].Addr, at.state, at.message)
	}
	return took, errors.Join(err, trial.Await(ctx, movesWholeLimit, r.cluster.whole))
}

// round moves the slots, disturbs the move if the row's case is not "succeeds",
// and checks the cluster and the keys. It returns an error if the cluster does not
// recover.
func (r *movesRow) round(ctx context.Context) error {
	r.load.begin(ctx)
	name, when, err := r.fault(ctx)
	if err == nil {
		err = trial.Await(ctx, movesWholeLimit, r.cluster.whole)
	}
	states := r.states(name)
	r.load.end()
	if err != nil {
		return errors.Join(err, errors.New(states))
	}
	owners, err := trial.Owners(r.cluster.nodes[0].Addr)
	if err != nil {
		return err
	}
	var moved bool
	for s := range slot.Slot(movingSlots) {
		atTarget := owners[s] == r.cluster.nodes[1].Node.ID
		if s > 0 && atTarget != moved {
			return fmt.Errorf("slot %d and slot 0 have different owners", s)
		}
		moved = atTarget
	}
	where := "stayed"
	if moved {
		r.moved++
		where = "moved"
	} else {
		r.stayed++
	}
	lost, duplicated, err := r.load.check(ctx)
	if err != nil {
		return err
	}
	strays, err := r.cluster.awaitNoStrayKeys(ctx)
	duplicated += strays
	r.lost, r.duplicated = r.lost+lost, r.duplicated+duplicated
	say("  %2d: %s; %s; %d lost, %d duplicated of %d writes; %s", r.rounds, when, where, lost, duplicated, r.load.acknowledged.Load(), states)
	if err != nil || !moved {
		return err
	}
	r.load.begin(ctx)
	defer r.load.end()
	if _, err := r.move(ctx, 1, 0); err != nil {
		return fmt.Errorf("the move back: %w", err)
	}
	return nil
}

// fault starts the move, and cancels it or kills a node partway through. It
// returns the migration's name and a description of when the move was
// interrupted.
func (r *movesRow) fault(ctx context.Context) (name, when string, err error) {
	name, err = r.startMigration(0, 1)
	if err != nil || r.event == "succeeds" {
		return name, "undisturbed", err
	}
	began := time.Now()
	m, err := r.awaitMoment(ctx, name)
	if err != nil {
		return name, "", err
	}
	when = fmt.Sprintf("%s at %s, %s", r.event, time.Since(began).Round(time.Millisecond), m.state)
	victim := r.cluster.nodes[0]
	switch r.event {
	case "cancelled":
		err := victim.Tell("CLUSTER", "CANCELSLOTMIGRATIONS")
		if err != nil && strings.Contains(err.Error(), "No migrations ongoing") {
			err = nil // the migration had already ended
		}
		return name, when, err
	case "target killed":
		victim = r.cluster.nodes[1]
	}
	if err := victim.Signal(ctx, syscall.SIGKILL); err != nil {
		return name, when, err
	}
	away := trial.RandomDuration(r.random, longestDowntime)
	if err := await.Pause(ctx, away); err != nil {
		return name, when, err
	}
	return name, when, victim.Restart(ctx)
}

// awaitMoment waits for a random moment during a move. The round number selects
// the phase: while the keys are being copied, soon after that, or around the
// target's takeover.
func (r *movesRow) awaitMoment(ctx context.Context, name string) (m move, err error) {
	chance := r.random.Float64()
	state, limit, more := "replicating", time.Duration(chance*float64(r.span)), time.Duration(0)
	switch r.rounds % 4 {
	case 2:
		limit, more = movesWholeLimit, time.Duration(chance*float64(longestReplicating))
	case 0:
		state, limit, more = "waiting-to-pause", movesWholeLimit, time.Duration(chance*float64(longestTakeover))
	}
	for began := time.Now(); err == nil && !m.reached(state) && time.Since(began) < limit; {
		if m, err = moveOf(r.cluster.nodes[0], name); err == nil {
			err = await.Pause(ctx, statePollInterval)
		}
	}
	if err == nil {
		err = await.Pause(ctx, more)
	}
	if err != nil {
		return m, err
	}
	return moveOf(r.cluster.nodes[0], name)
}

// The approximate durations of a move's last phases.
const (
	longestReplicating = 100 * time.Millisecond
	longestTakeover    = 5 * time.Millisecond
	statePollInterval  = 200 * time.Microsecond // interval at which awaitMoment reads the state
)

// longestDowntime is how long, at most, a killed node stays down. In many
// cases, the other nodes have marked the node as failed before the restart.
const longestDowntime = 3 * movesNodeTimeout

// states returns the state of a migration at its source and its target.
func (r *movesRow) states(name string) string {
	var states []string
	for i, side := range []string{"source", "target"} {
		m, err := moveOf(r.cluster.nodes[i], name)
		if err != nil {
			m.message = err.Error()
		}
		states = append(states, strings.TrimSpace(fmt.Sprintf("%s: %s %s", side, m.state, m.message)))
	}
	return strings.Join(states, ", ")
}
