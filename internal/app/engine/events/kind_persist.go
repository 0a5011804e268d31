package events

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/app/engine/events/plan"
	"slotbench/internal/base/await"
	"slotbench/internal/load/timeline"
	"slotbench/internal/redis/serverinfo"
)

func init() {
	define(timeline.Save, &persistence{
		command: "BGSAVE",
		running: []string{"rdb_bgsave_in_progress"}, preferred: "saving", status: "rdb_last_bgsave_status",
	})
	define(timeline.Rewrite, &persistence{
		command: "BGREWRITEAOF",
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
	running   []string // while one of these fields is above 0, the server is still writing
	preferred string   // if the server has this field, it replaces those in running; "": none
	status    string   // this field is "ok" if the last write succeeded
}

// busy reports whether a server is still writing. Dragonfly has a field of its
// own for that, because its rdb_bgsave_in_progress stays 1 after the first
// snapshot.
func (k *persistence) busy(info serverinfo.Info) bool {
	if value := info[k.preferred]; value != "" {
		return value != "0"
	}
	return slices.ContainsFunc(k.running, func(field string) bool { return info[field] != "0" })
}

// act makes a node write its data to disk, and waits until the node has
// finished.
func (k *persistence) act(ctx context.Context, r *Runner, s *step) error {
	ctx, cancel := context.WithTimeoutCause(ctx, persistLimit, fmt.Errorf("the server was still writing after %s", persistLimit))
	defer cancel()
	if _, err := r.target.Cluster.Command(ctx, s.NodeIndex, k.command); err != nil {
		return err
	}
	s.Detail = k.command
	for {
		text, err := r.target.Cluster.Command(ctx, s.NodeIndex, "INFO", "persistence")
		if err != nil {
			return fmt.Errorf("check whether %s is finished: %w", plan.Written(s.Kind), err)
		}
		if info := serverinfo.Parse(text); !k.busy(info) {
			if status := info[k.status]; status != "ok" {
				return fmt.Errorf("%s failed (%s:%s): the server's log says why", plan.Written(s.Kind), k.status, status)
			}
			return nil
		}
		if err := await.Pause(ctx, persistPoll); err != nil {
			return fmt.Errorf("%s was not finished: %w", plan.Written(s.Kind), err)
		}
	}
}
