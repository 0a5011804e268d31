package nodes

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// redisMover controls Redis's atomic migration. The destination receives
// CLUSTER MIGRATION IMPORT and fetches the slots from the source. Both nodes
// have a task with the same name, but in different states. Tested with Redis
// 8.8.
type redisMover struct{ Nodes *Nodes }

var (
	_ RangeMover    = redisMover{}
	_ PhaseReporter = redisMover{}
)

const (
	// maxRetries is the number of times that a destination may restart a
	// failed migration. Redis itself has no limit.
	maxRetries = 3
	// sourceLag is the longest wait until a source shows the new owner of
	// its slots. Usually that takes milliseconds.
	sourceLag = 2 * time.Second
)

// Begin starts an import.
func (m redisMover) Begin(ctx context.Context, b Batch) (string, error) {
	_, to := m.Nodes.pair(b)
	answer, err := to.do(ctx, b.bounds("CLUSTER", "MIGRATION", "IMPORT")...)
	if err != nil {
		return "", err
	}
	task, ok := answer.(string)
	if !ok || task == "" || strings.ContainsAny(task, " \r\n") {
		return "", fmt.Errorf("node %s: CLUSTER MIGRATION IMPORT: the reply is not a task id: %.80q", to.Addr(), fmt.Sprint(answer))
	}
	return task, nil
}

// importTask returns a node's description of a task. It returns nil if the node
// has no such task.
func (n node) importTask(ctx context.Context, task string) (map[string]string, error) {
	answer, err := n.do(ctx, "CLUSTER", "MIGRATION", "STATUS", "ID", task)
	if err != nil {
		return nil, err
	}
	tasks, err := n.tasks("CLUSTER MIGRATION STATUS", answer)
	if err != nil || len(tasks) == 0 {
		return nil, err
	}
	return tasks[0], nil
}

// Progress returns the progress that the destination reports. While the slots
// move, it uses the source's state, which shows the current phase.
func (m redisMover) Progress(ctx context.Context, b Batch, task string) (Progress, error) {
	from, to := m.Nodes.pair(b)
	record, err := to.importTask(ctx, task)
	switch {
	case err != nil:
		return Progress{}, err
	case record == nil:
		return m.Nodes.progressByOwners(ctx, b)
	}
	progress, err := m.readRecord(ctx, b, record)
	if err != nil || progress.Ended || progress.State == "failed" {
		return progress, err
	}
	if theirs, err := from.importTask(ctx, task); err == nil && theirs != nil {
		progress.State = theirs["state"]
	}
	return progress, nil
}

// readRecord returns the progress from the destination's description of a task.
// The destination restarts a failed task by itself. readRecord cancels the task
// after maxRetries.
func (m redisMover) readRecord(ctx context.Context, b Batch, task map[string]string) (Progress, error) {
	progress := Progress{State: task["state"], Message: task["last_error"]}
	switch progress.State {
	case "completed":
		progress.Ended, progress.Moved = true, true
		progress.logged = taskTimeOf(task["create_time"], task["end_time"], time.Millisecond)
	case "canceled":
		progress.Ended = true
	case "failed":
		var retries int
		if _, err := fmt.Sscan(task["retries"], &retries); err != nil || retries < maxRetries {
			return progress, nil
		}
		if err := m.Cancel(ctx, b, task["id"]); err != nil {
			return progress, err
		}
		progress.Ended = true
		progress.Message += fmt.Sprintf(" (after %d retries, cancelled)", retries)
	}
	return progress, nil
}

// Cancel first cancels the task at the destination, which would otherwise start
// it again. Then it cancels the task at the source, which would otherwise
// refuse CLUSTER SETSLOT for these slots. If the destination had nothing to
// cancel, Cancel does not ask the source, because the slots may just have
// moved.
func (m redisMover) Cancel(ctx context.Context, b Batch, task string) error {
	from, to := m.Nodes.pair(b)
	cancelled, err := to.do(ctx, "CLUSTER", "MIGRATION", "CANCEL", "ID", task)
	if err != nil || cancelled == int64(0) {
		return err
	}
	_, err = from.do(ctx, "CLUSTER", "MIGRATION", "CANCEL", "ID", task)
	return err
}

// Phases returns the phases of a migration, with exact timing for the pause and
// the takeover. The timing comes from both nodes: how long the source delayed
// writes, and when the destination took over the slots. Phases waits until the
// source has finished its task, because before that the source refuses the next
// migration.
func (m redisMover) Phases(ctx context.Context, b Batch, task string, seen targets.Phases) targets.Phases {
	ctx, cancel := context.WithTimeout(ctx, sourceLag)
	defer cancel()
	from, to := m.Nodes.pair(b)
	source, err := from.importTask(ctx, task)
	for err == nil && source != nil && source["state"] != "completed" {
		if err = await.Pause(ctx, rangePoll); err == nil {
			source, err = from.importTask(ctx, task)
		}
	}
	if err != nil || source == nil {
		return seen
	}
	destination, err := to.importTask(ctx, task)
	if err != nil {
		return seen
	}
	sourceAhead, _, err := m.Nodes.ClockAhead(ctx, b.From)
	if err != nil {
		return seen
	}
	destinationAhead, _, err := m.Nodes.ClockAhead(ctx, b.To)
	if err != nil {
		return seen
	}
	return importPhases(seen, source, destination, sourceAhead, destinationAhead)
}

// importPhases returns the phases of a completed task from the descriptions of
// both nodes. sourceAhead and destinationAhead are the nodes' clocks minus
// ours. The descriptions lack the start of the tail. That timestamp comes from
// the observed phases, unless the tail was too short to be observed.
func importPhases(seen targets.Phases, source, destination map[string]string, sourceAhead, destinationAhead time.Duration) targets.Phases {
	began, errBegan := strconv.ParseInt(source["start_time"], 10, 64)
	ended, errEnded := strconv.ParseInt(source["end_time"], 10, 64)
	paused, errPaused := strconv.ParseInt(source["write_pause_ms"], 10, 64)
	taken, errTaken := strconv.ParseInt(destination["end_time"], 10, 64)
	if errBegan != nil || errEnded != nil || errPaused != nil || errTaken != nil || began <= 0 || ended-paused < began {
		return seen
	}
	start := time.UnixMilli(began).Add(-sourceAhead)
	end := time.UnixMilli(ended).Add(-sourceAhead)
	pause := time.UnixMilli(ended - paused).Add(-sourceAhead)
	takeover := time.UnixMilli(taken).Add(-destinationAhead)
	if takeover.Before(pause) {
		takeover = pause
	} else if takeover.After(end) {
		takeover = end
	}
	tail := pause
	if at := seen.Tail.Began; at.After(start) && at.Before(pause) {
		tail = at
	}
	span := func(from, to time.Time) targets.Phase { return targets.Phase{Began: from, Took: to.Sub(from)} }
	phases := targets.Phases{Snapshot: span(start, tail), Pause: span(pause, takeover), Takeover: span(takeover, end), Resolution: rangePoll}
	if tail.Before(pause) {
		phases.Tail = span(tail, pause)
	}
	return phases
}

// ManualCommands returns commands that show the task at the destination, and
// that cancel it at both nodes in the right order.
func (m redisMover) ManualCommands(b Batch, task string) string {
	from, to := m.Nodes.pair(b)
	which := "ALL"
	if task != "" {
		which = "ID " + task
	}
	return fmt.Sprintf("To show the migration, and to cancel it:\n  redis-cli -h %s -p %d CLUSTER MIGRATION STATUS %s\n"+
		"  redis-cli -h %s -p %d CLUSTER MIGRATION CANCEL %s\n  redis-cli -h %s -p %d CLUSTER MIGRATION CANCEL %s",
		to.Host, to.Port, which, to.Host, to.Port, which, from.Host, from.Port, which)
}

// MeasureSlots implements targets.SlotMeasurer.
func (m redisMover) MeasureSlots(ctx context.Context, slots []slot.Slot) (map[slot.Slot]targets.SlotSize, error) {
	return m.Nodes.MeasureSlots(ctx, slots)
}

// CountKeys returns the number of keys that a node holds in each of the slots.
func (m redisMover) CountKeys(ctx context.Context, node int, slots []slot.Slot) ([]int64, error) {
	return m.Nodes.CountKeys(ctx, node, slots)
}
