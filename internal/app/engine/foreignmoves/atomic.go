package foreignmoves

import (
	"slices"
	"time"

	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// viewLag is the time for which a view may still show the old owner after a handover.
const viewLag = 500 * time.Millisecond

// atomicLog holds what the nodes have listed of the atomic migrations of others.
type atomicLog struct {
	// ask returns what the primaries list now, which may be a part if there is an error.
	ask     func() ([]nodes.LoggedMigration, error)
	askedAt time.Time
	err     error // of the last call of ask

	ended   map[string]nodes.LoggedMigration // by task; Redis itself keeps only the last 32
	running []nodes.LoggedMigration
}

// update asks the nodes, and leaves out the migrations of the run's own slots.
func (l *atomicLog) update(now time.Time, own ownSlots) {
	var listed []nodes.LoggedMigration
	listed, l.err = l.ask()
	l.askedAt = now
	l.running = nil
	for _, task := range listed {
		switch {
		case !hasSlot(task, func(s slot.Slot) bool { return !own.has(s) }):
		case task.Running():
			l.running = append(l.running, task)
		default:
			l.ended[task.Task] = task
		}
	}
}

// forbidden reports whether the nodes have atomic migrations, but the user may not list them.
func (l *atomicLog) forbidden() bool { return redisclient.HasCode(l.err, "NOPERM") }

// behind returns the migrations whose handovers the views have shown as moves of m. The times
// tell them from earlier migrations of the same slots.
func (l *atomicLog) behind(m *Migration) (tasks []nodes.LoggedMigration) {
	for _, task := range l.ended {
		inTime := task.Ended.Latest.After(m.quietUntil.Add(-viewLag)) && task.Ended.Earliest.Before(m.lastMove.Add(viewLag))
		if task.Moved && inTime && hasSlot(task, m.hasMoved) {
			tasks = append(tasks, task)
		}
	}
	return tasks
}

// goingAt returns the migrations that had begun at the time of a view, and whose slots have not moved in m.
func (l *atomicLog) goingAt(view time.Time, m *Migration) []nodes.LoggedMigration {
	tasks := slices.Clone(l.running)
	for _, task := range l.ended {
		if task.Moved && task.Ended.Latest.After(view.Add(-viewLag)) && !hasSlot(task, m.hasMoved) {
			tasks = append(tasks, task)
		}
	}
	return slices.DeleteFunc(tasks, func(task nodes.LoggedMigration) bool { return task.Began.Earliest.After(view) })
}

// abortedSince counts the migrations that have failed or were cancelled after a time.
func (l *atomicLog) abortedSince(at time.Time) (n int) {
	for _, task := range l.ended {
		if !task.Moved && task.Ended.Earliest.After(at) {
			n++
		}
	}
	return n
}

func hasSlot(task nodes.LoggedMigration, is func(slot.Slot) bool) bool {
	for s := range slot.In(task.Slots) {
		if is(s) {
			return true
		}
	}
	return false
}
