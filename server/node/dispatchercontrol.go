package node

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"slotbench/server/internal/command"
)

// recorder is a part of the node that needs changes to be recorded in the
// journal. Several recorders can be combined with |.
type recorder uint8

const (
	forReplicas recorder = 1 << iota
	forAppendOnly
	forMigrations
)

// with returns r with a part added or removed.
func (r recorder) with(part recorder, on bool) recorder {
	if on {
		return r | part
	}
	return r &^ part
}

// dispatcherControl controls the node's dispatcher. Several parts of the node
// change the same settings of the dispatcher, so it combines their requests.
// For example, changes are recorded while at least one part needs this.
type dispatcherControl struct {
	dispatcher  *command.Dispatcher // nil until the server runs
	exclusively func(do func())     // calls do while no command is running, unless the node ends first

	mu        sync.Mutex
	standing  command.Standing
	recorders recorder
	misconf   [refusals]string
}

// moment calls do while no command is running. It returns an error if ctx ends
// first.
func (c *dispatcherControl) moment(ctx context.Context, do func()) error {
	return c.dispatcher.Moment(ctx, do)
}

// restrict changes the restrictions for all clients, such as the errors LOADING
// and READONLY.
func (c *dispatcherControl) restrict(change func(*command.Standing)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.standing)
	c.dispatcher.SetStanding(c.standing)
}

// beginLoading makes clients wait while the keys are being replaced. If this
// takes longer than loadPatience, clients get the error LOADING. Call the
// returned function when loading is done.
func (c *dispatcherControl) beginLoading() (loaded func()) {
	var mu sync.Mutex
	over, refusing := false, false // refusing: clients get LOADING and no longer wait
	c.dispatcher.HoldClients(true)
	long := time.AfterFunc(loadPatience, func() {
		mu.Lock()
		defer mu.Unlock()
		if over {
			return
		}
		refusing = true
		c.restrict(func(s *command.Standing) { s.Loading = true })
		c.dispatcher.HoldClients(false)
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		over = true
		long.Stop()
		if refusing { // do not use the result of Stop instead: the timer's function may still be waiting for mu
			c.restrict(func(s *command.Standing) { s.Loading = false })
		} else {
			c.dispatcher.HoldClients(false)
		}
	}
}

// refusal is a part of the node that can make the node refuse writes.
type refusal uint8

// If several parts refuse writes, clients get the reason from the part listed
// first here, as in Redis.
const (
	notSaved refusal = iota
	notAppended
	refusals
)

// refuseWrites makes the node refuse writes, because the given part cannot
// store the data. Clients get the reason. An empty reason lifts this part's
// refusal.
func (c *dispatcherControl) refuseWrites(part refusal, reason string) {
	c.restrict(func(s *command.Standing) {
		c.misconf[part] = reason
		s.Misconf = cmp.Or(c.misconf[:]...)
	})
}

// unwritable returns why the node cannot write its files, or "".
func (c *dispatcherControl) unwritable() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.misconf[notAppended] == "" && c.misconf[notSaved] != "" {
		return "the last snapshot has failed, and stop-writes-on-bgsave-error is yes"
	}
	return strings.TrimPrefix(c.misconf[notAppended], "MISCONF ")
}

// record sets whether a part of the node needs changes in the journal.
// Call it within the dispatcher's Moment, when no command is running.
func (c *dispatcherControl) record(part recorder, on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recorders = c.recorders.with(part, on)
	c.updateRecording()
}

// recordForMigrations sets whether migrations need changes to be recorded. It
// stops the commands only if no other part of the node needs that anyway.
func (c *dispatcherControl) recordForMigrations(on bool) {
	c.mu.Lock()
	recorded := c.recorders&^forMigrations != 0
	if recorded {
		c.recorders = c.recorders.with(forMigrations, on)
	}
	c.mu.Unlock()
	if !recorded {
		c.exclusively(func() { c.record(forMigrations, on) })
	}
}

// setRole makes the dispatcher treat the node as a replica or as a primary.
// Call it within the dispatcher's Moment, when no command is running.
func (c *dispatcherControl) setRole(replica bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.standing.Replica = replica
	c.dispatcher.SetStanding(c.standing)
	c.updateRecording()
}

// updateRecording starts or stops the recording of changes in the journal. A
// primary records them if any part of the node needs them. A replica does not,
// since it adds its primary's changes to the journal as they arrive. The caller
// must hold c.mu, and no command may be running.
func (c *dispatcherControl) updateRecording() {
	c.dispatcher.RecordChanges(c.recorders != 0 && !c.standing.Replica)
	c.dispatcher.ReadJournal(c.recorders&^forMigrations != 0)
}
