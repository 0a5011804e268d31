package ranges

import (
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/server/internal/command"
)

// maxLog is the largest number of migrations in the list. Beyond that, the
// oldest finished migrations are removed.
const maxLog = 1000

// listed is a migration in the list. In the end only its result stays, since the
// buffers of a job count for maxmemory.
type listed struct {
	job    job // nil once there is a result
	result *command.SlotMigration
}

func (l listed) over() bool { return l.job == nil || l.job.state().Over() }

func (l listed) describe() command.SlotMigration {
	if l.job == nil {
		return *l.result
	}
	return l.job.describe()
}

// add adds a new migration to the list.
func (m *Moves) add(j job) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.log = slices.Insert(m.log, 0, listed{job: j})
	m.active.Add(1)
	m.begun++
	m.TopologyChanged() // wakes m.watch
	for i := len(m.log) - 1; i >= 0 && len(m.log) > maxLog; i-- {
		if m.log[i].over() {
			m.log = slices.Delete(m.log, i, i+1)
		}
	}
}

// launch runs a migration of the list, and then replaces it by its result.
func (m *Moves) launch(j job) {
	m.running.Go(func() {
		j.run()
		result := j.describe()
		m.mu.Lock()
		defer m.mu.Unlock()
		if i := slices.Index(m.log, listed{job: j}); i >= 0 && m.log[i].over() { // a shutdown leaves a grant undecided
			m.log[i] = listed{result: &result}
		}
	})
}

// unfinished returns the migrations that have not ended.
func (m *Moves) unfinished() (jobs []job) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.active.Load() == 0 {
		return nil
	}
	for _, l := range m.log {
		if !l.over() {
			jobs = append(jobs, l.job)
		}
	}
	return jobs
}

// All returns the running migrations and the last ones that have ended.
func (m *Moves) All() []command.SlotMigration {
	m.mu.Lock()
	all := slices.Clone(m.log)
	m.mu.Unlock()
	return lists.Map(all, listed.describe)
}
