package nodes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// RangeMover controls migrations in which the servers themselves move ranges of
// slots: the atomic migrations of Valkey and Redis, and Dragonfly's migrations.
type RangeMover interface {
	// Begin starts the migration of a batch. It returns the servers' name
	// for this migration, which the other methods need.
	Begin(ctx context.Context, b Batch) (task string, err error)
	// Progress returns the progress of a batch. It returns an error if the
	// servers do not answer.
	Progress(ctx context.Context, b Batch, task string) (Progress, error)
	// Cancel cancels a batch. The batch may still complete.
	Cancel(ctx context.Context, b Batch, task string) error
	// ManualCommands returns commands with which a user can show and end
	// the migration of a batch, or "" if it has certainly not begun.
	ManualCommands(b Batch, task string) string
	// CountKeys returns the number of keys that a node holds in each of the
	// slots.
	CountKeys(ctx context.Context, node int, slots []slot.Slot) ([]int64, error)
	targets.SlotMeasurer
}

// PhaseReporter is implemented by RangeMovers whose servers report more about a
// batch's phases after the batch has moved.
type PhaseReporter interface {
	// Phases returns the phases that the servers report. If they report
	// none, it returns its argument seen, the phases observed during the
	// migration.
	Phases(ctx context.Context, b Batch, task string, seen targets.Phases) targets.Phases
}

// Batch holds slots that move together from one node to another.
type Batch struct {
	From, To int // indexes of the nodes
	Ranges   []slot.Range
	Moves    []targets.Move
}

// Progress describes the progress of a batch in the servers' own words.
type Progress struct {
	State   string
	Message string // the reason for a failure, or ""
	Ended   bool
	Moved   bool // the batch has ended successfully: the destination serves the slots
	// Phases holds the timing of the batch's phases, or nil if the servers do
	// not report them.
	Phases *targets.Phases
	// Late is how long before this report the batch had already moved.
	Late time.Duration

	logged taskTime // of a batch that has moved
}

// ErrNoPrimaryAuth means that the nodes of an atomic migration could not log in to each other.
var ErrNoPrimaryAuth = errors.New("set primaryauth (masterauth) on all nodes, or use the strategy key-by-key")

// loginFailure matches the servers' messages for ErrNoPrimaryAuth. Before a login, a server
// calls a command with many arguments an "unauthenticated" protocol error.
var loginFailure = regexp.MustCompile(`AUTH|WRONGPASS|[Aa]uthenticat`)

// failure returns the error of a batch that has failed.
func (p Progress) failure() error {
	if loginFailure.MatchString(p.Message) {
		return fmt.Errorf("%s: %s: %w", p.State, p.Message, ErrNoPrimaryAuth)
	}
	return fmt.Errorf("%s: %s", p.State, p.Message)
}

// Limits for a migration that moves ranges of slots.
const (
	maxBatchRanges = 1000                  // maximum number of ranges per batch; the servers repeat them all in each progress report
	rangePoll      = 10 * time.Millisecond // interval between progress polls
	silenceLimit   = 15 * time.Second      // a batch is cancelled if the servers do not report its progress for this long
)

// MigrateRanges moves slots in batches, one batch for each pair of nodes, in
// the order of the moves. All slots of a batch move together, so each slot is
// recorded with the duration of the whole batch.
//
// When ctx ends, MigrateRanges cancels the current batch. Its slots stay at the
// source, unless they have already moved. When a batch has moved, its keys are
// counted at the destination.
func (n *Nodes) MigrateRanges(ctx context.Context, moves []targets.Move, how targets.Migration, by RangeMover) ([]targets.Moved, error) {
	nodes, err := n.checkMoves(ctx, moves)
	if err != nil {
		return nil, err
	}
	sizes := slotSizes(ctx, moves, how, by)
	var guard *busGuard
	if goesByEpochs(by) {
		if guard, err = n.guardMoves(ctx, nodes, moves, nil); err != nil {
			return nil, err
		}
	}
	_, importsSeveral := by.(valkeyMover) // a Redis node takes part in one migration at a time
	lanes := lanesOf(moves, how.Parallel && importsSeveral)
	done := make([][]targets.Moved, len(lanes))
	errs := make([]error, len(lanes))
	_ = runLanes(ctx, len(lanes), func(ctx context.Context, i int) error { // each error says where its slots are
		r := &rangeMigration{all: n, nodes: nodes, by: by, how: how, sizes: sizes, guard: guard}
		done[i], errs[i] = r.moveAll(ctx, lanes[i])
		return errs[i]
	})
	moved := slices.Concat(done...)
	if err := errors.Join(errs...); err != nil {
		return moved, err
	}
	err = settleWhileFalling(ctx, settleLimit, func(ctx context.Context) (int64, error) {
		if err := checkAgreed(ctx, nodes, moved); err != nil {
			return 0, err
		}
		return checkEmptied(ctx, nodes, moved, by.CountKeys)
	})
	if err != nil {
		return moved, err
	}
	return moved, guard.awaitHeard(ctx, moved)
}

// batches returns one batch for each pair of nodes, in the order in which the
// pairs first appear in moves. A pair with more than maxBatchRanges ranges gets
// several batches.
func batches(moves []targets.Move) []Batch {
	var pairs [][2]int
	slots := map[[2]int][]slot.Slot{}
	for _, move := range moves {
		pair := [2]int{move.From, move.To}
		if slots[pair] == nil {
			pairs = append(pairs, pair)
		}
		slots[pair] = append(slots[pair], move.Slot)
	}
	var all []Batch
	for _, pair := range pairs {
		for ranges := range slices.Chunk(slot.Ranges(slots[pair]), maxBatchRanges) {
			b := Batch{From: pair[0], To: pair[1], Ranges: ranges}
			for s := range slot.In(ranges) {
				b.Moves = append(b.Moves, targets.Move{Slot: s, From: b.From, To: b.To})
			}
			all = append(all, b)
		}
	}
	return all
}

// bounds returns the given command, followed by the first and last slot of each
// range.
func (b Batch) bounds(command ...any) []any {
	for _, r := range b.Ranges {
		command = append(command, int(r.First), int(r.Last))
	}
	return command
}

// slots returns the slots of a batch.
func (b Batch) slots() []slot.Slot {
	return lists.Map(b.Moves, func(move targets.Move) slot.Slot { return move.Slot })
}

// rangeMigration holds the state of MigrateRanges.
type rangeMigration struct {
	all   *Nodes
	nodes []node
	by    RangeMover
	how   targets.Migration
	sizes map[slot.Slot]targets.SlotSize
	guard *busGuard
	seen  observedPhases // observed phases of the current batch

	ownerTimeout time.Duration // longest wait in findOwner; 0: settleLimit
}

// moveAll moves one batch after the other.
func (r *rangeMigration) moveAll(ctx context.Context, moves []targets.Move) (moved []targets.Moved, err error) {
	for _, batch := range batches(moves) {
		if err := ctx.Err(); err != nil {
			return moved, fmt.Errorf("migration ended before slots %v: %w", batch.Ranges, err)
		}
		r.all.plainMover(r.nodes, r.how).awaitOthers(ctx, batch.Moves)
		if err := r.guard.beginPair(ctx, batch.Moves[0], moved); err != nil {
			return moved, fmt.Errorf("migrate: slots %s stay where they are: %w", slot.Text(batch.Ranges), err)
		}
		done, err := r.move(ctx, batch)
		moved = append(moved, done...)
		if err != nil {
			return moved, err
		}
	}
	return moved, nil
}

// goesByEpochs reports whether gossip decides who owns the slots that a mover has moved. Dragonfly
// has no gossip, although its CLUSTER INFO always counts one message.
func goesByEpochs(by RangeMover) bool {
	switch by.(type) {
	case redisMover, valkeyMover:
		return true
	}
	return false
}

// move moves one batch.
func (r *rangeMigration) move(ctx context.Context, b Batch) ([]targets.Moved, error) {
	counts, err := r.by.CountKeys(ctx, b.To, b.slots())
	if err != nil {
		return nil, err
	}
	if err := r.all.refuseLeftovers(ctx, b.Moves, counts, r.how.Strategy == targets.Atomic); err != nil {
		return nil, err
	}
	var held []int64 // for the arrivals; a later count at the destination would miss what it has deleted
	if r.guard != nil {
		if held, err = r.by.CountKeys(ctx, b.From, b.slots()); err != nil {
			return nil, err
		}
	}
	if err := r.checkDisks(ctx, b); err != nil {
		return nil, fmt.Errorf("migrate: slots %s stay where they are: %w", slot.Text(b.Ranges), err)
	}
	if err := context.Cause(ctx); err != nil {
		return nil, r.moveError(b, err, "the slots stay where they were")
	}
	if r.how.Begin != nil {
		for _, move := range b.Moves {
			r.how.Begin(move)
		}
	}
	started := time.Now()
	r.seen = observedPhases{}
	onNetwork := meterOf(ctx).onNetwork()
	task, err := r.begin(ctx, b)
	if err != nil {
		outcome := "the slots stay where they were"
		if commands := r.by.ManualCommands(b, task); commands != "" {
			outcome += ", unless the servers have accepted the command and move them by themselves" + r.all.Remedy(":\n"+commands)
		}
		return nil, r.moveError(b, err, outcome)
	}
	progress, err := r.await(ctx, b, task)
	if err != nil && isDiscarded(ctx, r.how) {
		return nil, r.moveError(b, err, "it was left unfinished")
	}
	if err != nil {
		progress, err = r.end(ctx, b, task, err)
	}
	// The servers worked during all polls but the last.
	timing := progress.timing(started, time.Since(started), onNetwork(1))
	if !progress.Moved && err == nil {
		var where string
		progress.Moved, where = r.findOwner(ctx, b, task)
		err = r.moveError(b, progress.failure(), where)
	}
	if !progress.Moved {
		return nil, err
	}
	for i, keys := range held {
		r.all.arrivals.note(b.Moves[i], keys)
	}
	if r.how.HandedOver != nil {
		r.how.HandedOver(len(b.Moves), timing.Started.Add(timing.Took))
	}
	if err == nil && r.guard != nil {
		err = r.awaitSource(ctx, b)
	}
	if progress.Phases != nil {
		r.seen.Phases = *progress.Phases
	} else if by, ok := r.by.(PhaseReporter); ok {
		r.seen.Phases = by.Phases(ctx, b, task, r.seen.Phases)
	}
	return r.movedSlots(ctx, b, timing), err
}

// awaitSource waits until the source of a batch has given up its slots. Redis calls a migration
// completed as soon as the destination claims them. The source learns that by gossip, and may refuse.
func (r *rangeMigration) awaitSource(ctx context.Context, b Batch) error {
	ctx, cancel := context.WithTimeout(WithMeter(ctx, nil), busLimit)
	defer cancel()
	err := await.Until(ctx, rangePoll, func(ctx context.Context) error {
		view, err := r.nodes[b.From].view(ctx)
		if err == nil && view.Claims(b.Moves[0].Slot) {
			return errors.New("the source has not accepted the destination's claim")
		}
		return err
	})
	if err != nil {
		return r.moveError(b, err, "the destination has taken the slots")
	}
	return nil
}

// ErrLeftovers means that a move was refused, because its destination already has keys in the slot.
var ErrLeftovers = errors.New("leftovers of another migration")

// refuseLeftovers returns an error if the destination already has keys in one
// of the slots. counts holds the number of keys for each move. If advise is true,
// the error has commands that need SETSLOT and MIGRATE.
func (n *Nodes) refuseLeftovers(ctx context.Context, moves []targets.Move, counts []int64, advise bool) error {
	i := slices.IndexFunc(counts, func(keys int64) bool { return keys != 0 })
	if i < 0 {
		return nil
	}
	advice := ""
	if advise {
		advice = n.strayAdvice(ctx, moves[i])
	}
	return fmt.Errorf("migrate: slot %d: %s already holds %d keys of it, %w; nothing was touched%s",
		moves[i].Slot, n.node(moves[i].To).Addr(), counts[i], ErrLeftovers, advice)
}

// LeftoverRefuser is a cluster that words the refusal of a move because of leftovers.
type LeftoverRefuser interface {
	RefuseLeftovers(ctx context.Context, moves []targets.Move, counts []int64, strategy targets.Strategy) error
}

// RefuseLeftovers returns the error with which Migrate would refuse moves, given the number of keys
// that the destination of each has in its slot already.
func (n *Nodes) RefuseLeftovers(ctx context.Context, moves []targets.Move, counts []int64, strategy targets.Strategy) error {
	if sum(counts) == 0 {
		return nil
	}
	if _, err := n.checkMoves(ctx, moves); err != nil { // the keys of a slot that is open are no leftovers
		return err
	}
	return n.refuseLeftovers(ctx, moves, counts, strategy != targets.Pushed)
}

// begin orders a batch. An interruption waits for the task's name, without which nobody could cancel it.
func (r *rangeMigration) begin(ctx context.Context, b Batch) (task string, err error) {
	ctx, cancel := cleanup.Context(ctx)
	defer cancel()
	return r.by.Begin(ctx, b)
}

// await waits until a batch has ended. It returns an error if ctx ends, or if
// the servers do not report the progress for silenceLimit.
func (r *rangeMigration) await(ctx context.Context, b Batch, task string) (Progress, error) {
	ctx = WithMeter(ctx, nil) // the servers do not wait for these requests
	heard := time.Now()
	for {
		progress, err := r.by.Progress(ctx, b, task)
		switch {
		case ctx.Err() != nil:
			return Progress{}, context.Cause(ctx)
		case err == nil && progress.Ended:
			r.seen.see("", time.Now())
			return progress, nil
		case err == nil:
			heard = time.Now()
			r.seen.see(progress.State, heard)
		case time.Since(heard) > silenceLimit:
			return Progress{}, err
		}
		if err := await.Pause(ctx, rangePoll); err != nil {
			return Progress{}, err
		}
	}
}

// end cancels a batch after an error. The result shows whether the batch's
// slots have moved.
func (r *rangeMigration) end(ctx context.Context, b Batch, task string, cause error) (Progress, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	cancelErr := r.by.Cancel(ctx, b, task)
	progress, err := r.await(ctx, b, task)
	if err != nil && r.wasReplaced(ctx, b) { // the migration has died with its node
		moved, where := r.findOwner(ctx, b, task)
		return Progress{Moved: moved}, r.moveError(b, cause, "a replica has taken over; "+where)
	}
	switch {
	case err != nil && cancelErr != nil:
		return progress, r.moveError(b, cause, fmt.Sprintf("and it could not be cancelled: %v%s", cancelErr, r.all.Remedy(".\n"+r.by.ManualCommands(b, task))))
	case err != nil:
		return progress, r.moveError(b, cause, fmt.Sprintf("it was cancelled, but its outcome is not known: %v%s", err, r.all.Remedy(".\n"+r.by.ManualCommands(b, task))))
	case progress.Moved:
		return progress, r.moveError(b, cause, "the slots had moved already")
	}
	moved, where := r.findOwner(ctx, b, task)
	progress.Moved = moved
	return progress, r.moveError(b, cause, "it was cancelled, "+where)
}

// wasReplaced reports whether another primary now serves for a node of a batch.
func (r *rangeMigration) wasReplaced(ctx context.Context, b Batch) bool {
	return slices.ContainsFunc([]node{r.nodes[b.From], r.nodes[b.To]}, func(n node) bool {
		view, err := r.all.presentPrimary(ctx, n.ID)
		return err == nil && view.Myself != n.ID
	})
}

func (r *rangeMigration) moveError(b Batch, cause error, outcome string) error {
	return fmt.Errorf("migrate slots %s from %s to %s: %w; %s",
		slot.Text(b.Ranges), r.nodes[b.From].Addr(), r.nodes[b.To].Addr(), cause, outcome)
}

// movedSlots returns the moves of a batch whose slots have moved, with the
// number of keys at the destination.
func (r *rangeMigration) movedSlots(ctx context.Context, b Batch, timing targets.Moved) []targets.Moved {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), CallTimeout)
	defer cancel()
	counts, err := r.by.CountKeys(ctx, b.To, b.slots())
	moved := make([]targets.Moved, len(b.Moves))
	for i, move := range b.Moves {
		moved[i] = timing
		moved[i].Move = move
		moved[i].Bytes = r.sizes[move.Slot].Bytes
		moved[i].Phases = r.seen.Phases
		if err == nil {
			moved[i].Keys = counts[i]
		}
		if r.how.End != nil {
			r.how.End(moved[i])
		}
	}
	return moved
}

// findOwner asks both nodes whether the slots of a batch have moved. It also
// returns a description of where the slots are, for use in an error message. A
// source may report a failure although it has given up the slots. The
// destination then has them, or will soon take them.
func (r *rangeMigration) findOwner(ctx context.Context, b Batch, task string) (moved bool, where string) {
	err := settle(context.WithoutCancel(ctx), cmp.Or(r.ownerTimeout, settleLimit), func(ctx context.Context) (err error) {
		moved, err = r.hasMoved(ctx, b)
		return err
	})
	switch {
	case err != nil:
		return false, fmt.Sprintf("and the owner of the slots is not certain: %v%s", err, r.all.Remedy(".\n"+r.by.ManualCommands(b, task)))
	case moved:
		return true, "but the slots have moved; what was written to their old node meanwhile may be lost"
	}
	return false, "the slots stay where they were"
}

// hasMoved reports whether the destination owns all slots of a batch. It asks the
// primaries that now serve for the two nodes. It returns an error if they
// disagree or one does not answer.
func (r *rangeMigration) hasMoved(ctx context.Context, b Batch) (bool, error) {
	theirs, err := r.all.presentPrimary(ctx, r.nodes[b.To].ID)
	if err != nil {
		return false, err
	}
	// Ask the destination first. If it has not begun to take the slots by
	// now, it will not do so later.
	to := r.all.node(r.all.enlist(theirs))
	tasks, err := to.atomicMigrations(ctx)
	if err != nil {
		return false, err
	}
	if theirs, err = to.view(ctx); err != nil {
		return false, err
	}
	own, err := r.all.presentPrimary(ctx, r.nodes[b.From].ID)
	if err != nil {
		return false, err
	}
	name := r.all.Name
	owner := theirs.Owner(b.Moves[0].Slot)
	for _, move := range b.Moves {
		s := move.Slot
		if slices.ContainsFunc(tasks, func(t Transit) bool { return t.Holds(s) && t.To == to.ID }) {
			return false, fmt.Errorf("%s still imports slot %d", to.Addr(), s)
		}
		if a, b := own.Owner(s), theirs.Owner(s); a != b || b != owner || owner != own.Myself && owner != to.ID {
			return false, fmt.Errorf("slot %d belongs to %s according to %s, but to %s according to %s",
				s, name(a), name(own.Myself), name(b), to.Addr())
		}
	}
	return owner == to.ID && owner != r.nodes[b.From].ID, nil
}
