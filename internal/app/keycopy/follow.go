package keycopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/text/human"
)

// The intervals of a follower.
const (
	roundPause     = 20 * time.Millisecond // pause between rounds; a key that changes repeatedly during the pause is copied once
	retryPause     = 200 * time.Millisecond
	primariesEvery = time.Second // how often to look for new primaries
	logEvery       = time.Minute // how often to log that the copy is still following the source
	auditShare     = 20          // the audits of a target that others change take at most 1/auditShare of the time
)

// The time limits after a plain follow was told to end.
const (
	lastRoundLimit   = 10 * time.Second // for the round that is under way
	lastChangesLimit = 2 * time.Second  // for the changes since, and for a server that does not answer
	lastCheckLimit   = 30 * time.Second // for establishing that the copy is done
)

// follower keeps the target equal to a running source.
//
//	watchers ──names──► changed ──round──► their values, read from the source and written to the target
//
// Each key arrives whole, but the keys of one transaction may arrive one after
// the other. A round is one pass that copies the changed keys. It begins only
// when the previous round has written all its keys, so an older value never
// overwrites a newer one. Whenever a watcher may have missed changes, the
// follower reads every key again: at the start of a copy, and after a failover
// of the source.
type follower struct {
	c       *copying
	source  running
	from    *route
	changed *changes
	flushes flushes
	counts  *Progress // counters of the whole copy; each round has its own as well
	// besideKeys is set when the source changes another database or its functions.
	besideKeys atomic.Bool
	leftOut    bool // the filters have excluded a changed key

	mu       sync.Mutex
	watchers map[string]*watcher
	again    bool              // every key must be read again
	flush    bool              // the source was flushed
	troubles map[string]string // the last error of each node, by address
	failure  error

	watchedAt time.Time // time of the last search for new primaries
	noted     time.Time // time of the last call of note
	tried     time.Time // end of the last attempt to let clients switch to the target
	tries     int
	mark      sourceOffsets
	current   time.Time // the target has all writes that the source acknowledged before this time
	watching  sync.WaitGroup
}

// follow copies everything, and then all changes, until clients may switch to the
// target. Without a switch, the end of ctx is its regular end once everything was
// copied.
func (c *copying) follow(ctx context.Context, source running) (err error) {
	work, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	f := &follower{c: c, source: source, from: c.from, changed: newChanges(), counts: c.count,
		watchers: map[string]*watcher{}, troubles: map[string]string{}}
	c.prober.enter(before)
	c.tell("asking the source for its changes; it may take a few seconds to start sending them")
	defer context.AfterFunc(ctx, func() {
		if f.counts.Following.Load() && c.Switch == nil { // let the current round end
			time.AfterFunc(lastRoundLimit, func() { cancel(context.Cause(ctx)) })
		} else {
			cancel(context.Cause(ctx))
		}
	})()
	defer f.watching.Wait()
	defer f.changed.end()
	defer cancel(nil)
	for {
		if _, isFull := errors.AsType[errFull](context.Cause(ctx)); isFull {
			return context.Cause(ctx)
		}
		if ctx.Err() != nil && c.following && c.Switch == nil {
			if err = f.finish(work); isTemporary(err) {
				err = Incomplete{fmt.Sprintf("the servers could not be checked at the end: %v", err)}
			}
			return err
		}
		done, err := f.step(work)
		switch {
		case done:
			return nil
		case work.Err() != nil && c.Switch != nil:
			return fmt.Errorf("%w before clients could switch: they must stay with the source", context.Cause(work))
		case work.Err() != nil:
			return context.Cause(work)
		case err != nil && !isTemporary(err):
			return err
		case err != nil:
			f.reportTrouble("", err)
			f.watchedAt = time.Time{} // or the older values of a restarted target would pass for those of clients
			_ = c.to.refresh(work)    // perhaps a replica has replaced a primary; if no node answers, the next attempt fails too
			_ = await.Pause(ctx, retryPause)
		default:
			f.reportTrouble("", nil)
			_ = await.Pause(ctx, roundPause)
		}
	}
}

// finish ends a copy that has followed its source without a switch. The source
// may still be changing, so the target may lag.
func (f *follower) finish(ctx context.Context) error {
	f.c.prober.awaitAfter(ctx)
	var equal bool
	var err error
	for until := time.Now().Add(lastChangesLimit); ; _ = await.Pause(ctx, retryPause) {
		equal, err = f.catchUp(ctx, until)
		if err == nil || !isTemporary(err) || time.Now().After(until) {
			break
		}
	}
	if err != nil {
		return err
	}
	if err := f.failed(); err != nil {
		return err
	}
	late := fmt.Errorf("the target could not be checked within %v after the end of following", lastCheckLimit)
	ctx, cancel := context.WithTimeoutCause(context.WithoutCancel(ctx), lastCheckLimit, late)
	defer cancel()
	if err := f.c.checkSourceAtEnd(ctx, f.source); err != nil {
		return err
	}
	if f.besideKeys.Load() {
		if err := f.c.checkDatabases(ctx, f.source); err != nil {
			return err
		}
	}
	if f.mustReadAgain() {
		f.c.stale = allSlots
	} else if !equal {
		f.c.warn(targetBehind.Newf("the target lacks the last changes of the source: it was %s behind", human.Seconds(f.lag().Seconds())))
	}
	if err := f.c.establish(ctx, f.source, ending{hurried: true, timeout: lastChangesLimit}); err != nil {
		return err
	}
	return f.note(false)
}

// step does the next part of the work: it reads every key, or copies the
// changed keys. done reports whether clients may switch to the target.
func (f *follower) step(ctx context.Context) (done bool, err error) {
	if err := f.failed(); err != nil {
		return false, err
	}
	if now := time.Now(); now.Sub(f.watchedAt) >= primariesEvery {
		if err := f.watchSides(ctx); err != nil {
			return false, err
		}
		f.watchedAt = now
	}
	ready, again, flush := f.due()
	if err := f.failed(); err != nil { // after due, which a flush makes report again
		return false, err
	}
	switch {
	case !ready:
		return false, nil
	case again:
		return false, f.readAll(ctx, flush)
	case !f.c.stale.isEmpty():
		return false, f.c.rereadStale(ctx, f.source)
	case f.c.lost.keys > 0, f.c.surplus.keys > 0: // the next round might delete them
		return false, f.c.establish(ctx, f.source, ending{})
	case f.c.Verify && f.c.verified == nil:
		return false, f.c.verifyAll(ctx, f.source)
	}
	if err := f.round(ctx, time.Now()); err != nil {
		return false, err
	}
	if time.Since(f.noted) >= logEvery {
		if err := f.note(false); err != nil {
			return false, err
		}
		if corrected, err := f.c.compareClocks(ctx, f.source); err != nil {
			return false, err
		} else if corrected {
			f.readAgain()
		}
	}
	if f.c.Switch == nil || f.lag() > f.c.Switch.MaxLag {
		return false, nil
	}
	return f.switchOver(ctx)
}

// watchSides looks for new primaries of the source, and for keys that either side
// has lost.
func (f *follower) watchSides(ctx context.Context) error {
	c := f.c
	if err := f.watchPrimaries(ctx); err != nil {
		return err
	}
	if err := c.observeSource(ctx); err != nil {
		return err
	}
	for _, p := range c.source.primaries {
		if _, err := p.offset.Get(); err != nil && c.Switch != nil {
			return errNoOffset(p.Node, err)
		}
	}
	if _, err := c.observeTarget(ctx); err != nil {
		return err
	}
	if slices.ContainsFunc(c.target.primaries, func(p primary) bool { return p.demoted || c.target.hasEvicted(&p) }) {
		return c.establish(ctx, f.source, ending{}) // it waits for a failover to end, or says why the copy cannot go on
	}
	due := time.Since(c.keyCount.auditedAt) >= auditShare*c.keyCount.auditTook
	if due && c.stale.isEmpty() && !c.keyCount.agrees(c.countKeys(ctx)) {
		return c.audit(ctx)
	}
	return nil
}

// due reports whether every primary has an active watcher (ready), whether
// every key must be read again, and whether the source was flushed. If ready is
// true, it clears f.again and f.flush.
func (f *follower) due() (ready, again, flush bool) {
	ready = f.hearsAll()
	f.mu.Lock()
	defer f.mu.Unlock()
	again, flush = f.again, f.flush
	if ready {
		f.again, f.flush = false, false
	}
	return ready, again, flush
}

// hearsAll reports whether every primary has a watcher that has begun.
func (f *follower) hearsAll() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, w := range f.watchers {
		if !w.begun.Load() {
			return false
		}
	}
	return len(f.watchers) > 0
}

// mustReadAgain reports whether every key must be read again.
func (f *follower) mustReadAgain() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.again
}

// readAgain requests that every key be read again.
func (f *follower) readAgain() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.again = true
}

// recordFlush records that a command has deleted all keys of the source. That ends the copy, unless it may pass that on.
func (f *follower) recordFlush() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.again = true
	if f.c.Delete {
		f.flush = true
	} else {
		f.failure = f.errFlushed("FLUSHALL, FLUSHDB or SWAPDB has emptied the source")
	}
}

// errFlushed returns the error that ends a copy which may not pass on a flush.
func (f *follower) errFlushed(what string) error {
	return fmt.Errorf("%s, so the copy has stopped, and the target keeps its keys. %s",
		what, f.c.CommandLine.to("delete them there too", "--delete", "--assume", AssumeDeleted))
}

// fail records an error that ends the copy.
func (f *follower) fail(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failure = err
}

func (f *follower) failed() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failure
}

// reportTrouble reports an error that interrupts the copy, unless it repeats
// the previous one. If err is nil, it reports that the copy has resumed.
func (f *follower) reportTrouble(addr string, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.troubles[addr] == text {
		return
	}
	f.troubles[addr] = text
	if text == "" {
		text = "the copy goes on"
		if addr != "" {
			text = addr + " is followed again"
		}
	}
	f.c.tell(text)
}

// watchPrimaries starts a watcher for each primary with slots. It ends the
// watchers of nodes that are no longer primaries.
func (f *follower) watchPrimaries(ctx context.Context) error {
	if err := f.from.refresh(ctx); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	topology := f.from.now.Load()
	for i, node := range topology.Nodes {
		addr := node.Addr()
		w := f.watchers[addr]
		switch {
		case w == nil && !node.Away && topology.Slots(i) > 0:
			w = &watcher{f: f, addr: addr}
			watching, end := context.WithCancel(ctx)
			w.end = end
			f.watchers[addr] = w
			f.watching.Go(func() { w.run(watching) })
		case w != nil && node.Away: // the node is now a replica, or has left the cluster
			w.end()
			delete(f.watchers, addr)
			delete(f.troubles, addr)
		}
	}
	return nil
}

// readAll reads every key of the source, and writes the keys that the target
// lacks. The flush argument reports whether the source was flushed.
func (f *follower) readAll(ctx context.Context, flush bool) error {
	if f.c.took == 0 { // so far the copy has only waited for the source to accept it as a replica
		f.c.recordBegin()
	}
	f.counts.restart()
	f.c.stale = allSlots
	if err := f.c.readStale(ctx, f.source, flush); err != nil {
		f.readAgain()
		if flush {
			f.recordFlush()
		}
		return err
	}
	if !f.c.following && f.c.lost.keys == 0 && f.c.surplus.keys == 0 {
		f.c.following = true
		f.counts.Following.Store(true)
		f.c.recordEnd()
		f.c.tell("everything is copied, and new changes are copied as they happen")
	}
	return nil
}

// note writes the state of the copy into the log.
func (f *follower) note(switched bool) error {
	f.noted = time.Now()
	event := EventFollowed
	if switched {
		event = EventSwitched
	}
	if err := f.c.logLineages(); err != nil { // with the newest offsets
		return err
	}
	return f.c.journal.write(&LogLine{Event: event, Time: f.noted.UTC().Format(time.RFC3339), Changes: f.counts.Followed.Load()})
}
