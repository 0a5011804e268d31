package record

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"

	"slotbench/internal/load/tap"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
)

// snapshot is an RDB file that a server is sending, and the writes from there to the log.
type snapshot struct {
	conn     net.Conn
	logBegan chan string // gets the reply to INFO at that moment
	acks     atomic.Int64
	done     chan struct{}

	// These are set before done is closed.
	err      error
	gapBytes int64 // negative if unknown
	gap      []byte
}

// beginSnapshot returns at the moment at which the server takes its snapshot. The file is
// saved in the background, until ctx ends.
func (n *node) beginSnapshot(ctx context.Context) (*snapshot, error) {
	conn, err := tap.Dial(ctx, n.options)
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(ctx, func() { _ = conn.Close() })
	in := bufio.NewReaderSize(tap.Reader{Conn: conn}, 256<<10)
	handshake := resp.SyncHandshake{Reader: true}
	grant, err := handshake.Run(in, conn.SendCommand)
	if err != nil {
		release()
		_ = conn.Close()
		return nil, err
	}
	s := &snapshot{conn: conn, logBegan: make(chan string, 1), done: make(chan struct{}), gapBytes: -1}
	go func() {
		defer close(s.done)
		defer conn.Close()
		s.err = n.files.fill(n.name+".rdb", func(out *bufio.Writer) error {
			data, _, err := resp.OpenSyncPayload(in)
			if err == nil {
				_, err = io.Copy(out, data)
			}
			return err
		})
		if !release() && s.err != nil {
			s.err = errors.New("interrupted")
		}
		if info := serverinfo.Parse(<-s.logBegan); s.err == nil && info["master_repl_offset"] != "" {
			s.gapBytes = info.Int("master_repl_offset") - grant.Offset
			s.gap = s.readGap(context.WithoutCancel(ctx), in, s.gapBytes)
		}
	}()
	return s, nil
}

func (s *snapshot) wait() error {
	<-s.done
	return s.err
}

func (s *snapshot) abort() {
	_ = s.conn.Close()
	close(s.logBegan)
	<-s.done
}
