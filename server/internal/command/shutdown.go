package command

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"time"

	"slotbench/server/internal/command/handler"
)

// shutdown handles SHUTDOWN. It saves the data if the server has save points,
// and then stops the server. If the data cannot be saved, the server continues,
// unless the client has given FORCE.
func shutdown(c *Context) {
	var save, noSave, force, now, abort bool
	options := []handler.Option{
		{Word: "now", On: &now},
		{Word: "force", On: &force},
		{Word: "nosave", On: &noSave},
		{Word: "save", On: &save},
		{Word: "abort", On: &abort},
	}
	for _, arg := range c.Args[1:] {
		if !handler.SetOption(arg, options...) {
			c.Error(handler.ErrSyntax)
			return
		}
	}
	switch {
	case abort && len(c.Args) > 2, save && noSave:
		c.Error(handler.ErrSyntax)
		return
	case abort && c.abortShutdown():
		c.OK()
		return
	case abort:
		c.Error("ERR No shutdown in progress.")
		return
	case save && c.Persistence == nil:
		c.Error(errNoSnapshots)
		return
	}
	if err := c.Shutdown(save, noSave, force, now); err != nil {
		c.Errorf("ERR Errors trying to SHUTDOWN. Check logs. (%v)", err)
		return
	}
	c.Client.CloseAfterReply = true
}

// Shutdown stops the server. First, it waits until the replicas have all
// changes, unless `now` is true. Then it saves the data as Persistence.Finish
// does; see there for `always` and `never`.
//
// If the data cannot be saved, Shutdown returns the error, and the server
// continues. With `force`, the server stops anyway. The server also
// continues after SHUTDOWN ABORT.
func (d *Dispatcher) Shutdown(always, never, force, now bool) error {
	d.beginHold(byShutdown, hold{until: math.MaxInt64})
	if !now && !d.waitForReplicas() {
		d.endHold(byShutdown)
		return errAborted
	}
	if d.Persistence != nil {
		if err := d.Persistence.Finish(always, never); err != nil && !force {
			d.endHold(byShutdown)
			return err
		}
	}
	d.Node.Shutdown()
	return nil
}

var errAborted = errors.New("SHUTDOWN ABORT")

// replicaCheckInterval is how often waitForReplicas checks whether the replicas
// have caught up.
const replicaCheckInterval = 5 * time.Millisecond

// waitForReplicas waits until all replicas have all changes, or until
// shutdown-timeout expires. It returns false after SHUTDOWN ABORT.
func (d *Dispatcher) waitForReplicas() bool {
	timeout, _ := d.Node.Settings().Get("shutdown-timeout")
	seconds, _ := strconv.Atoi(timeout) // an error gives 0, which means not to wait
	if d.Replication == nil || seconds == 0 {
		return true
	}
	last := d.Replication.State().Offset
	if d.Replication.State().replicasHave(last) {
		return true
	}
	aborted := make(chan struct{})
	d.shutdownAborted.Store(&aborted)
	defer d.shutdownAborted.Store(nil)
	d.Replication.AskReplicas()
	deadline := time.After(time.Duration(seconds) * time.Second)
	tick := time.NewTicker(replicaCheckInterval)
	defer tick.Stop()
	for !d.Replication.State().replicasHave(last) {
		select {
		case <-aborted:
			return false
		case <-deadline:
			return true
		case <-d.Done:
			return true
		case <-tick.C:
		}
	}
	return true
}

// replicasHave reports whether all replicas have applied the changes up to
// offset.
func (s ReplicationState) replicasHave(offset int64) bool {
	return !slices.ContainsFunc(s.Replicas, func(r ReplicaState) bool { return r.Offset < offset })
}

// abortShutdown makes waitForReplicas return, so that the server continues. It
// returns false if no SHUTDOWN is waiting for replicas.
func (d *Dispatcher) abortShutdown() bool {
	aborted := d.shutdownAborted.Swap(nil)
	if aborted != nil {
		close(*aborted)
	}
	return aborted != nil
}
