package admin

import (
	"context"
	"time"

	"slotbench/targets"
)

// electing is a cluster whose replicas may have to wait between two elections. targets/redis
// describes the methods.
type electing interface {
	TellOfWaits(tell func(text string))
	PromotionLimit(ctx context.Context) time.Duration
	Elections() map[string]time.Time
	RecallElections(stood map[string]time.Time)
}

// TellOfWaits makes a cluster call tell before a failover or its rollback waits for an election,
// or a migration for pings.
func TellOfWaits(cluster targets.Cluster, tell func(text string)) {
	if e, waits := cluster.(electing); waits {
		e.TellOfWaits(tell)
	}
}

// PromotionsLimit returns the time that RollBack may need to restore the primaries. A caller
// must add it to its own time limit.
func PromotionsLimit(ctx context.Context, cluster targets.Cluster, c *RunChanges) time.Duration {
	e, waits := cluster.(electing)
	if !waits || len(c.Promoted) == 0 {
		return 0
	}
	return time.Duration(len(c.Promoted)) * e.PromotionLimit(ctx)
}

// NoteElections records when the servers of a cluster last stood for election, so that a rollback
// by another process orders no failover too early.
func (c *RunChanges) NoteElections(cluster targets.Cluster) {
	if e, waits := cluster.(electing); waits {
		c.Elections = e.Elections()
	}
}

// recallElections tells a cluster what NoteElections has recorded.
func (c *RunChanges) recallElections(cluster targets.Cluster) {
	if e, waits := cluster.(electing); waits {
		e.RecallElections(c.Elections)
	}
}
