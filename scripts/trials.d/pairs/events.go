package pairs

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

// The longest durations of events.
const (
	maxReplicaStall = 2 * time.Second
	maxPause        = 30 * time.Millisecond
	maxFullDisk     = 500 * time.Millisecond
	maxUptime       = time.Second
)

// diskBytes is the size to which files can grow on a full disk. The cluster's
// configuration fits, but the append-only file is larger.
const diskBytes = 32 << 10

func (c *client) anyPrimary() *server { return c.primaries[c.random.IntN(len(c.primaries))] }

// sleep waits for a random time up to a limit, but not for longer than a round.
func (c *client) sleep(ctx context.Context, limit time.Duration) error {
	return await.Pause(ctx, trial.RandomDuration(c.random, min(limit, c.options.round)))
}

// freeze stops a server's process for a random time up to a limit.
func (c *client) freeze(ctx context.Context, s *server, limit time.Duration) error {
	s.disturbed.Lock()
	defer s.disturbed.Unlock()
	if err := s.Signal(ctx, syscall.SIGSTOP); err != nil {
		return err
	}
	return errors.Join(c.sleep(ctx, limit), s.Signal(context.WithoutCancel(ctx), syscall.SIGCONT))
}

// disturbReplica stalls the replica, or cuts its link if that is up.
func disturbReplica(ctx context.Context, c *client) error {
	if c.random.IntN(2) == 0 {
		return c.freeze(ctx, c.replica, maxReplicaStall)
	}
	if c.replica.Shows("master_link_status:up") != nil {
		return errRefused // a cut during the first synchronisation would need another full one
	}
	_, err := c.send(ctx, c.primaries[0].Addr, []string{"CLIENT", "KILL", "TYPE", "replica"})
	return err
}

func snapshot(ctx context.Context, c *client) error {
	command := []string{"BGSAVE", "BGREWRITEAOF"}[c.random.IntN(2)]
	replies, err := c.send(ctx, c.anyPrimary().Addr, []string{command})
	if err == nil && firstError(replies) != "" {
		return errRefused // the previous one is still running
	}
	return err
}

// pauseWrites checks that a server's number of changes does not rise during a
// pause. A snapshot lowers the number, and an arriving slot may raise it.
func pauseWrites(ctx context.Context, c *client) error {
	addr := c.anyPrimary().Addr
	info := []string{"INFO", "persistence"}
	before, err := c.send(ctx, addr, []string{"CLIENT", "PAUSE", strconv.Itoa(longMillis), "WRITE"}, info)
	if err != nil {
		return err
	}
	if err := c.sleep(ctx, maxPause); err != nil {
		return err
	}
	after, err := c.send(ctx, addr, info, []string{"CLIENT", "UNPAUSE"})
	if err != nil {
		return err
	}
	if message := firstError(append(before, after...)); message != "" {
		return fmt.Errorf("CLIENT PAUSE or UNPAUSE: %s", message)
	}
	loading := strings.Contains(before[1].Text, "\nloading:1")
	if late := changesIn(after[0].Text) - changesIn(before[1].Text); late > 0 && !loading && !c.has(slotMoves) {
		return fmt.Errorf("%d writes took effect after CLIENT PAUSE WRITE had answered", late)
	}
	return nil
}

func changesIn(info string) int {
	_, rest, _ := strings.Cut(info, "rdb_changes_since_last_save:")
	digits, _, _ := strings.Cut(rest, "\r")
	n, _ := strconv.Atoi(digits) // every server has this field
	return n
}

// fillDisk keeps a server's files from growing for a while. With appendfsync
// always, the server then exits.
func fillDisk(ctx context.Context, c *client) error {
	s := c.anyPrimary()
	s.disturbed.Lock()
	defer s.disturbed.Unlock()
	lift, err := limitFiles(s.PID(), diskBytes)
	if err != nil {
		return err
	}
	if err := c.sleep(ctx, maxFullDisk); err != nil {
		return err
	}
	if c.has(kills) {
		return c.restart(ctx, s, syscall.SIGKILL)
	}
	if err := lift(); err != nil {
		return err
	}
	return c.await(ctx, func() error { return s.Shows("aof_last_write_status:ok") })
}

func kill(ctx context.Context, c *client) error {
	if err := c.sleep(ctx, maxUptime); err != nil {
		return err
	}
	s := c.anyPrimary()
	s.disturbed.Lock()
	defer s.disturbed.Unlock()
	if s.HasEnded() {
		return errors.New("a server has ended by itself")
	}
	return c.restart(ctx, s, syscall.SIGKILL)
}
