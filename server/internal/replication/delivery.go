package replication

import (
	"fmt"
	"net"
	"strconv"
	"sync"
	"sync/atomic"

	"slotbench/server/internal/command"
	"slotbench/server/internal/journal"
)

// delivery holds the data that the primary sends to one replica. They are sent
// in this order:
//
//	lines     newlines while the replica waits, then the answer to PSYNC
//	transfer  a snapshot, if the replica needs one
//	changes   the journal from there on
//
// A goroutine that needs both Primary.mu and delivery.mu must lock Primary.mu
// first.
type delivery struct {
	primary *Primary
	replica command.Replica
	woken   atomic.Bool  // the event loop has been asked to call Next, but has not called it yet
	heard   atomic.Int64 // Unix milliseconds at which the event loop last took data for the replica

	mu       sync.Mutex
	lines    []byte
	begun    bool // the snapshot or the changes have started, so a keep-alive newline would corrupt them
	transfer *transfer
	data     *journal.Reader // reads the data of d.transfer
	changes  *journal.Reader
	held     bool // the replica has not confirmed the snapshot yet, so changes must wait
	over     bool
}

var _ command.Feed = (*delivery)(nil)

// Next returns the next bytes to send. over reports that the connection should
// be closed.
func (d *delivery) Next() (p []byte, over bool) {
	d.woken.Store(false)
	d.mu.Lock()
	if len(d.lines) > 0 {
		p, d.lines = d.lines, nil
		d.mu.Unlock()
		return p, false
	}
	arrived := false
	if d.transfer != nil && !d.over {
		p = d.data.Next()
		if len(p) > 0 {
			d.begun = true
			d.transfer.took(d, d.data.Offset())
			d.mu.Unlock()
			d.heard.Store(d.primary.config.NowMillis())
			return p, false
		}
		arrived = d.transfer.complete(d.data.Offset())
		if arrived {
			d.over = d.replica.DataOnly
			d.transfer, d.data = nil, nil
		}
	}
	if d.transfer == nil && !d.over && !d.held && d.changes != nil {
		p = d.changes.Next()
	}
	over = d.over
	d.mu.Unlock()
	if arrived {
		d.primary.arrived(d)
	}
	return p, over
}

// Behind returns how many bytes of the journal have not been sent yet.
func (d *delivery) Behind() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.changes == nil {
		return 0
	}
	return d.primary.config.Journal.End() - d.changes.Offset()
}

// Acknowledge records the offset up to which the replica has applied the
// changes.
func (d *delivery) Acknowledge(offset int64) {
	d.mu.Lock()
	released := d.held
	d.held = false
	d.mu.Unlock()
	if released {
		d.wake()
	}
	d.primary.acknowledge(d, offset)
}

// Leave removes the replica after its connection was closed.
func (d *delivery) Leave() { d.primary.leave(d) }

// wake makes the event loop call Next soon.
func (d *delivery) wake() {
	if !d.woken.Swap(true) {
		d.replica.Wake()
	}
}

// sendKeepAlive sends a newline, so that a waiting replica does not close the
// connection.
func (d *delivery) sendKeepAlive() {
	d.mu.Lock()
	begun := d.begun
	if !begun {
		d.lines = append(d.lines, '\n')
	}
	d.mu.Unlock()
	if !begun {
		d.wake()
	}
}

// waits reports whether the replica has taken all bytes of the snapshot that
// exist so far.
func (d *delivery) waits() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.transfer != nil && d.data.Offset() == d.transfer.log.End()
}

// end makes the event loop close the connection.
func (d *delivery) end() {
	d.mu.Lock()
	d.over, d.lines = true, nil
	d.mu.Unlock()
	d.wake()
}

// begin sends the answer to PSYNC and then the snapshot t. After that, it sends
// the changes that follow the current end of the journal.
func (d *delivery) begin(answer string, t *transfer) {
	d.mu.Lock()
	defer d.mu.Unlock()
	reader := t.readerOf(d)
	if reader == nil || d.over {
		return
	}
	d.lines = append(d.lines, answer...)
	d.begun, d.held = t.marked, t.marked
	d.transfer, d.data = t, reader
	d.changes = d.primary.config.Journal.ReadOn()
}

// name returns the replica's address for the log.
func (d *delivery) name() string {
	return net.JoinHostPort(d.replica.Host, strconv.Itoa(d.replica.Port))
}

// answer returns the reply to PSYNC before a full sync. The snapshot contains
// the data at offset. mark is the EOF marker that will follow the snapshot, or
// "" if the snapshot is length-prefixed.
func (d *delivery) answer(id string, offset int64, mark string) string {
	text := ""
	if !d.replica.Old {
		text = fmt.Sprintf("+FULLRESYNC %s %d\r\n", id, offset)
	}
	if mark != "" {
		text += "$EOF:" + mark + "\r\n"
	}
	return text
}
