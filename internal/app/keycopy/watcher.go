package keycopy

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes"
)

// The intervals and timeouts of a watcher.
const (
	watchRetry   = 200 * time.Millisecond // interval between connection attempts
	watchAck     = time.Second            // interval between acknowledgements to the primary
	watchSilence = 60 * time.Second       // idle timeout of a connection
	prepareLimit = 10 * time.Minute       // timeout of the synchronisation; long, since a primary may be busy with other replicas
)

// watcher reads the changes of one primary of the source, as a replica does. It
// needs only the names of the changed keys, because their values are read from
// the source afterwards. It therefore requests a synchronisation without keys.
//
// The target need not support the source's commands, and it does no harm to
// read a change twice.
type watcher struct {
	f    *follower
	addr string // address that the cluster announces

	begun    atomic.Bool  // the watcher has begun to record changes
	offset   atomic.Int64 // replication offset up to which all changes are recorded
	id       string       // id of the replication history
	commands changedKeys
	end      context.CancelFunc
}

// errNoPSYNC is the error for a server that accepts no replicas.
var errNoPSYNC = errors.New("the source does not allow replication of its changes, as is usual for managed services. " +
	"Copy without --follow, and repeat the same command with --delete: each run brings the target up to date. Stop the writers before the last run")

// run reads the changes of the primary until ctx ends.
func (w *watcher) run(ctx context.Context) {
	for {
		err := w.serve(ctx)
		if ctx.Err() != nil {
			return
		}
		if isForbidden(err) {
			w.f.fail(fmt.Errorf("node %s: %w (it answers: %w)", w.addr, errNoPSYNC, err))
			return
		}
		if err != nil && strings.Contains(err.Error(), "-MISCONF") { // waiting rarely cures a disk
			w.f.fail(fmt.Errorf("source: node %s %w (MISCONF), so it does not send its changes: "+
				"copy without --follow and --switch, or try again when INFO persistence reports ok", w.addr, nodes.ErrCannotSave))
			return
		}
		w.f.reportTrouble(w.addr, err)
		if await.Pause(ctx, watchRetry) != nil {
			return
		}
	}
}

// isForbidden reports whether a server refuses PSYNC permanently.
func isForbidden(err error) bool {
	return strings.Contains(err.Error(), "PSYNC") && (product.MeansNoCommand(err.Error()) || containsAny(err.Error(), "NOPERM", "not allowed"))
}

// serve reads the changes over one connection, until the connection fails.
func (w *watcher) serve(ctx context.Context) error {
	l, err := dial(ctx, w.f.from.access, w.addr)
	if err != nil {
		return err
	}
	defer l.Close()
	conn := &timeoutConn{link: l, limit: prepareLimit}
	in := bufio.NewReaderSize(conn, 64<<10)
	g, err := w.handshake(l, in)
	if err != nil {
		return l.withAddr(err)
	}
	if g.Full {
		data, _, err := resp.OpenSyncPayload(in)
		if err == nil {
			_, err = io.Copy(io.Discard, data) // only servers before Redis 7.0 send keys here
		}
		if err != nil {
			return l.withAddr(fmt.Errorf("full sync: %w", err))
		}
		w.f.readAgain() // before the new offset, which would mean that all changes are recorded
		w.id, w.commands = g.ID, changedKeys{}
		w.offset.Store(g.Offset)
	} else if g.ID != "" && g.ID != w.id { // a replica has replaced the primary, and may lack changes that were read from the old one
		w.f.readAgain()
		w.id = g.ID
	}
	w.begun.Store(true)
	w.f.reportTrouble(w.addr, nil)
	return l.withAddr(w.stream(conn, in))
}

// handshake asks the primary for all changes that are not recorded yet.
func (w *watcher) handshake(l *link, in *bufio.Reader) (resp.SyncGrant, error) {
	h := resp.SyncHandshake{SyncIntroduction: resp.SyncIntroduction{ChangesOnly: true}, ID: w.id, Offset: w.offset.Load()}
	return h.Run(in, func(command []string) error { return l.Send(resp.AppendCommand(nil, command...)) })
}

// stream records the names of the changed keys. Once a second, it acknowledges
// the replication offset to the primary.
func (w *watcher) stream(conn *timeoutConn, in *bufio.Reader) error {
	commands := aof.Reader{In: in, Offset: w.offset.Load()}
	conn.limit = watchAck
	heard, due := time.Now(), time.Time{} // acknowledge at once, since some primaries wait for that
	var names [][]byte
	for {
		args, _, err := commands.Next()
		now := time.Now()
		silent := errors.Is(err, os.ErrDeadlineExceeded)
		switch {
		case err == nil:
			heard = now
			var all bool
			names, all = w.commands.appendNames(names[:0], args)
			if all {
				w.f.recordFlush()
			}
			if w.commands.beside {
				w.f.besideKeys.Store(true)
			}
			w.f.flushes.add(w.addr, w.commands.emptied)
			w.f.changed.add(names)
			w.offset.Store(commands.Offset)
		case !silent:
			return err
		case now.Sub(heard) > watchSilence:
			return fmt.Errorf("it has sent nothing for %v", watchSilence)
		}
		if now.Before(due) {
			continue
		}
		due = now.Add(watchAck)
		ack := resp.AppendCommand(nil, "REPLCONF", "ACK", strconv.FormatInt(commands.Offset, 10))
		if err := conn.Send(ack); err != nil {
			return err
		}
	}
}

// timeoutConn is a connection whose reads time out after c.limit.
type timeoutConn struct {
	*link
	limit time.Duration
}

func (c *timeoutConn) Read(b []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.limit)); err != nil {
		return 0, err
	}
	return c.link.Read(b)
}
