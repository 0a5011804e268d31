package replication

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// emptyData is an RDB file without keys. It consists of the header for version
// 10, the EOF opcode, and a zero checksum.
const emptyData = "REDIS0010\xff\x00\x00\x00\x00\x00\x00\x00\x00"

// selectCommand is added to the journal at the beginning of each snapshot, as
// in Redis. Programs that read only the changes need it to know the database.
var selectCommand = resp.AppendCommand(nil, "SELECT", "0")

// pieceBytes is the size of the pieces in which a snapshot is sent.
const pieceBytes = 64 << 10

// synchronise sends a snapshot to the replicas in due.sync.
func (p *Primary) synchronise(ctx context.Context, due tasks) {
	p.mu.Lock()
	replicas := p.deliveriesOf(due.sync)
	t := newTransfer(due.mark, replicas)
	p.transfer = t
	p.mu.Unlock()
	stop := context.AfterFunc(ctx, t.abandon)
	err := p.send(ctx, t, replicas, due.empty)
	if err == nil {
		t.end()
	}
	stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.transfer, p.roster.syncing = nil, false
	if err != nil {
		if !errors.Is(err, errNoReplicas) {
			p.config.Log.Warn("A snapshot for replicas failed", "error", err)
		}
		for _, d := range replicas {
			d.end() // the replica will connect again
		}
	}
	p.wakeRun()
}

// send makes the snapshot and sends it to all replicas.
func (p *Primary) send(ctx context.Context, t *transfer, replicas []*delivery, empty bool) error {
	snapshot := p.config.Snapshot
	if empty {
		snapshot = p.emptySnapshot
	}
	if !t.marked {
		return p.sendFile(ctx, t, replicas, snapshot)
	}
	mark := slot.NewID()
	w := bufio.NewWriterSize(t, pieceBytes)
	if err := snapshot(ctx, w, func() { p.begin(t, replicas, mark) }); err != nil {
		return err
	}
	_, _ = w.WriteString(mark) // Flush returns the error
	return w.Flush()
}

// sendFile writes the snapshot to a temporary file, and then sends it with its
// length. The length must be sent first, so the whole snapshot must exist
// before that.
func (p *Primary) sendFile(ctx context.Context, t *transfer, replicas []*delivery, snapshot Snapshot) error {
	file, err := createUnnamed(p.config.Dir)
	if err != nil {
		return err
	}
	defer file.Close()
	w := bufio.NewWriterSize(file, pieceBytes)
	err = snapshot(ctx, w, func() { p.begin(t, replicas, "") })
	if err := errors.Join(err, w.Flush()); err != nil {
		return err
	}
	length, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	p.mu.Lock()
	p.enter(replicas, receiving)
	p.mu.Unlock()
	if _, err := fmt.Fprintf(t, "$%d\r\n", length); err != nil {
		return err
	}
	_, err = io.CopyBuffer(t, io.NewSectionReader(file, 0, length), make([]byte, pieceBytes))
	return err
}

// createUnnamed creates a temporary file in a folder, and removes the file's
// name. The content stays until the file is closed.
func createUnnamed(dir string) (*os.File, error) {
	file, err := os.CreateTemp(dir, "temp-sync-*.rdb")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// emptySnapshot writes a snapshot without keys. It is for replicas that need
// only the changes.
func (p *Primary) emptySnapshot(ctx context.Context, w io.Writer, atMoment func()) error {
	if err := p.config.Moment(ctx, atMoment); err != nil {
		return err
	}
	_, err := io.WriteString(w, emptyData)
	return err
}

// begin prepares the deliveries: each replica gets the answer to PSYNC, the
// snapshot, and then all changes after this moment. begin is called at the
// moment of the snapshot, while no data can change.
func (p *Primary) begin(t *transfer, replicas []*delivery, mark string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.beginHistory()
	offset := p.config.Journal.End()
	for _, d := range replicas {
		d.begin(d.answer(p.lineage.id, offset, mark), t)
	}
	if p.mayAdd() {
		p.signal(selectCommand)
	}
	next := receiving
	if !t.marked {
		next = preparing
	}
	p.enter(replicas, next)
}

// enter records that replicas have entered another phase. The caller must hold
// p.mu.
func (p *Primary) enter(replicas []*delivery, next phase) {
	for _, d := range replicas {
		if m := p.roster.find(d.replica.ID); m != nil {
			m.phase, m.heardMillis = next, p.config.NowMillis()
		}
	}
}

// deliveriesOf returns the deliveries of the replicas with the given ids. It
// leaves out replicas that are no longer connected. The caller must hold p.mu.
func (p *Primary) deliveriesOf(ids []int64) (connected []*delivery) {
	for _, id := range ids {
		if d := p.deliveries[id]; d != nil {
			connected = append(connected, d)
		}
	}
	return connected
}
