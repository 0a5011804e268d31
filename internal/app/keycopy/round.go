package keycopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/slot"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// sourceOffsets holds the replication offsets of all source primaries at one instant.
type sourceOffsets struct {
	at      time.Time // zero if the mark is empty
	offsets map[string]int64
}

// copy copies the keys with the given names. It first deletes those that the source
// no longer has, which makes room for the others.
func (f *follower) copy(ctx context.Context, names []string) error {
	var rest []string
	for group := range slices.Chunk(names, namesAtOnce) {
		keys := slices.DeleteFunc(bytesOf(group), func(name []byte) bool { return admin.IsLock(name) })
		changed := len(keys)
		keys = slices.DeleteFunc(keys, func(name []byte) bool { return !f.c.picks(name) })
		f.leftOut = f.leftOut || len(keys) < changed
		there, err := f.from.askEach(ctx, wordExists, keys)
		if err != nil {
			return err
		}
		present, absent := split(keys, there)
		if err := f.remove(ctx, absent); err != nil {
			return err
		}
		for _, name := range present {
			rest = append(rest, string(name))
		}
	}
	if len(rest) == 0 {
		return nil
	}
	f.c.changed, f.c.count = f.changed, new(Progress)
	err := f.c.pass(ctx, named{f.source, f.from, rest}, f.c.write)
	f.counts.Followed.Add(f.c.count.Keys.Load() + f.c.count.Again.Load())
	f.counts.addLosses(f.c.count)
	f.leftOut = f.leftOut || f.c.count.LeftOut.Load() > 0
	f.c.changed, f.c.count = nil, f.counts
	gone := f.changed.takeGone()
	if err != nil {
		return err
	}
	return f.remove(ctx, gone)
}

// remove deletes those keys on the target that the copy has written. The source has
// just said that it lacks them.
func (f *follower) remove(ctx context.Context, gone [][]byte) (err error) {
	if err := f.refuseOwn(ctx, gone); err != nil {
		return err
	}
	gone = slices.DeleteFunc(gone, func(name []byte) bool { return !f.c.owned.has(name) })
	if len(gone) == 0 {
		return nil
	}
	// A source that was restarted lacks keys that nobody has deleted. Its slots are
	// then stale, and tidy decides about them.
	if err := f.c.observeSource(ctx); err != nil {
		return err
	}
	gone = slices.DeleteFunc(gone, func(name []byte) bool { return f.c.stale.has(slot.Of(name)) })
	if !f.c.Delete {
		if gone, err = f.withoutFlushed(ctx, gone); err != nil {
			return err
		}
	}
	for names := range slices.Chunk(gone, namesAtOnce) {
		names, err := f.c.deletable(ctx, names)
		if err != nil {
			return err
		}
		f.c.warnOfKept()
		deleted, err := f.c.erase(ctx, names)
		if err != nil {
			return err
		}
		for n, keys := range deleted {
			f.c.owned.confirm(names[n])
			f.c.owned.markGone(names[n])
			f.c.owned.sent.drop(f.c.owned.hash(names[n]))
			f.counts.Followed.Add(keys)
		}
	}
	return nil
}

// refuseOwn returns an error if the source has deleted a key that the target had before the copy, with
// an equal value. That is a conflict like any other change of it: after a switch, clients would see the key again.
func (f *follower) refuseOwn(ctx context.Context, gone [][]byte) (conflict error) {
	own := lists.Where(gone, func(name []byte) bool { return f.c.owned.wasEqual(name) && !f.c.owned.has(name) })
	if len(own) == 0 {
		return nil
	}
	err := f.c.lookAtEach(ctx, own, func(name []byte, s *targetValue) {
		expiresToo := s.expireMillis > 0 && s.expireMillis <= s.nowMillis+relativeShiftMillis
		if !s.absent && !expiresToo {
			conflict = fmt.Errorf("the source has deleted the key %.200q, which the target had before this copy, so it is the target's own. %s%s. "+
				"Or empty the target first: no copy deletes the target's own keys",
				name, f.c.adviseOtherLog(name), f.c.CommandLine.to("keep the target's keys", "--on-conflict", string(Skip)))
		}
	})
	return errors.Join(conflict, err)
}

// hearLimit is how long a deletion waits for the replication streams, before the round is tried again.
const hearLimit = 2 * time.Second

// withoutFlushed returns those of some missing keys that the source has deleted one by one. A key that had
// changed just before a flush is missing too, and the watchers may not have heard of that flush yet. So it
// waits until they have reached the offsets at which the source has just been observed.
func (f *follower) withoutFlushed(ctx context.Context, gone [][]byte) ([][]byte, error) {
	observed := sourceOffsets{at: time.Now(), offsets: map[string]int64{}}
	for _, p := range f.c.source.primaries {
		observed.offsets[p.Node] = p.Offset
	}
	limited, cancel := context.WithTimeout(ctx, hearLimit)
	defer cancel()
	for len(gone) > 0 && !f.reached(observed) {
		if await.Pause(limited, time.Millisecond) != nil {
			return nil, fmt.Errorf("deletions wait for the source to send its changes: %w", limited.Err())
		}
	}
	return slices.DeleteFunc(gone, func(name []byte) bool {
		flushed := f.flushes.has(slot.Of(name))
		if flushed { // copyFlushed decides first in the next round
			f.changed.requeue([]string{string(name)})
		}
		return flushed
	}), f.failed()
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
		f.changed.requeue(names)
		return err
	}
	if reached && !left {
		f.current, f.mark = f.mark.at, sourceOffsets{}
	}
	f.counts.LagNanos.Store(int64(f.lag()))
	return nil
}

// measure reads the replication offsets of all primaries. If a primary does not
// answer, it returns an empty mark. The reported lag then grows.
func (f *follower) measure(ctx context.Context) sourceOffsets {
	m, t := sourceOffsets{at: time.Now(), offsets: map[string]int64{}}, f.from.now.Load()
	all, err := nodes.AskServing(t, func(i int) (primary, error) { return readPrimary(ctx, f.source.nodes, i, "replication") })
	for i, node := range t.Serving() {
		offset, unknown := all[i].offset.Get()
		if err != nil || unknown != nil {
			return sourceOffsets{}
		}
		m.offsets[node.Addr()] = offset
	}
	return m
}

// reached reports whether the watchers have read all changes up to the offsets
// in m.
func (f *follower) reached(m sourceOffsets) bool {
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

// catchUp copies changes until the target has all that the source had at the time
// of the call, or the deadline passes. It reports whether the target has them.
func (f *follower) catchUp(ctx context.Context, until time.Time) (equal bool, err error) {
	limited, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for m := (sourceOffsets{}); limited.Err() == nil; _ = await.Pause(limited, time.Millisecond) {
		if m.at.IsZero() {
			m = f.measure(limited)
			f.mark = m
		}
		noted := f.reached(m)
		if err := f.round(limited, time.Time{}); err != nil && time.Now().Before(until) {
			return false, err
		} else if err != nil || f.mustReadAgain() || !f.c.stale.isEmpty() {
			break
		}
		if noted {
			return true, nil
		}
	}
	return false, context.Cause(ctx)
}
