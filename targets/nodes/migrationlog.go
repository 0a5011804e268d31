package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// LoggedMigration is an atomic migration as its nodes list it, with times on our clock.
type LoggedMigration struct {
	Transit
	Began Moment
	Ended Moment // zero while it runs
	Moved bool   // it has ended with the handover of its slots
}

// Running reports whether the migration has not ended yet.
func (m LoggedMigration) Running() bool { return m.Ended.Latest.IsZero() }

// Moment is a time that is known to lie between two others.
type Moment struct{ Earliest, Latest time.Time }

// MigrationLogger is a cluster whose nodes may list their atomic migrations.
type MigrationLogger interface {
	MigrationLog(ctx context.Context, primaries []slot.Node) ([]LoggedMigration, error)
}

// MigrationLog returns the atomic migrations that some primaries list, running or ended, whoever
// started them. If some primaries do not tell, it returns those of the others with an error. A
// server without atomic migration lists none.
func (n *Nodes) MigrationLog(ctx context.Context, primaries []slot.Node) ([]LoggedMigration, error) {
	logs := make([][]LoggedMigration, len(primaries))
	errs := make([]error, len(primaries))
	_ = fanout.Each(ctx, primaries, fanout.NoTimeout, func(ctx context.Context, i int, primary slot.Node) error {
		logs[i], errs[i] = n.logOf(ctx, primary)
		return nil
	})
	var all []LoggedMigration
	index := map[string]int{}
	for i, log := range logs {
		for _, m := range log {
			if at, known := index[m.Task]; !known {
				index[m.Task] = len(all)
				all = append(all, m)
			} else if m.To == primaries[i].ID { // only the destination of Redis knows of a cancellation
				all[at] = m
			}
		}
	}
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return all, errs[i]
	}
	return all, nil
}

// logOf returns the atomic migrations that one primary lists. The primary may be new to n.
func (n *Nodes) logOf(ctx context.Context, primary slot.Node) ([]LoggedMigration, error) {
	via, i := n, indexByID(n.all(), primary.ID)
	if i < 0 {
		via, i = n.Beside(primary), 0
		defer via.Close()
	}
	asked := via.node(i)
	for kind, fields := range migrationFields {
		answer, err := n.askForList(ctx, asked, kind)
		if lacksCommand(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		tasks, err := asked.tasks("atomic migrations", answer)
		if err != nil || len(tasks) == 0 {
			return nil, err
		}
		ahead, took, err := via.ClockAhead(ctx, i)
		if err != nil {
			return nil, err
		}
		return fields.log(tasks, primary.ID, nodeClock{now: time.Now(), ahead: ahead, margin: took / 2})
	}
	return nil, nil
}

// listAt names one of listMigrations at the node with an address.
type listAt struct {
	addr string
	kind int
}

// askForList sends one of listMigrations, unless the node has refused it before. Each refusal
// would count as an error in the node's statistics.
func (n *Nodes) askForList(ctx context.Context, asked node, kind int) (any, error) {
	if refusal, refused := n.refusedLists.Load(listAt{asked.Addr(), kind}); refused {
		return nil, refusal.(error)
	}
	answers, err := asked.pipeline(ctx, CallTimeout, listMigrations[kind:kind+1])
	if err != nil {
		return nil, err
	}
	return n.noteList(asked, kind, answers[0])
}

// noteList returns the result of one of listMigrations, and remembers a lasting refusal.
func (n *Nodes) noteList(asked node, kind int, reply *redisclient.Reply) (any, error) {
	answer, err := reply.Result()
	if err == nil {
		return answer, nil
	}
	err = fmt.Errorf("node %s: %s: %w", asked.Addr(), commandName(listMigrations[kind]), err)
	if lacksCommand(err) || redisclient.HasCode(err, "NOPERM") {
		n.refusedLists.Store(listAt{asked.Addr(), kind}, err)
	}
	return nil, err
}

func lacksCommand(err error) bool {
	text, isReply := redisclient.ErrorReply(err)
	return isReply && product.MeansNoCommand(text)
}

// nodeClock translates a node's timestamps.
type nodeClock struct {
	now           time.Time     // ours; it gives the results a monotonic reading
	ahead, margin time.Duration // the node's clock minus ours, and how far that may be off
}

// moment returns when a node wrote a timestamp, which counts whole units since 1970.
func (c nodeClock) moment(timestamp string, unit time.Duration) (Moment, error) {
	count, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil || count <= 0 {
		return Moment{}, fmt.Errorf("%q is no timestamp", timestamp)
	}
	at := c.now.Add(time.Unix(0, count*int64(unit)).Sub(c.now) - c.ahead)
	return Moment{at.Add(-c.margin), at.Add(unit + c.margin)}, nil
}

// log parses the tasks of the node with an id. A migration begins with its first attempt.
func (f taskFields) log(tasks []map[string]string, id string, clock nodeClock) (log []LoggedMigration, err error) {
	for _, task := range tasks {
		m := LoggedMigration{Moved: task["state"] == f.moved}
		var badSlots, badStart, badEnd error
		m.Transit, badSlots = f.transit(task)
		m.Began, badStart = clock.moment(task["create_time"], f.timeUnit)
		if slices.Contains(f.ended, task["state"]) {
			m.Ended, badEnd = clock.moment(task[f.endTime], f.timeUnit)
		} else if task["state"] == "failed" && m.To != id {
			continue // the source does not know whether the destination will try again
		}
		if err := errors.Join(badSlots, badStart, badEnd); err != nil {
			return nil, fmt.Errorf("atomic migration %s: %w", m.Task, err)
		}
		log = append(log, m)
	}
	return log, nil
}
