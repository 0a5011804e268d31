package keycopy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// maxExamples limits how many differing keys the result names.
const maxExamples = 10

// Verified is the result of comparing source and target.
type Verified struct {
	Same    int64 `json:"same"`    // keys with the same value and expiry time on both sides
	Changed int64 `json:"changed"` // keys that the source changed after they were copied
	// Different is the number of keys that differ although the source has
	// not changed them after the copy. The target has changed or lost them.
	Different int64    `json:"different"`
	Examples  []string `json:"examples"` // names of some of the keys that differ
	// ButRead is the number of streams counted in Same whose consumer
	// groups differ in their entries-read counters.
	ButRead int64 `json:"same_but_entries_read,omitempty"`
}

// verifyAll reads the source again, and compares every key that the copy has
// written with the target. Clients may write to both sides at the same time.
func (c *copying) verifyAll(ctx context.Context, from Source) error {
	again := c.forReading()
	c.count.Verifying.Store(again.count)
	defer c.count.Verifying.Store(nil)
	v := &Verified{Examples: []string{}}
	err := again.pass(ctx, from, func(ctx context.Context, node int) error {
		w := &verifier{c: c, all: v, redirecting: newRedirectingClient(ctx, c.to)}
		defer w.redirecting.close()
		return again.serve(ctx, node, func(l *link, b *batch) error { return w.batch(ctx, node, l, b) })
	})
	if err != nil {
		return fmt.Errorf("compare the values: %w", err)
	}
	if missed := again.unread.Load(); missed != nil && len(missed.all) > 0 {
		c.unread.Store(missed)
	}
	c.verified = v
	return nil
}

// verifier compares items with the target.
type verifier struct {
	c           *copying
	all         *Verified
	redirecting *redirectingClient
	ahead       *time.Duration // how far the node's clock is ahead of this machine's; nil until it is needed
}

// batch compares the keys of one batch with the target.
func (w *verifier) batch(ctx context.Context, node int, l *link, b *batch) (err error) {
	var unequal []*item
	result := func(n int, same bool) {
		if same {
			w.judge(&b.items[n], true)
		} else {
			unequal = append(unequal, &b.items[n])
		}
	}
	if len(b.data) > batchBytes { // the batch holds a single large value
		var same bool
		same, err = w.compareLarge(l, &b.items[0])
		result(0, same)
	} else {
		err = w.compare(l, b.items, result)
	}
	if err != nil || len(unequal) == 0 {
		return err
	}
	gone, err := w.goneFromBoth(ctx, node, unequal)
	for n := range gone {
		w.judge(unequal[n], gone[n])
	}
	return err
}

// goneFromBoth reports for each item whether its key has ended since the source was read:
// the target lacks it, and either its expiry time has passed or the source lacks it too.
func (w *verifier) goneFromBoth(ctx context.Context, node int, items []*item) ([]bool, error) {
	names := lists.Map(items, func(i *item) []byte { return i.key })
	onTarget, err := w.c.to.askEach(ctx, wordExists, names)
	if err != nil {
		return nil, err
	}
	var onSource []int64
	if w.c.from != nil && slices.Contains(onTarget, 0) { // a hash also ends when its last field expires
		if onSource, err = w.c.from.askEach(ctx, wordExists, names); err != nil {
			return nil, err
		}
	}
	gone := make([]bool, len(items))
	for n, i := range items {
		leftSource := onSource != nil && onSource[n] == 0
		gone[n] = onTarget[n] == 0 && (leftSource || w.hasExpired(ctx, node, i))
	}
	return gone, nil
}

// hasExpired reports whether an item's expiry time has passed by a node's own clock. The
// copy's clocks ignore differences below a second, so they only serve if the node has no TIME.
func (w *verifier) hasExpired(ctx context.Context, node int, i *item) bool {
	if i.expireMillis == 0 {
		return false
	}
	if w.ahead == nil {
		ahead, err := clockOf(ctx, w.c.to.all, node)
		if err != nil {
			ahead = time.Duration(w.c.targetClock(i.key))*time.Millisecond + expiryMargin
		}
		w.ahead = &ahead
	}
	return i.expireMillis <= time.Now().Add(*w.ahead).UnixMilli()+w.toleranceMillis()
}

// compare compares items with the keys of one node, and passes on each result.
// After an error reply it still reads all other replies, so the link stays usable.
func (w *verifier) compare(l *link, items []item, result func(n int, same bool)) (refusal error) {
	q := w.c.to.expiryQuestion()
	for n := range items {
		l.queue(wordDump, items[n].key)
		l.queue(q.word(), items[n].key)
	}
	if err := l.send(); err != nil {
		return err
	}
	for n := range items {
		i := &items[n]
		reply, err := l.next()
		if err != nil {
			return err
		}
		if n == 0 {
			q.answered = time.Now()
		}
		away := redirects(reply)
		if reply.IsError() && !away && refusal == nil {
			refusal = l.withAddr(fmt.Errorf("DUMP: %w", serverError(reply.Text)))
		}
		same := reply.Kind == resp.Bulk && w.same(reply.Text, i.payload)
		if reply, err = l.next(); err != nil {
			return err
		}
		switch millis, unknown := q.parse(reply, w.c.targetClock(i.key)).Get(); {
		case refusal != nil:
		case away:
			same, refusal = w.compareMoved(i)
		case same && unknown != nil:
			same, refusal = w.compareExpiry(i)
		default:
			same = same && sameExpiry(millis, i.expireMillis, w.toleranceMillis())
		}
		if refusal == nil {
			result(n, same)
		}
	}
	return refusal
}

// same reports whether the payloads from the target and from the source encode
// the same value.
func (w *verifier) same(theirs, payload []byte) bool {
	if !rdb.SameButRead(theirs, payload) {
		return rdb.SameAt(theirs, payload, time.Now().UnixMilli()+w.c.clocks.here)
	}
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	w.all.ButRead++
	return true
}

// compareMoved compares a key whose slot is moving to another node of the
// target.
func (w *verifier) compareMoved(i *item) (bool, error) {
	reply, err := w.redirecting.ask(i.key, wordDump, i.key)
	if err == nil && reply.IsError() {
		err = fmt.Errorf("DUMP: %w", serverError(reply.Text))
	}
	if err != nil || reply.Kind != resp.Bulk || !w.same(reply.Text, i.payload) {
		return false, err
	}
	return w.compareExpiry(i)
}

// compareExpiry compares the expiry time of one key.
func (w *verifier) compareExpiry(i *item) (bool, error) {
	millis, err := w.redirecting.expiry(i.key, w.c.targetClock(i.key))
	return err == nil && sameExpiry(millis, i.expireMillis, w.toleranceMillis()), err
}

// toleranceMillis returns by how much equal expiry times may differ.
func (w *verifier) toleranceMillis() int64 {
	if w.c.relative.Load() || w.c.to.relative.Load() {
		return relativeShiftMillis
	}
	return shiftMillis
}

// judge counts the result for a compared key. If the key differs, the checksum
// of the copied value shows whether the source has changed the key since.
func (w *verifier) judge(i *item, same bool) {
	copied, ours := w.c.owned.find(i.key)
	theirs := !ours && !same && w.c.count.Kept.Load() > 0 // the target has kept its own value for this key
	writtenOnce := ours && !copied.twice
	unchanged := !same && writtenOnce && i.hasSum(copied.sum, w.c.relative.Load())
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	_, refused := w.c.refused[kindOf(i).String()]
	switch v := w.all; {
	case theirs, refused && !same && copied.sum == unknownSum: // do not count the key; the report already names keys that the target refused
	case same:
		v.Same++
	case !unchanged:
		v.Changed++
	default:
		v.Different++
		if len(v.Examples) < maxExamples {
			v.Examples = append(v.Examples, string(i.key))
		}
	}
}

// hasSum reports whether an item has a checksum. If its expiry time is computed
// from PTTL (relative), a slightly different time counts too.
func (i item) hasSum(sum uint64, relative bool) bool {
	if !relative || i.expireMillis == 0 {
		return i.sum() == sum
	}
	last := i.expireMillis + relativeShiftMillis
	for i.expireMillis -= relativeShiftMillis; i.expireMillis <= last; i.expireMillis++ {
		if i.sum() == sum {
			return true
		}
	}
	return false
}

// compareLarge compares a large value. It reads the target's value in pieces.
func (w *verifier) compareLarge(l *link, i *item) (same bool, err error) {
	payload, err := l.gather(i.key, len(i.payload), func(int, int) error { return nil })
	switch {
	case err != nil:
		return false, err
	case payload == nil: // only DUMP can read the value, or it is on another node
		return w.compareMoved(i)
	case rdb.Same(payload, i.payload):
		return w.compareExpiry(i)
	}
	return false, nil
}
