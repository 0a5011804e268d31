package replication

import (
	"errors"
	"sync"

	"slotbench/server/internal/journal"
)

// aheadBytes limits how much of a snapshot is buffered for the slowest replica.
// Beyond this limit, writing the snapshot blocks.
const aheadBytes = 4 << 20

// errNoReplicas is returned if all recipients of a snapshot have disconnected.
var errNoReplicas = errors.New("all replicas have left")

// transfer sends one snapshot to several replicas. Each replica reads it at its
// own speed.
type transfer struct {
	marked bool // an EOF marker follows the data; false: the data are length-prefixed
	log    *journal.Log

	mu         sync.Mutex
	moved      sync.Cond                // signals that a replica has taken data or was disconnected
	recipients map[*delivery]*recipient // the replicas that are still connected
	ended      bool
}

// recipient is a replica that receives the snapshot.
type recipient struct {
	reader *journal.Reader // reads the snapshot; delivery.begin passes it to the replica's delivery
	taken  int64           // offset in log up to which the replica has taken the snapshot
}

func newTransfer(marked bool, deliveries []*delivery) *transfer {
	t := &transfer{marked: marked, log: journal.New(0, 0), recipients: make(map[*delivery]*recipient)}
	t.moved.L = &t.mu
	for _, d := range deliveries {
		t.recipients[d] = &recipient{reader: t.log.ReadOn()}
	}
	return t
}

// Write adds a part of the snapshot. It waits while the slowest replica has
// more than aheadBytes bytes to read. It returns an error if no replica is
// left.
func (t *transfer) Write(p []byte) (int, error) {
	t.log.Append(p)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.wakeAll()
	for t.largestLag() > aheadBytes {
		t.moved.Wait()
	}
	if len(t.recipients) == 0 {
		return 0, errNoReplicas
	}
	return len(p), nil
}

// wakeAll makes the event loops of all replicas take more data. The caller must
// hold t.mu.
func (t *transfer) wakeAll() {
	for d := range t.recipients {
		d.wake()
	}
}

// largestLag returns the number of bytes that the slowest replica still has to
// read. The caller must hold t.mu.
func (t *transfer) largestLag() (most int64) {
	for _, r := range t.recipients {
		most = max(most, t.log.End()-r.taken)
	}
	return most
}

// end records that the snapshot is complete.
func (t *transfer) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	t.wakeAll()
}

// abandon ends the transfer, so that Write returns an error.
func (t *transfer) abandon() {
	t.mu.Lock()
	defer t.mu.Unlock()
	clear(t.recipients)
	t.moved.Signal()
}

// complete reports whether a replica at this offset has the whole snapshot.
func (t *transfer) complete(offset int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ended && offset == t.log.End()
}

// readerOf returns the reader for a replica, or nil if the replica is no longer
// connected.
func (t *transfer) readerOf(d *delivery) *journal.Reader {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.recipients[d]; r != nil {
		return r.reader
	}
	return nil
}

// took records the offset up to which a replica has taken the snapshot.
func (t *transfer) took(d *delivery, offset int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if r := t.recipients[d]; r != nil {
		r.taken = offset
		t.moved.Signal()
	}
}

// leave removes a replica that was disconnected.
func (t *transfer) leave(d *delivery) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.recipients, d)
	t.moved.Signal()
}
