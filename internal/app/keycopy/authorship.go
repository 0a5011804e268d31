// A name in the log does not make a key the copy's: a client, or a copy from
// another source, may have written it since. Before a key of an earlier copy is
// overwritten or deleted, its value on the target is therefore compared with the
// values in the log. A copy that follows its source does the same for its own keys, with
// the last values that it has sent.

package keycopy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// author says who has written the value that a key has on the target.
type author byte

const (
	byNobody  author = iota // the target does not have the key
	byCopy                  // a copy with this log
	byOthers                // the key is the target's own
	byUnknown               // neither can be shown
)

// valuesAtOnce is the number of values that are asked of the target at once.
const valuesAtOnce = 100

// targetValue is what the target shows of a key.
type targetValue struct {
	absent       bool
	hidden       bool      // the target refuses to show the value or its expiry
	sums         [2]uint64 // see item.sum: before and after rdb.Widen
	value        rdb.Fingerprint
	expireMillis int64
	nowMillis    int64 // by the target's clock
	cut          bool  // the target may have shortened the expiry: see product.Product.MaxTTL
}

// shows reports whether the target holds a version.
func (s *targetValue) shows(v version) bool {
	if v.sum != unknownSum && slices.Contains(s.sums[:], v.sum) {
		return true
	}
	shortened := s.cut && v.expireMillis > s.expireMillis
	expiryFits := shortened || sameExpiry(s.expireMillis, v.expireMillis, relativeShiftMillis)
	return expiryFits && v.value.Becomes(s.value, s.nowMillis, relativeShiftMillis)
}

// equals reports whether the target is known to have the value and expiry of an item.
func (s *targetValue) equals(i *item) bool {
	return !s.absent && !s.hidden && s.shows(i.version())
}

// authorOf decides who has written a key, given the values that copies have sent.
// wentBack reports whether the target may have gone back to older data.
func authorOf(s *targetValue, sent []version, wentBack bool) author {
	switch {
	case s.absent:
		return byNobody
	case s.hidden:
		return byUnknown
	}
	who := byOthers
	for _, v := range sent {
		possible := wentBack || !v.outdated
		switch shown := s.shows(v); {
		case shown && possible:
			return byCopy
		case shown, possible && v.value.Sum == 0:
			who = byUnknown
		}
	}
	return who
}

// targetValueOf describes a payload of the target, which it may change.
func (c *copying) targetValueOf(name, payload []byte) targetValue {
	return targetValue{value: rdb.FingerprintOf(payload), nowMillis: time.Now().UnixMilli() + c.targetClock(name), sums: payloadSums(payload)}
}

// payloadSums returns the checksums that the log may have for a payload without an
// expiry.
func payloadSums(payload []byte) (sums [2]uint64) {
	i := item{payload: payload}
	sums[0] = i.sum()
	rdb.Widen(payload)
	sums[1] = i.sum()
	return sums
}

// expires completes a targetValue with the expiry of the key.
func (s *targetValue) expires(millis int64, maxTTL time.Duration) {
	s.absent = millis == goneMillis
	s.expireMillis = millis
	s.cut = maxTTL > 0 && millis > s.nowMillis+maxTTL.Milliseconds()/2
	for n := range s.sums {
		s.sums[n] ^= expirySum(millis)
	}
}

// readTargetValue reads one key of the target, wherever it is. payload is its value, or nil
// if that is still to be read.
func (c *copying) readTargetValue(target *redirectingClient, name, payload []byte) (targetValue, error) {
	if payload == nil {
		reply, err := target.ask(name, wordDump, name)
		if err != nil || reply.Kind != resp.Bulk {
			return targetValue{hidden: reply.IsError(), absent: !reply.IsError()}, err
		}
		payload = reply.Text
	}
	s := c.targetValueOf(name, payload)
	millis, err := target.expiry(name, c.targetClock(name))
	mayStayHidden := slices.Contains(c.Assume, AssumeUnchanged) || c.owned.isFollowed(name) || c.OnConflict == Replace
	if err != nil && !isTemporary(err) && mayStayHidden {
		return targetValue{hidden: true}, nil
	}
	s.expires(millis, c.to.product.MaxTTL)
	return s, err
}

// readTargetValues reads keys of one node of the target.
func (c *copying) readTargetValues(l *link, target *redirectingClient, names [][]byte) (all []targetValue, err error) {
	for some := range l.fitting(names, valuesAtOnce) {
		q := c.to.expiryQuestion()
		for _, name := range some {
			l.queue(q.word(), name)
			l.queue(wordDump, name)
		}
		if err := l.send(); err != nil {
			return nil, err
		}
		for n, name := range some {
			reply, err := l.next()
			if err != nil {
				return nil, err
			}
			if n == 0 {
				q.answered = time.Now()
			}
			millis, unknown := q.parse(reply, c.targetClock(name)).Get()
			if reply, err = l.next(); err != nil {
				return nil, err
			}
			var s targetValue
			switch {
			case unknown == nil && millis == goneMillis && reply.Kind != resp.Bulk:
				s.absent = true
			case unknown == nil && reply.Kind == resp.Bulk && millis != goneMillis:
				s = c.targetValueOf(name, reply.Text)
				s.expires(millis, c.to.product.MaxTTL)
			case reply.IsError() && isRefusal(string(reply.Text)):
				s.hidden = true
			default: // this takes round trips for each key
				if s, err = c.readTargetValue(target, name, nil); err != nil {
					return nil, err
				}
			}
			all = append(all, s)
		}
	}
	return all, nil
}

// isRefusal reports whether an error reply refuses a command for all keys.
func isRefusal(reply string) bool {
	return strings.HasPrefix(reply, "NOPERM") || product.MeansNoCommand(reply)
}

// lookAtEach reads keys of any nodes of the target, and calls each for every one.
func (c *copying) lookAtEach(ctx context.Context, names [][]byte, each func(name []byte, s *targetValue)) error {
	return c.atOwners(ctx, names, func(l *link, target *redirectingClient, names [][]byte) error {
		values, err := c.readTargetValues(l, target, names)
		for n := range values {
			each(names[n], &values[n])
		}
		return err
	})
}

// atOwners divides keys by their nodes of the target, and calls do with a link to each node.
func (c *copying) atOwners(ctx context.Context, names [][]byte, do func(*link, *redirectingClient, [][]byte) error) error {
	byNode := map[string][][]byte{}
	for _, name := range names {
		node, err := c.to.owner(ctx, name)
		if err != nil {
			return err
		}
		addr := c.to.nodes()[node].Addr()
		byNode[addr] = append(byNode[addr], name)
	}
	target := newRedirectingClient(ctx, c.to)
	defer target.close()
	for addr, names := range byNode {
		l, err := c.to.link(ctx, addr)
		if err != nil {
			return err
		}
		err = do(l, target, names)
		c.to.done(l, err)
		if err != nil {
			return err
		}
	}
	return nil
}

// author returns who has written a key of the copy.
func (c *copying) author(name []byte, s *targetValue) (who author) {
	at := c.owned.hash(name)
	if c.owned.isFollowed(name) {
		who = authorOf(s, c.owned.sent.of(at), false)
		if older := c.wentBack[at]; who == byOthers && older != nil {
			who = authorOf(s, older, true)
		}
	} else {
		who = authorOf(s, c.owned.history.of(at), c.target.Suspect.has(slot.Of(name)))
	}
	if who == byUnknown && slices.Contains(c.Assume, AssumeUnchanged) {
		return byCopy
	}
	return who
}

// recallValues sets c.wentBack. A copy that follows its source remembers only the last values that it has
// written, so after a restart or a failover of the target, older ones would pass for those of clients.
func (c *copying) recallValues() error {
	if !c.Follow || c.target.Suspect.isEmpty() {
		return nil
	}
	c.wentBack = map[uint64][]version{}
	return c.journal.earlier(func(k LogKey) error {
		if c.target.Suspect.has(slot.Of(k.Name)) && c.owned.isFollowed(k.Name) {
			at := c.owned.hash(k.Name)
			c.wentBack[at] = append(c.wentBack[at], k.version())
		}
		return nil
	})
}

// needsLook reports whether the target's value decides what becomes of an item. there
// reports whether the target has the key.
func (c *copying) needsLook(i *item, there bool) bool {
	inherited := c.owned.isInherited(i.key)
	switch {
	case !there:
		if inherited {
			c.owned.confirm(i.key)
		}
		return false
	case inherited: // even if the source has not changed it, a client or a copy with another log may have
		return !c.onlyAdds
	case c.owned.isFollowed(i.key):
		return !c.owned.isUnchanged(i) || c.target.Suspect.has(slot.Of(i.key))
	}
	return !c.owned.has(i.key) && c.OnConflict != Skip // an equal value is no conflict
}

// settleOwner decides whether the key of an item stays the copy's. If it does not,
// judge treats it like any other key of the target.
func (c *copying) settleOwner(i *item, s *targetValue) error {
	i.equal = s.equals(i)
	if !c.owned.has(i.key) {
		return nil
	}
	who := c.author(i.key, s)
	followed := c.owned.isFollowed(i.key)
	if i.equal {
		who = byCopy // writing the same value loses nothing
	}
	checkable := !s.hidden && i.version().value.Sum != 0
	// With Skip, giving up every key that cannot be checked would silently stop the following.
	mustKnow := !c.OnConflict.resolves() || (followed && c.OnConflict == Skip)
	switch {
	case who == byCopy, who == byNobody:
		if who == byCopy && !followed { // the target keeps this value until the write succeeds
			c.owned.sent.push(c.owned.hash(i.key), version{sum: s.sums[0], value: s.value, expireMillis: s.expireMillis})
		}
		c.owned.confirm(i.key)
	case who == byUnknown && !checkable && c.owned.isUnchanged(i) && !c.target.Suspect.has(slot.Of(i.key)): // it is not written
	case who == byUnknown && mustKnow && !c.DryRun:
		return fmt.Errorf("the target already has the key %.200q, and %s. %s. %s", i.key, unprovedText,
			c.CommandLine.to("go on if no client has written to copied keys", "--assume", AssumeUnchanged),
			c.CommandLine.to("take the source's values in any case", "--on-conflict", string(Replace)))
	default:
		c.owned.release(i.key)
		c.uncount(i) // if this is a second attempt
		if followed && c.OnConflict == Skip {
			c.warn(othersKeysKept.New("others have written to copied keys on the target: these keep their values, and no longer follow the source"))
		}
	}
	return nil
}

const unprovedText = "the log cannot show that a copy wrote the value, or the target refuses DUMP"

// settleBatch calls settleOwner for the keys of a batch that need it.
func (w *writer) settleBatch(b *batch) error {
	var places []int
	var names [][]byte
	for n := range b.items {
		if i := &b.items[n]; !w.moving[n] && w.c.needsLook(i, w.there[n]) {
			places = append(places, n)
			names = append(names, i.key)
		}
	}
	values, err := w.c.readTargetValues(w.l, w.redirecting, names)
	for n := 0; err == nil && n < len(values); n++ {
		w.there[places[n]] = !values[n].absent
		err = w.c.settleOwner(&b.items[places[n]], &values[n])
	}
	return err
}

// settleSingle is like settleBatch for one key. It reads a large value in pieces.
func (w *writer) settleSingle(i *item, there bool) (err error) {
	if !w.c.needsLook(i, there) {
		return nil
	}
	var payload []byte
	if len(i.payload) > batchBytes {
		if payload, err = w.l.gather(i.key, len(i.payload), func(int, int) error { return nil }); err != nil {
			return err
		}
	}
	s, err := w.c.readTargetValue(w.redirecting, i.key, payload)
	if err != nil {
		return err
	}
	return w.c.settleOwner(i, &s)
}

// withoutOthers looks at keys that the source no longer has, and gives up those
// that others have written. It returns the rest, and which of them are in doubt.
func (c *copying) withoutOthers(ctx context.Context, names [][]byte) (rest [][]byte, doubtful map[string]bool, err error) {
	var toCheck [][]byte
	for _, name := range names {
		if c.owned.isInherited(name) || c.owned.isFollowed(name) {
			toCheck = append(toCheck, name)
		} else {
			rest = append(rest, name)
		}
	}
	var kept []LogKey
	doubtful = map[string]bool{}
	err = c.lookAtEach(ctx, toCheck, func(name []byte, s *targetValue) {
		switch who := c.author(name, s); {
		case who == byOthers, who == byUnknown && c.OnConflict == Skip:
			c.owned.release(name)
			c.theirs.add(name)
			kept = append(kept, LogKey{Name: name})
			return
		case who == byUnknown:
			doubtful[string(name)] = true
		}
		rest = append(rest, name)
	})
	if err != nil {
		return nil, nil, err
	}
	return rest, doubtful, c.journal.record(EventKept, "", kept...)
}

// deletable returns those of some logged keys that the copy may delete. It counts
// the keys in doubt in c.unproved.
func (c *copying) deletable(ctx context.Context, names [][]byte) ([][]byte, error) {
	names, doubtful, err := c.withoutOthers(ctx, names)
	return slices.DeleteFunc(names, func(name []byte) bool {
		if doubtful[string(name)] {
			c.unproved.add(name)
		}
		return doubtful[string(name)]
	}), err
}

// warnOfKept tells the user about the keys that were not deleted. A dry run does
// not fail because of them.
func (c *copying) warnOfKept() {
	if c.theirs.keys > 0 {
		c.warn(othersKeysKept.Newf("keys that the source no longer has stay on the target, because others have written them since they were "+
			"copied (%d), such as %.200q", c.theirs.keys, c.theirs.example))
		c.theirs = tally{}
	}
	if c.surplus.keys > 0 && c.OnConflict == Skip {
		c.warn(lackedKeysKept.Newf("copied keys that the source no longer has stay on the target (%d), such as %.200q. %s",
			c.surplus.keys, c.surplus.example, c.CommandLine.to("delete them", c.deleteFlags()...)))
		c.surplus = tally{}
	}
	if c.DryRun {
		for _, f := range judgeDone(c.keptFacts()) {
			c.warn(wouldFail.New(f.text))
		}
		c.lost = tally{}
		c.surplus = tally{}
		c.unproved = tally{}
	}
}
