package nodes

import (
	"context"
	"fmt"
	"time"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// valkeyMover controls Valkey's atomic migration. The source receives CLUSTER
// MIGRATESLOTS. It sends a snapshot and then the subsequent writes, pauses new
// writes, and gives the slots to the destination. Tested with Valkey 9.1.
type valkeyMover struct{ Nodes *Nodes }

var _ RangeMover = valkeyMover{}

// Begin starts a migration at the source. It returns an error if another
// migration runs there, because the source can only cancel all migrations
// together.
func (m valkeyMover) Begin(ctx context.Context, b Batch) (string, error) {
	from, to := m.Nodes.pair(b)
	before, err := from.exportTasks(ctx)
	if err != nil {
		return "", err
	}
	known := map[string]bool{}
	for _, job := range before {
		known[job["name"]] = true
		if progress := exportProgress(job); !progress.Ended {
			return "", fmt.Errorf("node %s: another migration is running there: slots %s, %s", from.Addr(), job["slot_ranges"], progress.State)
		}
	}
	order := append(b.bounds("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"), "NODE", to.ID)
	if _, err := from.do(ctx, order...); err != nil {
		return "", err
	}
	after, err := from.exportTasks(ctx)
	if err != nil {
		return "", err
	}
	for _, job := range after {
		if !known[job["name"]] && job["target_node"] == to.ID {
			return job["name"], nil
		}
	}
	return "", fmt.Errorf("node %s: CLUSTER GETSLOTMIGRATIONS does not show the migration that it began", from.Addr())
}

// CountKeys counts the keys of slots in all databases. The servers move them all,
// so database 0 is enough where the user may not look into the others.
func (m valkeyMover) CountKeys(ctx context.Context, node int, slots []slot.Slot) ([]int64, error) {
	counts, err := m.Nodes.countEverywhere(ctx, node, slots)
	if IsErrorReply(err) {
		return m.Nodes.CountKeys(ctx, node, slots)
	}
	return counts, err
}

// Progress returns the progress that the source reports. When a migration has succeeded, Valkey deletes
// its keys before it answers again, about 2 µs for each. So it had succeeded when it was asked.
func (m valkeyMover) Progress(ctx context.Context, b Batch, task string) (Progress, error) {
	from, _ := m.Nodes.pair(b)
	asked := time.Now()
	jobs, err := from.exportTasks(ctx)
	if err != nil {
		return Progress{}, err
	}
	for _, job := range jobs {
		if job["name"] != task {
			continue
		}
		progress := exportProgress(job)
		if _, reported := reportedPhases(job, 0); reported && progress.Moved {
			if ahead, _, err := m.Nodes.ClockAhead(ctx, b.From); err == nil {
				phases, _ := reportedPhases(job, ahead)
				progress.Phases = &phases
			}
		}
		if progress.Moved {
			progress.Late = time.Since(asked)
		}
		return progress, nil
	}
	return m.Nodes.progressByOwners(ctx, b)
}

// progressByOwners returns the progress of a migration that the source no
// longer lists, for example after a restart. It derives the outcome from the
// owners of the slots.
func (n *Nodes) progressByOwners(ctx context.Context, b Batch) (Progress, error) {
	_, to := n.pair(b)
	view, err := to.view(ctx)
	if err != nil {
		return Progress{}, err
	}
	progress := Progress{State: "forgotten", Message: "the server no longer knows it, as after a restart", Ended: true, Moved: true}
	for _, move := range b.Moves {
		progress.Moved = progress.Moved && view.Owner(move.Slot) == to.ID
	}
	return progress, nil
}

// exportProgress returns the progress that an entry of GETSLOTMIGRATIONS
// describes.
func exportProgress(job map[string]string) Progress {
	progress := Progress{State: job["state"], Message: job["message"]}
	switch progress.State {
	case "success":
		progress.Ended, progress.Moved = true, true
		progress.logged = taskTimeOf(job["create_time"], job["last_update_time"], time.Second)
	case "failed", "cancelled":
		progress.Ended = true
	}
	return progress
}

// Cancel cancels all migrations from the source.
func (m valkeyMover) Cancel(ctx context.Context, b Batch, _ string) error {
	from, _ := m.Nodes.pair(b)
	_, err := from.do(ctx, "CLUSTER", "CANCELSLOTMIGRATIONS")
	return err
}

// ManualCommands returns commands that show and cancel the source's migrations.
func (m valkeyMover) ManualCommands(b Batch, _ string) string {
	from, _ := m.Nodes.pair(b)
	return fmt.Sprintf("To show the migration, and to cancel it:\n  valkey-cli -h %s -p %d CLUSTER GETSLOTMIGRATIONS\n"+
		"  valkey-cli -h %s -p %d CLUSTER CANCELSLOTMIGRATIONS", from.Host, from.Port, from.Host, from.Port)
}

// exportTasks returns the migrations that a Valkey node lists.
func (n node) exportTasks(ctx context.Context) ([]map[string]string, error) {
	answer, err := n.do(ctx, "CLUSTER", "GETSLOTMIGRATIONS")
	if err != nil {
		return nil, err
	}
	return n.tasks("GETSLOTMIGRATIONS", answer)
}

// ClockAhead returns a node's clock minus ours. It also returns the duration of
// the request. The clock offset is accurate to within half of that duration.
func (n *Nodes) ClockAhead(ctx context.Context, i int) (ahead, took time.Duration, err error) {
	node := n.node(i)
	if node.err != nil {
		return 0, 0, node.err
	}
	began := time.Now()
	theirs, err := parseTime(node.client.Do(ctx, "TIME"))
	took = time.Since(began)
	if err != nil {
		return 0, took, fmt.Errorf("node %s: TIME: %w", node.Addr(), err)
	}
	return theirs.Sub(began.Add(took / 2)), took, nil
}

// parseTime parses a reply to TIME: seconds and microseconds.
func parseTime(reply *redisclient.Reply) (time.Time, error) {
	parts, err := reply.Slice()
	if err != nil {
		return time.Time{}, err
	}
	var seconds, micros int64
	if _, err := fmt.Sscanf(fmt.Sprintln(parts...), "%d %d", &seconds, &micros); err != nil {
		return time.Time{}, fmt.Errorf("the reply %v is not a time", parts)
	}
	return time.Unix(seconds, micros*int64(time.Microsecond)), nil
}

// tasks parses a reply that is a list of descriptions. Each description is a
// list of name-value pairs.
func (n node) tasks(command string, answer any) ([]map[string]string, error) {
	list, ok := answer.([]any)
	if !ok {
		return nil, fmt.Errorf("node %s: %s: the reply is not an array", n.Addr(), command)
	}
	tasks := make([]map[string]string, len(list))
	for i, entry := range list {
		fields, ok := entry.([]any)
		if !ok || len(fields)%2 != 0 {
			return nil, fmt.Errorf("node %s: %s: an entry is not a list of name-value pairs", n.Addr(), command)
		}
		tasks[i] = map[string]string{}
		for j := 0; j < len(fields); j += 2 {
			if fields[j+1] != nil {
				tasks[i][fmt.Sprint(fields[j])] = fmt.Sprint(fields[j+1])
			}
		}
	}
	return tasks, nil
}

// pair returns the source and destination of a batch.
func (n *Nodes) pair(b Batch) (from, to node) {
	all := n.all()
	return all[b.From], all[b.To]
}

// MeasureSlots implements targets.SlotMeasurer.
func (m valkeyMover) MeasureSlots(ctx context.Context, slots []slot.Slot) (map[slot.Slot]targets.SlotSize, error) {
	return m.Nodes.MeasureSlots(ctx, slots)
}
