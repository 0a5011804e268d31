package pairs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/scripts/trials.d/trial"
)

const (
	maxTargetStall = 2 * shortLife
	maxStallDelay  = 20 * time.Millisecond // so that the target has some of the keys
	keysPerMigrate = "50"
)

var movingSlot = strconv.Itoa(slotOf(tagMoving))

// ends waits until the cluster is whole, and returns the primary that owns the
// moving slot, and the other one.
func (r *round) ends(ctx context.Context) (source, target *server, err error) {
	source, target = r.primaries[0], r.primaries[1]
	err = r.await(ctx, func() error {
		if err := errors.Join(r.whole(), source.hasNoMove(), target.hasNoMove()); err != nil {
			return err
		}
		owners, err := trial.Owners(source.Addr)
		if err == nil && owners[slotOf(tagMoving)] == target.Node.ID {
			source, target = target, source
		}
		return err
	})
	return source, target, err
}

// hasNoMove returns nil if all atomic moves of a server have ended.
func (s *server) hasNoMove() error {
	moves, err := trial.Ask(s.Addr, "CLUSTER", "GETSLOTMIGRATIONS")
	for _, move := range moves.Elems {
		if state, _ := move.Field("state"); state.Text != "success" && state.Text != "failed" && state.Text != "cancelled" {
			return fmt.Errorf("a move has the state %s", state.Text)
		}
	}
	return err
}

func beginMove(source, target *server) error {
	return source.Tell("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", movingSlot, movingSlot, "NODE", target.Node.ID)
}

// moveSlot moves the slot as a whole. The move may fail, but it must end.
func moveSlot(ctx context.Context, c *client) error {
	c.moving.Lock()
	defer c.moving.Unlock()
	source, target, err := c.ends(ctx)
	if err != nil {
		return err
	}
	if err := beginMove(source, target); err != nil {
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	if c.random.IntN(2) == 0 {
		if err := errors.Join(c.sleep(ctx, maxStallDelay), c.freeze(ctx, target, maxTargetStall)); err != nil {
			return err
		}
	}
	owner, _, err := c.ends(ctx)
	if err == nil && owner == source {
		return errRefused
	}
	return err
}

// moveKeys moves the slot key by key. After an error it begins again, until the
// slot has moved.
func moveKeys(ctx context.Context, c *client) error {
	c.moving.Lock()
	defer c.moving.Unlock()
	source, target, err := c.ends(ctx)
	if err != nil {
		return err
	}
	assign := []string{"CLUSTER", "SETSLOT", movingSlot, "NODE", target.Node.ID}
	for _, step := range []func() error{
		func() error { return migrateAll(source, target, c.stall) },
		func() error { return target.Tell(assign...) },
		func() error { return source.Tell(assign...) },
	} {
		if err := c.await(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// migrateAll opens the slot, and sends all its keys to the target.
func migrateAll(source, target *server, timeout time.Duration) error {
	if err := target.Tell("CLUSTER", "SETSLOT", movingSlot, "IMPORTING", source.Node.ID); err != nil {
		return err
	}
	if err := source.Tell("CLUSTER", "SETSLOT", movingSlot, "MIGRATING", target.Node.ID); err != nil {
		return err
	}
	migrate := []string{"MIGRATE", trial.Host, strconv.Itoa(target.Node.Port), "", "0", strconv.FormatInt(timeout.Milliseconds(), 10), "REPLACE", "KEYS"}
	for {
		keys, err := trial.Ask(source.Addr, "CLUSTER", "GETKEYSINSLOT", movingSlot, keysPerMigrate)
		if err != nil || len(keys.Elems) == 0 {
			return err
		}
		if err := source.Tell(append(migrate, trial.Texts(keys)...)...); err != nil {
			return err
		}
	}
}

// moveToFullDisk offers the slot to a server that cannot write its append-only
// file, and then kills that server. No client writes meanwhile, so all keys must
// survive.
func moveToFullDisk(ctx context.Context, c *client) error {
	source, target, err := c.ends(ctx)
	if err != nil {
		return err
	}
	own := tagSecond
	if target == c.primaries[0] {
		own = tagFirst
	}
	if _, err := limitFiles(target.PID(), diskBytes); err != nil {
		return err
	}
	err = c.await(ctx, func() error {
		_ = target.Tell("SET", own, strings.Repeat("x", diskBytes)) // it fails as soon as the server has noticed
		return target.Shows("aof_last_write_status:err")
	})
	if err != nil {
		return err
	}
	_ = beginMove(source, target) // it may be refused
	if _, _, err := c.ends(ctx); err != nil {
		return err
	}
	return c.restart(ctx, target, syscall.SIGKILL)
}
