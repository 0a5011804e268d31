package transfer

import (
	"context"
	"strconv"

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

// verify reads the source again, and compares every key that the copy has
// written with the target. Clients may write to both sides at the same time.
func (c *copying) verify(ctx context.Context, from Source) (*Verified, error) {
	again := &copying{Options: c.Options, wanted: c.wanted, to: c.to, pace: c.pace, owned: c.owned, clocks: c.clocks, count: new(Progress), throttle: c.throttle, runs: c.runs}
	c.count.Verifying.Store(true)
	v := &Verified{Examples: []string{}}
	err := again.pass(ctx, from, func(ctx context.Context, node int) error {
		w := &verifier{c: c, all: v, redirecting: newRedirectingClient(ctx, c.to)}
		defer w.redirecting.close()
		return again.serve(ctx, node, func(l *link, b *batch) error { return w.batch(l, b) })
	})
	if missed := again.unread.Load(); missed != nil && len(missed.all) > 0 {
		c.unread.Store(missed)
	}
	return v, err
}

// verifier compares batches with the target.
type verifier struct {
	c           *copying
	all         *Verified
	redirecting *redirectingClient
}

// batch compares the keys of one batch with the target.
func (w *verifier) batch(l *link, b *batch) error {
	if len(b.data) > batchBytes { // the batch holds a single large value
		return w.compareLarge(l, &b.items[0])
	}
	for n := range b.items {
		l.queue(wordDump, b.items[n].key)
		l.queue(wordExpiry, b.items[n].key)
	}
	if err := l.send(); err != nil {
		return err
	}
	for n := range b.items {
		i := &b.items[n]
		reply, err := l.next()
		if err != nil {
			return err
		}
		away := redirects(reply)
		if reply.IsError() && !away {
			return l.withAddr(serverError(reply.Text))
		}
		same := reply.Kind == resp.Bulk && w.same(reply.Text, i.payload)
		if reply, err = l.next(); err != nil {
			return err
		}
		same = same && expiresAt(reply, i)
		if away {
			if same, err = w.compareMoved(i); err != nil {
				return err
			}
		}
		w.judge(i, same)
	}
	return nil
}

// same reports whether the payloads from the target and from the source encode
// the same value.
func (w *verifier) same(theirs, payload []byte) bool {
	if !rdb.SameButRead(theirs, payload) {
		return rdb.Same(theirs, payload)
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
	if err != nil || reply.Kind != resp.Bulk || !w.same(reply.Text, i.payload) {
		return false, err
	}
	reply, err = w.redirecting.ask(i.key, wordExpiry, i.key)
	return expiresAt(reply, i), err
}

// shiftMillis is the largest difference between two expiry times that count as
// equal. When a slot moves key by key, each key gets its remaining time to live
// at the new node. Its expiry is therefore delayed by the duration of
// the transfer.
const shiftMillis = 5

// expiresAt reports whether a reply to PEXPIRETIME agrees with the expiry time
// of an item. It returns true for servers before Redis 7.0, which lack this
// command.
func expiresAt(reply resp.Reply, i *item) bool {
	if reply.IsError() {
		return true
	}
	millis, err := expiryOf(reply)
	if millis == 0 || i.expireMillis == 0 {
		return err == nil && millis == i.expireMillis
	}
	return err == nil && max(millis-i.expireMillis, i.expireMillis-millis) <= shiftMillis
}

// expiryOf parses a reply to PEXPIRETIME. It returns a Unix time in
// milliseconds, or 0 if the key never expires.
func expiryOf(reply resp.Reply) (int64, error) {
	millis, err := strconv.ParseInt(string(reply.Text), 10, 64)
	return max(0, millis), err
}

// judge counts the result for a compared key. If the key differs, the checksum
// of the copied value shows whether the source has changed the key since.
func (w *verifier) judge(i *item, same bool) {
	sum, ours := w.c.owned.find(i.key)
	theirs := !ours && !same && w.c.count.Kept.Load() > 0 // the target has kept its own value for this key
	w.c.mu.Lock()
	defer w.c.mu.Unlock()
	_, refused := w.c.refused[kindOf(i).String()]
	switch v := w.all; {
	case theirs, refused && !ours && !same: // do not count the key; the report already names keys that the target refused
	case same:
		v.Same++
	case !ours || sum != i.sum() || w.c.owned.claimedTwice(i.key):
		v.Changed++
	default:
		v.Different++
		if len(v.Examples) < maxExamples {
			v.Examples = append(v.Examples, string(i.key))
		}
	}
}

// compareLarge compares a large value. It reads the target's value in pieces.
func (w *verifier) compareLarge(l *link, i *item) error {
	payload, err := l.gather(i.key, func(int, int) error { return nil })
	if err != nil {
		return err
	}
	var same bool
	if payload == nil { // only DUMP can read the value, or it is on another node
		same, err = w.compareMoved(i)
	} else {
		var expiry resp.Reply
		expiry, err = w.redirecting.ask(i.key, wordExpiry, i.key)
		same = rdb.Same(payload, i.payload) && expiresAt(expiry, i)
	}
	if err == nil {
		w.judge(i, same)
	}
	return err
}
