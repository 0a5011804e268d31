package dragonfly

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// Steps gives a balancer the mover that runs use. Unlike a run, a balancer continues
// after it was killed, and reads the nodes' memory between two migrations.
type Steps struct{ cluster *cluster }

// NewSteps returns Steps for attached nodes, which the caller closes. adminOffset is as in Over.
func NewSteps(ctx context.Context, n *nodes.Nodes, adminOffset int) (*Steps, error) {
	c, err := attach(ctx, n, adminOffset)
	if err != nil {
		return nil, err
	}
	return &Steps{c}, nil
}

const (
	stepPoll = 20 * time.Millisecond
	// deletionStall ends the wait for a node that deletes no more keys. It is as long
	// as a node may take to answer.
	deletionStall = nodes.CallTimeout
)

// CheckClosed returns an error unless all primaries have the same configuration, and no migration.
func (s *Steps) CheckClosed(ctx context.Context) error {
	_, err := s.cluster.closedConfiguration(ctx)
	return err
}

// Migrate moves slots. If a server has missed their new owner, the error wraps ErrMissed.
func (s *Steps) Migrate(ctx context.Context, moves []targets.Move, how targets.Migration) ([]targets.Moved, error) {
	m := &stepMover{mover{cluster: s.cluster}}
	moved, err := s.cluster.Nodes.MigrateRanges(ctx, moves, how, m)
	if m.missed != nil {
		err = errors.Join(err, fmt.Errorf("%w: %w", ErrMissed, m.missed))
	}
	return moved, err
}

// ErrMissed means that slots have moved, but some server still has the old configuration.
var ErrMissed = errors.New("a server has missed the configuration with the new owners")

// Resume follows the migration of an interrupted step to its end, and sends the resulting
// configuration to all servers. It pushes nothing if any other migration is open.
func (s *Steps) Resume(ctx context.Context, step nodes.Transit) error {
	c := s.cluster
	config, err := c.Configuration(ctx)
	if err != nil {
		if served, ok := c.Explained(ctx, step); ok && c.checkClosed(ctx, served) == nil { // a node has missed the step's end
			return c.Push(ctx, served)
		}
		return err
	}
	open, err := c.openMigrations(ctx, config.Topology)
	if err != nil {
		return err
	}
	if len(open) == 1 && open[0].isPartOf(step, config.Topology) {
		if err := s.follow(ctx, config, open[0]); err != nil {
			return err
		}
	}
	if config, err = c.closedConfiguration(ctx); err != nil {
		return err
	}
	return c.Push(ctx, config)
}

// isPartOf reports whether a migration is known to move only slots of a step, between its nodes.
func (o openMigration) isPartOf(step nodes.Transit, t *slot.Topology) bool {
	for s := range slot.In(o.Ranges) {
		if !step.Holds(s) {
			return false
		}
	}
	return len(o.Ranges) > 0 && o.from >= 0 && o.to >= 0 && t.Nodes[o.from].ID == step.From && t.Nodes[o.to].ID == step.To
}

// follow takes over a migration that another process has begun. If that fails, its slots
// stay at their source, which is an error only if writes were lost.
func (s *Steps) follow(ctx context.Context, config nodes.DflyConfig, open openMigration) error {
	m := &stepMover{mover{cluster: s.cluster, before: withOwner(config, open.Ranges, open.from)}}
	b := nodes.Batch{From: open.from, To: open.to, Ranges: open.Ranges}
	for moving := range slot.In(open.Ranges) {
		b.Moves = append(b.Moves, targets.Move{Slot: moving, From: b.From, To: b.To})
	}
	for {
		progress, err := m.Progress(ctx, b, config.Topology.Nodes[b.To].ID)
		if progress.State == undone {
			return fmt.Errorf("slots %s are back on %s: %s", slot.Text(b.Ranges), addrOf(config.Topology, b.From), progress.Message)
		}
		if err != nil || progress.Ended {
			return err
		}
		if err := await.Pause(ctx, stepPoll); err != nil {
			return err
		}
	}
}

// stepMover is a mover for which a migration ends only when the spare copies of its keys
// are gone. A node deletes them in the background, by a walk over all its keys.
type stepMover struct{ mover }

// Progress implements nodes.RangeMover.
func (m *stepMover) Progress(ctx context.Context, b nodes.Batch, task string) (nodes.Progress, error) {
	progress, err := m.mover.Progress(ctx, b, task)
	switch {
	case err != nil || !progress.Ended:
	case progress.Moved:
		m.awaitDeletion(ctx, b.From, b.Ranges)
	default:
		m.awaitDeletion(ctx, b.To, b.Ranges)
	}
	return progress, err
}

// awaitDeletion waits while a node deletes the keys of some slots. If keys stay,
// MigrateRanges reports them.
func (c *cluster) awaitDeletion(ctx context.Context, node int, ranges []slot.Range) {
	slots := slices.Collect(slot.In(ranges))
	fewest := int64(math.MaxInt64)
	for fell := time.Now(); time.Since(fell) < deletionStall; {
		counts, err := c.CountKeys(ctx, node, slots)
		keys := lists.Sum(counts)
		if err != nil || keys == 0 || await.Pause(ctx, stepPoll) != nil {
			return
		}
		if keys < fewest {
			fewest = keys
			fell = time.Now()
		}
	}
}
