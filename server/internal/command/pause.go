package command

import (
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/server/internal/command/handler"
)

// pause delays client commands, for one or more reasons.
type pause struct {
	until   atomic.Int64 // when the last hold ends, in Unix milliseconds; 0: no hold
	mu      sync.Mutex
	holds   [holders]hold
	waiting []func() // functions that resume clients; called when a hold ends
	// unlocked is read-locked by commands that write although they do not hold
	// their slots from start to end. CLIENT PAUSE waits for them by locking it.
	unlocked sync.RWMutex
}

// hold is one reason to delay commands.
type hold struct {
	until int64 // when the hold ends, in Unix milliseconds; 0: there is no hold
	all   bool  // delay all commands, and not only those that may write
}

// holder identifies the part of the server that delays commands. Each part has
// a hold of its own.
type holder uint8

const (
	byClients  holder = iota // CLIENT PAUSE
	byDraining               // CLIENT PAUSE, while it waits for the writes that have begun
	byShutdown               // SHUTDOWN, while it waits for the replicas and saves the data
	byHandover               // a planned failover, while a replica takes over
	bySync                   // this replica, while it replaces its keys with those of the primary
	holders
)

// set replaces the hold that belongs to `who`. The caller must hold p.mu.
func (p *pause) set(who holder, h hold) {
	p.holds[who] = h
	until := int64(0)
	for _, h := range p.holds {
		until = max(until, h.until)
	}
	p.until.Store(until)
}

// clientPause handles CLIENT PAUSE. It replies when no write is running any
// more. The pause ends at the first Tick after its timeout expires.
func clientPause(c *Context) {
	millis, ok := c.MillisArg(2, maxPauseMillis)
	if !ok {
		return
	}
	all := true
	switch {
	case len(c.Args) == 3, len(c.Args) == 4 && handler.IsWord(c.Args[3], "all"):
	case len(c.Args) == 4 && handler.IsWord(c.Args[3], "write"):
		all = false
	case len(c.Args) == 4:
		c.Error("ERR CLIENT PAUSE mode must be WRITE or ALL")
		return
	default:
		c.Error(handler.ErrSyntax)
		return
	}
	d := c.Dispatcher
	switch {
	case c.mode != Direct:
		c.runUnlocked(func() { d.pauseClients(millis, all, true) })
	case !d.pauseClients(millis, all, false):
		c.Error(errBusy)
		return
	}
	c.OK()
}

// drainPatience is how long pauseClients waits for running commands before it
// looks for a busy script.
const drainPatience = 250 * time.Millisecond

// pauseClients waits for the writes that have begun, and then starts a pause. It
// returns false if the server shuts down first or, unless `patient` is true, if a
// script is busy.
func (d *Dispatcher) pauseClients(millis int64, all, patient bool) bool {
	d.paused.unlocked.Lock()
	defer d.paused.unlocked.Unlock()
	d.beginHold(byDraining, hold{until: math.MaxInt64})
	defer d.endHold(byDraining)
	for {
		ctx, cancel := context.WithTimeout(context.Background(), drainPatience)
		err := d.Moment(ctx, func() { d.beginHold(byClients, hold{d.NowMillis() + millis, all}) })
		cancel()
		if err == nil {
			d.stir()
			return true
		}
		select {
		case <-d.Done:
			return false
		default:
		}
		if !patient && d.scripting.holds(nil) {
			return false
		}
	}
}

// runUnlockedWrite runs a write that locks its slots itself, such as FLUSHALL or
// MIGRATE, when no hold delays it.
func (c *Context) runUnlockedWrite() {
	for {
		ready := make(chan struct{})
		c.paused.unlocked.RLock()
		held := c.awaitLateHold(c.Command.Flags, func() { close(ready) })
		if !held {
			c.execute(c.Command)
			c.release()
		}
		c.paused.unlocked.RUnlock()
		if !held || !c.await(ready) {
			return
		}
	}
}

// maxPauseMillis is the longest permitted pause. The end time of a longer pause
// might overflow 64 bits.
const maxPauseMillis = 1 << 60

// HoldWrites delays client writes until the Unix time untilMillis. A value of 0
// ends the delay. When HoldWrites returns, no write is running, and none will
// begin. The journal is then complete. Do not call it on an event loop.
func (d *Dispatcher) HoldWrites(ctx context.Context, untilMillis int64) error {
	if untilMillis == 0 {
		d.endHold(byHandover)
		return nil
	}
	return d.Moment(ctx, func() { d.beginHold(byHandover, hold{until: untilMillis}) })
}

// Held reports whether HoldWrites is delaying writes.
//
// Some functions change keys or the journal without running a command. They
// must call Held first, and must hold a lock from that call until the change.
// The goroutine that calls HoldWrites must also take that lock, at the latest
// before it reads the end of the journal. After that, no change can follow.
func (d *Dispatcher) Held() bool { return d.heldBy(nil, byHandover) }

// heldBy reports whether one of the given holders is delaying writes. If so, and
// if resume is not nil, resume is called when a hold ends.
func (d *Dispatcher) heldBy(resume func(), who ...holder) bool {
	if d.alert.Load()&alertPaused == 0 {
		return false
	}
	p := &d.paused
	p.mu.Lock()
	defer p.mu.Unlock()
	now := d.NowMillis()
	held := slices.ContainsFunc(who, func(h holder) bool { return now < p.holds[h].until })
	if held && resume != nil {
		p.waiting = append(p.waiting, resume)
	}
	return held
}

// HoldClients starts or stops delaying all client commands.
func (d *Dispatcher) HoldClients(on bool) {
	if on {
		d.beginHold(bySync, hold{until: math.MaxInt64, all: true})
	} else {
		d.endHold(bySync)
	}
}

// beginHold starts the hold h, which belongs to `who`. It replaces an earlier
// hold of the same holder.
func (d *Dispatcher) beginHold(who holder, h hold) {
	p := &d.paused
	p.mu.Lock()
	defer p.mu.Unlock()
	p.set(who, h)
	d.retain()
	d.setAlert(alertPaused, true)
}

// endHold ends the hold that belongs to `who`, and resumes all clients that
// have waited. Some of them may wait again because of another hold.
func (d *Dispatcher) endHold(who holder) {
	p := &d.paused
	p.mu.Lock()
	p.set(who, hold{})
	d.setAlert(alertPaused, p.until.Load() != 0)
	d.retain()
	wake := p.waiting
	p.waiting = nil
	p.mu.Unlock()
	resumeAll(wake)
}

// endOverdue ends all holds that have expired.
func (d *Dispatcher) endOverdue(nowMillis int64) {
	p := &d.paused
	p.mu.Lock()
	holds := p.holds
	p.mu.Unlock()
	for who, h := range holds {
		if h.until != 0 && h.until <= nowMillis {
			d.endHold(holder(who))
		}
	}
}

// retain sets whether the store keeps expired keys. The store must keep them
// during a pause, since no data may change then. On a replica, it must keep
// them until the primary sends a DEL for each. The caller must hold d.paused.mu.
func (d *Dispatcher) retain() {
	s := d.standing.Load()
	d.Store.Retain(s != nil && (s.Replica || s.Loading) || d.paused.until.Load() != 0)
}

// awaitPause reports whether the command must wait because of a hold. If so,
// the client will be resumed afterwards.
func (c *Context) awaitPause(cmd *Command) bool {
	if c.NowMillis >= c.paused.until.Load() {
		c.endOverdue(c.NowMillis)
		return false
	}
	flags := c.flagsFor(cmd, c.Args)
	if tx := c.Client.tx; tx != nil && cmd == c.execCommand {
		flags |= tx.flags
	}
	return c.paused.await(byClients, flags, c.NowMillis, c.Client.Resume)
}

// await reports whether commands with the given flags must wait because of a
// hold. It checks only the holds of `who` and of the holders that are declared
// after `who`. If the command must wait, resume is called when a hold ends.
func (p *pause) await(who holder, flags Flags, nowMillis int64, resume func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, h := range p.holds[who:] {
		if nowMillis < h.until && (h.all || flags&(Write|MayWrite) != 0) {
			p.waiting = append(p.waiting, resume)
			return true
		}
	}
	return false
}

// PausesWrites reports whether CLIENT PAUSE or SHUTDOWN is delaying writes. If so,
// and if `over` is not nil, it calls `over` at the end of the pause. A replica calls
// PausesWrites before it applies its primary's changes, since those must wait too.
func (d *Dispatcher) PausesWrites(over func()) bool {
	return d.heldBy(over, byClients, byDraining, byShutdown)
}

// awaitLateHold reports whether a write must wait because a hold began after
// the check in awaitPause. The slots of the command are already locked.
func (c *Context) awaitLateHold(flags Flags, resume func()) bool {
	return !c.trusted && c.alert.Load()&alertPaused != 0 && c.paused.await(byClients, flags, c.NowMillis, resume)
}

// awaitLateHoldFor works like awaitLateHold, for a command that may be a script
// with flags of its own.
func (c *Context) awaitLateHoldFor(cmd *Command, resume func()) bool {
	return c.alert.Load()&alertPaused != 0 && c.awaitLateHold(c.flagsFor(cmd, c.Args), resume)
}

// waitForHandover waits while a planned failover delays commands with the given
// flags. It blocks the goroutine, so do not call it on an event loop or with a
// slot locked. If the server shuts down, it replies with an error and returns
// false.
func (c *Context) waitForHandover(flags Flags) bool {
	for c.alert.Load()&alertPaused != 0 {
		over := make(chan struct{})
		if !c.paused.await(byHandover, flags, c.NowMillis, func() { close(over) }) {
			break
		}
		if !c.await(over) {
			return false
		}
	}
	return true
}
