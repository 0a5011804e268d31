package keycopy

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// action says how the copy changes a key on the target.
type action byte

const (
	create         action = iota
	replaceForeign        // replace a value that the copy did not write; the user has allowed this
	replace               // replace a value that an earlier run of the copy wrote
	replaceAgain          // replace a value that this run wrote, since the key was read twice
	keep                  // leave the target's value
	unchanged             // leave the value, since an earlier run wrote the same one, or a later one
	doubted               // as unchanged, but the target may have lost the write: compare the value first
	undecided             // writer.single decides later, since the key's slot is moving
)

func (a action) writes() bool { return a <= replaceAgain }

// writer writes batches to one node of the target. It first asks which of the
// keys exist, because some existing keys must not be overwritten.
type writer struct {
	c           *copying
	l           *link
	redirecting *redirectingClient
	actions     []action
	there       []bool  // for each item, whether the target had the key
	moving      []bool  // for each item, whether its slot is moving
	later       []*item // items that the batch could not write; writer.single writes them
	number      []byte
	keys        []LogKey
	words       [6][]byte
}

// write writes all batches for a node.
func (c *copying) write(ctx context.Context, node int) error {
	w := &writer{c: c, redirecting: newRedirectingClient(ctx, c.to)}
	defer w.redirecting.close()
	return c.serve(ctx, node, func(l *link, b *batch) error {
		w.l = l
		if r := c.budgets[node]; r != nil {
			return w.writeWithinBudget(ctx, node, r, b)
		}
		return w.batch(b)
	})
}

// batch writes one batch.
func (w *writer) batch(b *batch) (err error) {
	w.later = w.later[:0]
	w.actions = w.actions[:0]
	w.there = w.there[:0]
	w.moving = w.moving[:0]
	if w.c.older.Load() {
		for n := range b.items {
			b.items[n].payload = rdb.Older(b.items[n].payload)
		}
	}
	if len(b.data) > batchBytes { // the batch holds a single large value
		return w.single(&b.items[0])
	}
	conflict := error(nil) // returned only at the end, since the other keys of the batch are still written
	logged := false
	defer func() {
		if err != nil && !errors.Is(err, conflict) {
			for n, act := range w.actions {
				w.c.abandon(&b.items[n], act, logged)
			}
		}
	}()
	if err := w.decide(b, &conflict); err != nil {
		return err
	}
	if err := w.confirm(b); err != nil {
		return err
	}
	number := int64(0)
	if !w.c.DryRun {
		if err = w.keep(b); err != nil {
			return err
		}
		if number, err = w.logBatch(b); err != nil {
			return err
		}
		logged = true
		if err := w.restore(b); err != nil {
			return err
		}
	}
	for _, i := range w.later {
		if err := w.single(i); err != nil {
			return err
		}
	}
	return errors.Join(conflict, w.c.journal.written(number))
}

// abandon takes back what judge has recorded, after the write of a key has failed.
// A write counts as made only when it is acknowledged. logged reports whether the
// write may have been sent.
func (c *copying) abandon(i *item, act action, logged bool) {
	switch {
	case act == keep || act == unchanged || act == undecided:
		return
	case !logged && (act == create || act == replaceForeign):
		c.owned.remove(i.key)
	default:
		c.owned.markUnsure(i.key)
	}
	c.uncount(i)
}

// confirm compares the doubted keys of a batch with the target. Those that differ,
// or that the target does not show, are written again.
func (w *writer) confirm(b *batch) error {
	var items []item
	var places []int
	for n, act := range w.actions {
		if act == doubted {
			items = append(items, b.items[n])
			places = append(places, n)
		}
	}
	if len(items) == 0 {
		return nil
	}
	v := &verifier{c: w.c, all: new(Verified), redirecting: w.redirecting}
	err := v.compare(w.l, items, func(n int, same bool) {
		if same {
			w.actions[places[n]] = unchanged
			w.c.count.Unchanged.Add(1)
		}
	})
	if _, refused := errors.AsType[serverError](err); err != nil && !refused {
		return err
	}
	for _, n := range places {
		if w.actions[n] == doubted {
			w.actions[n] = w.c.rewrite(&b.items[n])
		}
	}
	return nil
}

// rewrite returns the action for a doubted key that is not known to be right, and
// counts it.
func (c *copying) rewrite(i *item) action {
	c.countWrite(i, byCopy)
	return replace
}

// countWrite counts an item that is about to be written over a value of some author.
func (c *copying) countWrite(i *item, over author) {
	i.over = over
	i.counted = true
	c.count.add(i, 1)
}

// uncount reverses countWrite, if it was called.
func (c *copying) uncount(i *item) {
	if i.counted {
		i.counted = false
		c.count.add(i, -1)
	}
}

// logBatch records in the log which keys of a batch will be written next.
func (w *writer) logBatch(b *batch) (number int64, err error) {
	if w.c.journal == nil {
		return 0, nil
	}
	var kept []LogKey
	w.keys = w.keys[:0]
	for n := range b.items {
		switch i := &b.items[n]; w.actions[n] {
		case keep:
			kept = append(kept, LogKey{Name: i.key})
		case unchanged, undecided:
		case replaceAgain:
			if k, log := w.c.repeats.filter(i.logKey(replaceAgain)); log {
				w.keys = append(w.keys, k)
			}
		default:
			w.keys = append(w.keys, i.logKey(w.actions[n]))
		}
	}
	if err := w.c.journal.record(EventKept, "", kept...); err != nil {
		return 0, err
	}
	return w.c.journal.begin(w.l.addr, w.keys)
}

// logKey returns the entry for the log. If the key was read twice, its checksum
// is unknown, since either value may be written last.
func (i *item) logKey(act action) LogKey {
	k := LogKey{Name: i.key, Value: i.version().value, ExpireMillis: i.expireMillis}
	if act != replaceAgain {
		k.Sum = i.sum()
	}
	return k
}

var wordExists = []byte("EXISTS")

// decide asks the target which keys of a batch exist, and chooses the action
// for each key. *conflict is set to the error for the first key that must not
// be overwritten.
func (w *writer) decide(b *batch, conflict *error) error {
	for n := range b.items {
		w.l.queue(wordExists, b.items[n].key)
	}
	if err := w.l.send(); err != nil {
		return err
	}
	for range b.items {
		reply, err := w.l.next()
		if err != nil {
			return err
		}
		if reply.IsError() && !redirects(reply) {
			return w.l.withAddr(fmt.Errorf("EXISTS: %w", serverError(reply.Text)))
		}
		w.moving = append(w.moving, redirects(reply))
		w.there = append(w.there, string(reply.Text) != "0")
	}
	if err := w.settleBatch(b); err != nil {
		return err
	}
	for n := range b.items {
		if w.moving[n] {
			w.later = append(w.later, &b.items[n])
			w.actions = append(w.actions, undecided)
			continue
		}
		act, err := w.c.judge(&b.items[n], w.there[n])
		if *conflict == nil {
			*conflict = err
		}
		w.actions = append(w.actions, act)
	}
	return nil
}

const equalOwnText = "keys that the target had already, with equal values, stay its own, so --delete never removes them. " +
	"For a mirror, give the --log of the copy that wrote them, or empty the target first"

// judge chooses the action for a key, and counts it. The second argument
// reports whether the target has the key.
func (c *copying) judge(i *item, there bool) (action, error) {
	there = there && !c.wouldBeGone[string(i.key)]
	if c.onlyAdds && there && c.owned.isLeft(i.key) {
		c.count.Kept.Add(1)
		return unchanged, nil // keep would take the key out of the log
	}
	replaces := c.OnConflict == Replace && (!i.equal || c.Follow) // only a copied key follows the source's deletion
	before := c.owned.claim(i, !there || replaces)
	if c.owned.isFollowed(i.key) {
		c.owned.sent.push(c.owned.hash(i.key), i.version())
	}
	switch {
	case before.same && there && c.target.Suspect.has(slot.Of(i.key)):
		return doubted, nil
	case before.same && there:
		c.count.Unchanged.Add(1)
		return unchanged, nil
	case before.again:
		c.count.Again.Add(1)
		if there && !i.counted {
			i.over = byCopy
		}
		return replaceAgain, nil
	case there && !before.ours && i.equal && !replaces && c.OnConflict != Skip:
		c.count.Unchanged.Add(1)
		c.owned.noteEqual(i.key)
		if c.Delete {
			c.equalOwn.Do(func() { c.warn(othersKeysKept.New(equalOwnText)) })
		}
		return keep, nil
	case there && !before.ours && c.OnConflict != Replace:
		c.count.Kept.Add(1)
		if c.OnConflict != Skip && c.DryRun {
			c.warn(wouldFail.Newf("the real copy would fail: %v", c.conflictError(i.key)))
		}
		if c.OnConflict == Skip || c.DryRun {
			return keep, nil
		}
		return keep, c.conflictError(i.key)
	case there && !before.ours:
		c.countWrite(i, byOthers)
		return replaceForeign, nil
	case there:
		c.countWrite(i, byCopy)
		return replace, nil
	}
	c.countWrite(i, byNobody)
	if before.ours {
		return replace, nil
	}
	return create, nil
}

// disown reverses what judge has recorded, because the key was not written.
func (c *copying) disown(i *item) {
	c.owned.remove(i.key)
	c.uncount(i)
}

// acknowledge records that the target has accepted an item. there reports whether it had the key.
func (c *copying) acknowledge(i *item, there bool) {
	if !there {
		c.keyCount.added.Add(1)
	}
	// If the key shows its previous value again, a client has written that. But
	// unlike a round, a full pass may read a key twice, and then write either value last.
	if c.Follow && (c.changed != nil || !c.owned.claimedTwice(i.key)) {
		c.owned.sent.keepLast(c.owned.hash(i.key))
	}
}

// restore writes the keys of a batch according to their actions.
func (w *writer) restore(b *batch) error {
	for n := range b.items {
		if w.actions[n].writes() {
			w.l.queue(w.restoreWords(&b.items[n], w.actions[n])...)
		}
	}
	if len(w.l.out) == 0 {
		return nil
	}
	if err := w.l.send(); err != nil {
		return err
	}
	for n := range b.items {
		if !w.actions[n].writes() {
			continue
		}
		reply, err := w.l.next()
		if err != nil {
			return err
		}
		if reply.IsError() {
			w.refusedCreate(&b.items[n], string(reply.Text))
			w.later = append(w.later, &b.items[n])
		} else {
			w.c.acknowledge(&b.items[n], w.there[n])
		}
	}
	return nil
}

var (
	wordRestore  = []byte("RESTORE")
	wordAbsolute = []byte("ABSTTL")
	wordReplace  = []byte("REPLACE")
	wordDelete   = []byte("DEL")
)

// restoreWords returns the command that writes a key. It is valid until the
// next call.
func (w *writer) restoreWords(i *item, act action) [][]byte {
	w.number = strconv.AppendInt(w.number[:0], i.expireMillis, 10)
	w.words = [6][]byte{wordRestore, i.key, w.number, i.payload, wordAbsolute, wordReplace}
	if act == create {
		return w.words[:5]
	}
	return w.words[:]
}
