package transfer

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/targets/nodes"
)

// The intervals of a follower.
const (
	roundPause     = 20 * time.Millisecond // pause between rounds; a key that changes repeatedly during the pause is copied once
	retryPause     = 200 * time.Millisecond
	primariesEvery = time.Second // how often to look for new primaries
	logEvery       = time.Minute // how often to log that the copy is still following the source
	lastRoundLimit = 10 * time.Second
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

	mu       sync.Mutex
	watchers map[string]*watcher
	again    bool              // every key must be read again
	flush    bool              // the source was flushed
	troubles map[string]string // the last error of each node, by address
	failure  error

	copied    bool      // everything was copied once
	watchedAt time.Time // time of the last search for new primaries
	noted     time.Time // time of the last call of note
	tried     time.Time // end of the last attempt to let clients switch to the target
	tries     int
	mark      mark
	current   time.Time // the target has all writes that the source acknowledged before this time
	watching  sync.WaitGroup
}

// mark holds the replication offsets of all source primaries at one instant.
type mark struct {
	at      time.Time // zero if the mark is empty
	offsets map[string]int64
}

// follow copies everything, and then all changes. It ends when ctx ends, or
// when clients may switch to the target. If ctx ends after everything was
// copied, that is not an error. follow then still writes the keys that it has
// begun to copy.
func (c *copying) follow(ctx context.Context, source running) (err error) {
	work, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer cancel(nil)
	f := &follower{c: c, source: source, changed: newChanges(), counts: c.count, watchers: map[string]*watcher{}, troubles: map[string]string{}}
	c.prober.enter(before)
	c.tell("asking the source for its changes; it may take a few seconds to start sending them")
	defer context.AfterFunc(ctx, func() {
		if f.counts.Following.Load() { // let the current round end
			time.AfterFunc(lastRoundLimit, func() { cancel(context.Cause(ctx)) })
		} else {
			cancel(context.Cause(ctx))
		}
	})()
	if f.from, err = newRoute(work, source.nodes); err != nil {
		return err
	}
	defer f.from.close()
	defer f.watching.Wait()
	defer f.changed.end()
	defer cancel(nil)
	for {
		if ctx.Err() != nil && f.copied {
			return f.note(false)
		}
		done, err := f.step(work)
		switch {
		case work.Err() != nil:
			return context.Cause(work)
		case err != nil && !isTemporary(err):
			return err
		case done:
			return f.note(true)
		case err != nil:
			f.reportTrouble("", err)
			_ = c.to.refresh(work) // perhaps a replica has replaced a primary; if no node answers, the next attempt fails too
			_ = nodes.Pause(ctx, retryPause)
		default:
			f.reportTrouble("", nil)
			_ = nodes.Pause(ctx, roundPause)
		}
	}
}

// step does the next part of the work: it reads every key, or copies the
// changed keys. done reports whether clients may switch to the target.
func (f *follower) step(ctx context.Context) (done bool, err error) {
	if err := f.failed(); err != nil {
		return false, err
	}
	if now := time.Now(); now.Sub(f.watchedAt) >= primariesEvery {
		if err := f.watchPrimaries(ctx); err != nil {
			return false, err
		}
		if f.copied {
			copiedAgain, err := f.c.copyFailedAgain(ctx, f.source)
			if copiedAgain { // keys that were considered deleted may exist again
				f.readAgain()
			}
			if err != nil {
				return false, err
			}
		}
		f.watchedAt = now
	}
	ready, again, flush := f.due()
	switch {
	case !ready:
		return false, nil
	case again:
		if err := f.readAll(ctx, flush); err != nil {
			f.readAgain()
			if flush {
				f.recordFlush()
			}
			return false, err
		}
		if !f.copied {
			f.copied = true
			f.counts.Following.Store(true)
			f.c.recordEnd()
			f.c.tell("everything is copied, and new changes are copied as they happen")
			if f.c.Verify {
				f.c.verified, err = f.c.verify(ctx, f.source)
			}
		}
		return false, err
	}
	if err := f.round(ctx, time.Now()); err != nil {
		return false, err
	}
	if time.Since(f.noted) >= logEvery {
		if err := f.note(false); err != nil {
			return false, err
		}
		if f.c.compareClocks(ctx, f.source) { // somebody has corrected a clock
			f.readAgain()
		}
	}
	if f.c.Switch == nil || f.lag() > f.c.Switch.MaxLag {
		return false, nil
	}
	return f.switchOver(ctx)
}

// due reports whether every primary has an active watcher (ready), whether
// every key must be read again, and whether the source was flushed. If ready is
// true, it clears f.again and f.flush.
func (f *follower) due() (ready, again, flush bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	ready = len(f.watchers) > 0
	for _, w := range f.watchers {
		ready = ready && w.begun.Load()
	}
	again, flush = f.again, f.flush
	if ready {
		f.again, f.flush = false, false
	}
	return ready, again, flush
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

// recordFlush records that a command has deleted all keys of the source.
func (f *follower) recordFlush() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.again, f.flush = true, true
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
	f.c.owned.startReading()
	f.counts.restart()
	if err := f.c.pass(ctx, f.source, f.c.write); err != nil {
		return err
	}
	if has, gone := f.c.owned.counts(); !flush && (emptied(has, gone) || f.c.Kinds != nil) {
		return f.c.tidy(ctx, f.source) // tidy does not delete keys in these cases
	}
	return f.copyEarlier(ctx, func(name []byte) bool {
		left := f.c.owned.isLeft(name) && !f.c.unreadable(name)
		if left {
			f.c.owned.adopt(name)
		}
		return left
	})
}

// flushedAtOnce limits how many names of deleted keys are held in memory.
const flushedAtOnce = 100_000

// copy copies the keys with the given names. It deletes keys that the source no
// longer has.
func (f *follower) copy(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	f.c.changed, f.c.count = f.changed, new(Progress)
	err := f.c.pass(ctx, named{f.source, f.from, names}, f.c.write)
	f.counts.Followed.Add(f.c.count.Keys.Load() + f.c.count.Deleted.Load())
	f.c.changed, f.c.count = nil, f.counts
	return err
}

// round copies the changed keys. It postpones large values that were copied
// shortly before now. If now is zero, no key is postponed.
func (f *follower) round(ctx context.Context, now time.Time) error {
	if f.mark.at.IsZero() {
		f.mark = f.measure(ctx)
	}
	reached := f.reached(f.mark)
	if err := f.copyFlushed(ctx); err != nil {
		return err
	}
	names, left := f.changed.take(now)
	if err := f.copy(ctx, names); err != nil {
		f.changed.putBack(names)
		return err
	}
	if reached && !left {
		f.current, f.mark = f.mark.at, mark{}
	}
	f.counts.LagNanos.Store(int64(f.lag()))
	return nil
}

// measure reads the replication offsets of all primaries. If a primary does not
// answer, it returns an empty mark. The reported lag then grows.
func (f *follower) measure(ctx context.Context) mark {
	m, t := mark{at: time.Now(), offsets: map[string]int64{}}, f.from.now.Load()
	infos, err := nodes.AskServing(t, func(i int) (nodes.Info, error) { return f.source.nodes.Fields(ctx, i, "INFO", "replication") })
	for i, node := range t.Serving() {
		offset := infos[i].Int("master_repl_offset")
		if err != nil || offset < 0 {
			return mark{}
		}
		m.offsets[node.Addr()] = offset
	}
	return m
}

// reached reports whether the watchers have read all changes up to the offsets
// in m.
func (f *follower) reached(m mark) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if m.at.IsZero() {
		return false
	}
	for addr, offset := range m.offsets {
		if w := f.watchers[addr]; w == nil || !w.begun.Load() || w.offset.Load() < offset {
			return false
		}
	}
	return true
}

// lag returns how far the target is behind: the age of the latest source state
// that it holds completely.
func (f *follower) lag() time.Duration {
	if f.current.IsZero() {
		return time.Since(f.c.begun)
	}
	return time.Since(f.current)
}

// note writes the state of the copy into the log.
func (f *follower) note(switched bool) error {
	f.noted = time.Now()
	event := EventFollowed
	if switched {
		event = EventSwitched
	}
	return f.c.journal.write(&LogLine{Event: event, Time: f.noted.UTC().Format(time.RFC3339), Changes: f.counts.Followed.Load()})
}

// isTemporary reports whether an error may clear up by itself, for example when
// a server comes back or slots finish moving.
func isTemporary(err error) bool {
	var network net.Error
	if errors.As(err, &network) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, context.DeadlineExceeded) {
		return true
	}
	return containsAny(err.Error(), "CLUSTERDOWN", "LOADING", "MASTERDOWN", "TRYAGAIN", "READONLY", "MOVED", "nobody owns")
}

// containsAny reports whether text contains any of the substrings.
func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}
