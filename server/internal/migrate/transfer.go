package migrate

import (
	"errors"
	"slices"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
	"slotbench/server/internal/store"
)

// transfer carries out one MIGRATE. It sends several batches of keys before it
// reads their answers. So it can encode a batch while the target stores the
// previous one:
//
//	        the next key is in flight for another transfer
//	       +-----------> waiting ----------+
//	       |                               |
//	    packing <--------------------------+
//	     |   ^
//	batch    | the oldest batch is answered
//	     |   |
//	     v   |     an idle link was closed: send all again on another
//	  sending --> answering
//	     |           |
//	     +-----------+--> failed: keys without an answer stay here
//
// If the target answers +OK, the key is deleted here. If it answers an error,
// the key stays, and the transfer continues. In both cases, the key is no
// longer in flight.
type transfer struct {
	mover   *Mover
	request command.Migration

	next    int         // index of the next key in request.Keys to be sent
	batches []*keyBatch // batches that were sent but not answered, oldest first
	bytes   int         // size of the commands in batches
	link    *link
	refused error // the target's first error; nil: none
}

// anyKey reports whether this node has at least one of the keys.
func (t *transfer) anyKey() bool {
	st := t.mover.Store
	return slices.ContainsFunc(t.request.Keys, func(key []byte) bool {
		s := st.Count().Of(key)
		table := st.Lock(s, t.mover.NowMillis())
		defer st.Unlock(s)
		_, found := table.Peek(key)
		return found
	})
}

// run moves the keys. It returns the error for MIGRATE's reply.
func (t *transfer) run() (err error) {
	defer t.release()
	if t.link, err = t.mover.take(t.request); err != nil {
		return err
	}
	for t.next < len(t.request.Keys) || len(t.batches) > 0 {
		blocked, err := t.fill()
		switch {
		case err != nil:
		case len(t.batches) > 0:
			err = t.readAnswers()
		case blocked:
			err = t.wait(t.request.Keys[t.next])
		}
		if err != nil {
			return err
		}
	}
	return t.refused
}

// fill sends batches until the limit of unanswered data is reached. It sets
// blocked if it stopped at a key that is in flight for another transfer.
func (t *transfer) fill() (blocked bool, err error) {
	for full := false; !full && !blocked && t.next < len(t.request.Keys) && t.bytes < maxInFlightBytes; {
		p := t.mover.spare.Get().(*keyBatch)
		full, blocked = t.pack(p)
		if len(p.keys) == 0 {
			t.mover.recycle(p)
			continue
		}
		t.batches, t.bytes = append(t.batches, p), t.bytes+len(p.frames)
		if err := t.link.send(p.frames, t.request.Timeout); err != nil {
			if err := t.recover(err); err != nil {
				return false, err
			}
		}
	}
	return blocked, nil
}

// release keeps the link for later requests if it can be used again.
func (t *transfer) release() {
	if t.link != nil {
		t.link.expect(0)
		t.mover.put(t.link)
	}
}

// readAnswers reads the answers to the oldest batch, and deletes the keys that
// the target has stored.
func (t *transfer) readAnswers() error {
	p := t.batches[0]
	var gone, stay [][]byte
	for p.answered < len(p.keys) {
		t.link.expect(len(p.keys) - p.answered)
		reply, err := t.link.receive(t.request.Timeout)
		if err != nil {
			t.finishKeys(gone, stay)
			return t.recover(err)
		}
		t.link.cached = false // the target has answered, so it has not closed the link
		key := p.keys[p.answered]
		p.answered++
		switch {
		case reply.Kind != resp.Simple:
			if t.refused == nil {
				t.refused = errRefused(reply.Text)
			}
			stay = append(stay, key)
		case t.request.Copy:
			stay = append(stay, key)
		default:
			gone = append(gone, key)
		}
		if !t.link.holdsMore() { // no further answer has arrived: finish these keys now, since clients may be waiting for them
			t.finishKeys(gone, stay)
			gone, stay = gone[:0], stay[:0]
		}
	}
	t.finishKeys(gone, stay)
	t.batches, t.bytes = t.batches[1:], t.bytes-len(p.frames)
	t.mover.recycle(p)
	return nil
}

// recover handles an error of the link. Usually it ends the transfer: keys
// without an answer stay, and recover returns the error for MIGRATE's reply.
//
// But the target may just have closed an idle link. So if a link that was idle
// fails before its first answer, recover sends everything again on another
// link. The target may have carried out a RESTORE already. Then it answers the
// second one with the error BUSYKEY, and the key stays here.
func (t *transfer) recover(err error) error {
	for err != nil && t.link.cached && !isTimeout(err) {
		t.link.close()
		if t.link, err = t.mover.take(t.request); err != nil {
			t.endFlights()
			return err
		}
		for _, p := range t.batches {
			if err = t.link.send(p.frames, t.request.Timeout); err != nil {
				break
			}
		}
	}
	if err == nil {
		return nil
	}
	t.endFlights()
	t.link.close()
	t.link = nil
	if errors.Is(err, errSend) {
		return errWriting
	}
	return errReading
}

// endFlights removes the in-flight marks of all unanswered keys. The keys stay
// on this node.
func (t *transfer) endFlights() {
	for _, p := range t.batches {
		t.finishKeys(nil, p.keys[p.answered:])
		t.mover.recycle(p)
	}
	t.batches, t.bytes = nil, 0
}

// finishKeys deletes the keys listed in gone. It removes the in-flight marks of
// the keys in both lists, so that the commands waiting for them can continue.
func (t *transfer) finishKeys(gone, stay [][]byte) {
	t.inSlices(gone, func(table store.Table, keys [][]byte) {
		for _, key := range keys {
			table.Shed(key)
		}
		t.mover.Flights.End(keys)
	})
	t.inSlices(stay, func(_ store.Table, keys [][]byte) { t.mover.Flights.End(keys) })
}

// inSlices calls do with up to sliceKeys keys of one slot at a time, while it
// holds the slot's lock. So no client has to wait for the slot for long.
func (t *transfer) inSlices(keys [][]byte, do func(table store.Table, keys [][]byte)) {
	st := t.mover.Store
	for len(keys) > 0 {
		s, n := st.Count().Of(keys[0]), 1
		for n < min(len(keys), sliceKeys) && st.Count().Of(keys[n]) == s {
			n++
		}
		st.Step(s, t.mover.NowMillis(), func(table store.Table) { do(table, keys[:n]) })
		keys = keys[n:]
	}
}

// wait waits until a key is no longer in flight for another transfer. Call it
// only while this transfer has no key in flight. So two transfers never wait
// for each other.
func (t *transfer) wait(key []byte) error {
	landed := make(chan struct{})
	if !t.mover.Flights.Await(key, func() { close(landed) }) {
		return nil
	}
	select {
	case <-landed:
		return nil
	case <-time.After(t.request.Timeout):
	case <-t.mover.open.Done():
	}
	return errWriting
}
