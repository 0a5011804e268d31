package replication

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"slotbench/internal/redis/resp"
)

// link is a replica's connection to its primary.
type link struct {
	*Replica
	log       *slog.Logger
	settings  ReplicaSettings
	primaryID string // see Replica.FollowNode
	conn      net.Conn
	reader    *bufio.Reader // used until the handshake and the full sync are over

	needsFullSync bool // the node's data differ from the primary's history, so the next link needs a full sync
	refused       bool // the primary has sent data that this server cannot use
}

// serve connects to the primary and applies its changes until the connection
// ends. It always returns an error: the reason the connection ended.
func (l *link) serve(ctx context.Context, addr string) error {
	l.settings = l.config.Settings()
	l.enter(phaseConnecting)
	dialing, cancel := context.WithTimeout(ctx, l.settings.Timeout)
	defer cancel()
	conn, err := l.config.Dial(dialing, addr)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l.conn, l.reader = conn, bufio.NewReaderSize(timeoutReader{l}, resp.MaxSyncLineBytes)
	l.enter(phaseHandshake)
	g, err := l.handshake()
	if err != nil {
		return err
	}
	if g.Full {
		l.enter(phaseSync)
		if err := l.sync(ctx, g); err != nil {
			return fmt.Errorf("full sync: %w", err)
		}
		l.needsFullSync = false
	} else {
		if known, _ := l.config.History.Position(); g.ID != "" && g.ID != known { // the primary has given the history a new id
			l.config.History.Rename(g.ID)
		}
		l.log.Info("The primary sends the missed changes")
	}
	l.enter(phaseConnected)
	l.config.Linked(true)
	l.setLinked(conn)
	defer l.setLinked(nil)
	defer func() { l.currentNanos.Store(time.Now().UnixNano()) }()
	return l.stream(ctx)
}

// enter records the link's new phase, which the command ROLE reports.
func (l *link) enter(phase string) {
	l.change(func(s *status) {
		s.phase = phase
		if phase == phaseConnected {
			s.fault = ""
		}
	})
}

// timeoutReader reads from the connection. It returns an error if no byte
// arrives within the time limit.
type timeoutReader struct{ *link }

func (p timeoutReader) Read(b []byte) (int, error) {
	now := time.Now()
	if err := p.conn.SetReadDeadline(now.Add(p.settings.Timeout)); err != nil {
		return 0, err
	}
	n, err := p.conn.Read(b)
	if n > 0 {
		p.received.Add(int64(n))
		p.heardNanos.Store(now.UnixNano())
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = p.silent()
	}
	return n, err
}

func (l *link) silent() error {
	return fmt.Errorf("the primary has sent nothing for %v (repl-timeout)", l.settings.Timeout)
}

// send sends a command to the primary.
func (l *link) send(frame []byte) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(l.settings.Timeout)); err != nil {
		return err
	}
	_, err := l.conn.Write(frame)
	return err
}

// handshake carries out the handshake. It returns the primary's decision: a
// full or a partial sync.
func (l *link) handshake() (resp.SyncGrant, error) {
	h := resp.SyncHandshake{SyncIntroduction: l.settings.SyncIntroduction}
	if !l.needsFullSync {
		h.ID, h.Offset = l.config.History.Position()
	}
	return h.Run(l.reader, func(words []string) error {
		if words[0] == "PSYNC" {
			if err := l.checkIdentity(); err != nil {
				return err
			}
		}
		return l.send(resp.AppendCommand(nil, words...))
	})
}

// sync replaces the node's data with the primary's. If the node has data, sync
// first receives the new data completely and checks them. So the old data stay
// if the connection breaks, or if this server does not support one of the keys.
func (l *link) sync(ctx context.Context, g resp.SyncGrant) error {
	data, size, err := resp.OpenSyncPayload(l.reader)
	if err != nil {
		return err
	}
	l.syncRead.Store(0)
	l.change(func(s *status) { s.syncBytes = size })
	l.log.Info("Full sync from the primary", "bytes", size)
	data = countingReader{data, l}
	if l.settings.LoadWhenEmpty && l.config.Data.Empty() {
		return l.load(ctx, data, g)
	}
	file, err := createUnnamed(l.settings.Dir)
	if err != nil {
		return err
	}
	defer file.Close()
	received, err := io.Copy(file, data)
	if err != nil {
		return err
	}
	if !l.config.Data.Empty() {
		in := l.keepAlive(ctx, io.NewSectionReader(file, 0, received))
		if err := l.config.Data.Check(in); err != nil {
			l.refused = !in.broken
			return err
		}
		if err := l.config.Data.Preserve(ctx, io.NewSectionReader(file, 0, received)); err != nil {
			l.refused = true
			return err
		}
	}
	return l.load(ctx, io.NewSectionReader(file, 0, received), g)
}

// countingReader counts the received bytes of a full sync.
type countingReader struct {
	from io.Reader
	*link
}

func (c countingReader) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	c.syncRead.Add(int64(n))
	return n, err
}

// load deletes the node's data, and loads the data in an RDB file. From then
// on, the node's history is the primary's.
func (l *link) load(ctx context.Context, rdb io.Reader, g resp.SyncGrant) error {
	in := l.keepAlive(ctx, rdb)
	if err := l.config.Data.Replace(in, func() { l.config.History.Adopt("", 0) }); err != nil {
		l.refused = !in.broken
		return err
	}
	l.config.History.Adopt(g.ID, g.Offset)
	l.log.Info("The primary's data is loaded")
	return nil
}

// keepAlive returns a reader for the RDB file rdb. While it is being read, it
// periodically sends a newline to the primary. Otherwise the primary would
// close the connection. The reader returns an error when ctx ends.
func (l *link) keepAlive(ctx context.Context, rdb io.Reader) *keepAliveReader {
	return &keepAliveReader{ctx: ctx, from: rdb, link: l, signalledAt: time.Now()}
}

// keepAliveReader is the reader that keepAlive returns.
type keepAliveReader struct {
	ctx         context.Context
	from        io.Reader
	link        *link
	signalledAt time.Time
	broken      bool // reading has failed, so the file itself may be valid
}

func (r *keepAliveReader) Read(p []byte) (n int, err error) {
	if err = r.ctx.Err(); err == nil {
		if now := time.Now(); now.Sub(r.signalledAt) >= r.link.config.Pace.Acknowledge {
			r.signalledAt = now
			err = r.link.send([]byte("\n"))
		}
	}
	if err == nil {
		n, err = r.from.Read(p)
	}
	r.broken = r.broken || err != nil && err != io.EOF
	return n, err
}

// acknowledge sends the offset up to which this replica has applied the
// changes.
func (l *link) acknowledge() error {
	_, offset := l.config.History.Position()
	return l.send(resp.AppendCommand(nil, "REPLCONF", "ACK", strconv.FormatInt(offset, 10)))
}

// awaitPause waits while writes are paused. Meanwhile, it sends
// acknowledgements, so that the primary does not close the connection.
func (l *link) awaitPause(ctx context.Context, a Applier) error {
	over := make(chan struct{})
	for a.Paused(func() { close(over) }) {
		for paused := true; paused; {
			select {
			case <-over:
				paused, over = false, make(chan struct{})
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(l.config.Pace.Acknowledge):
				if err := l.acknowledge(); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// stream applies the primary's changes until the connection ends. It sends an
// acknowledgement every Pace.Acknowledge, and whenever the primary
// requests one.
func (l *link) stream(ctx context.Context) error {
	s := stream{applier: l.config.Data.NewApplier(), record: l.config.Data.Record}
	ahead, _ := l.reader.Peek(l.reader.Buffered()) // bytes that have already been read together with the handshake or the data
	n := copy(s.room(), ahead)
	heard := time.Now()
	due := heard // send the first acknowledgement at once, since some primaries wait for it
	for {
		if err := l.awaitPause(ctx, s.applier); err != nil {
			return err
		}
		if err := s.take(n); err != nil {
			_, l.refused = errors.AsType[errDiverged](err)
			l.needsFullSync = true
			return err
		}
		now := time.Now()
		if n > 0 {
			heard = now
			l.heardNanos.Store(now.UnixNano())
		}
		if s.wantsAck || !now.Before(due) {
			s.wantsAck, due = false, now.Add(l.config.Pace.Acknowledge)
			if err := l.acknowledge(); err != nil {
				return err
			}
		}
		if now.Sub(heard) > l.settings.Timeout {
			return l.silent()
		}
		if err := l.conn.SetReadDeadline(due); err != nil {
			return err
		}
		var err error
		n, err = l.conn.Read(s.room())
		l.received.Add(int64(n))
		if err == io.EOF {
			return errors.New("the primary has closed the connection")
		}
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
	}
}
