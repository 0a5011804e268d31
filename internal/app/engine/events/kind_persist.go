package events

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
	"slotbench/targets/nodes"
)

func init() {
	define(timeline.Save, &persistence{
		command: "BGSAVE", what: "the snapshot",
		running: []string{"rdb_bgsave_in_progress"}, preferred: "saving", status: "rdb_last_bgsave_status",
	})
	define(timeline.Rewrite, &persistence{
		command: "BGREWRITEAOF", what: "the rewrite",
		running: []string{"aof_rewrite_in_progress", "aof_rewrite_scheduled"}, status: "aof_last_bgrewrite_status",
	})
}

const (
	persistPoll  = 50 * time.Millisecond // interval for polling whether the node has finished writing
	persistLimit = 10 * time.Minute      // how long a node may take to write its data
)

// persistence describes a command that makes a server write its data to disk.
// It also holds the names of the fields in INFO persistence that show the
// progress.
type persistence struct {
	command   string
	what      string
	running   []string // while one of these fields is above 0, the server is still writing
	preferred string   // if the server has this field, it replaces those in running; "": none
	status    string   // this field is "ok" if the last write succeeded
}

// busy reports whether a server is still writing. Dragonfly has a field of its
// own for that, because its rdb_bgsave_in_progress stays 1 after the first
// snapshot.
func (k *persistence) busy(info nodes.Info) bool {
	if value := info[k.preferred]; value != "" {
		return value != "0"
	}
	return slices.ContainsFunc(k.running, func(field string) bool { return info[field] != "0" })
}

// plan returns an error if a step wants to rewrite an append-only file, but the node
// has none. On an attached target, it also returns an error unless the event has
// keep=yes, since the step replaces files.
func (k *persistence) plan(p *planner, s *step) error {
	about := p.target.About
	if why := about.Can.Cannot[string(s.Kind)]; why != "" {
		return fmt.Errorf("%s cannot write %s: %s", about.Product, k.what, why)
	}
	if s.Kind.Has(timeline.RewritesLog) && about.Settings["appendonly"] == "no" {
		return errors.New("the system has no append-only file (appendonly no); " +
			"for local servers, enable it with --server-arg 'appendonly yes'")
	}
	if p.target.Attached() && !s.Keep {
		return fmt.Errorf("the system is an existing server, and %s replaces files on its disk, which cannot be undone: add keep=yes to allow it",
			k.what)
	}
	return p.onNode(s)
}

// act makes a node write its data to disk, and waits until the node has
// finished.
func (k *persistence) act(ctx context.Context, r *Runner, s *step) error {
	ctx, cancel := context.WithTimeoutCause(ctx, persistLimit, fmt.Errorf("the server was still writing after %s", persistLimit))
	defer cancel()
	if _, err := r.target.Cluster.Command(ctx, s.node, k.command); err != nil {
		return err
	}
	s.detail = k.command
	for {
		text, err := r.target.Cluster.Command(ctx, s.node, "INFO", "persistence")
		if err != nil {
			return fmt.Errorf("check whether %s is finished: %w", k.what, err)
		}
		if info := serverinfo.Parse(text); !k.busy(info) {
			if status := info[k.status]; status != "ok" {
				return fmt.Errorf("%s failed (%s:%s): the server's log says why", k.what, k.status, status)
			}
			return nil
		}
		if err := await.Pause(ctx, persistPoll); err != nil {
			return fmt.Errorf("%s was not finished: %w", k.what, err)
		}
	}
}

func (*persistence) describe(*step, float64) string { return "" } // act sets the detail unless it fails
