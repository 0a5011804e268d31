package recorder

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"slotbench/internal/redis/resp"
)

// snapshot is an RDB file that a server is sending.
type snapshot struct {
	offset int64 // of the replication stream, when it was taken
	conn   net.Conn
	done   chan struct{}
	err    error // set before done is closed
}

// beginSnapshot returns at the moment at which the server takes its snapshot. The file is
// saved in the background, until ctx ends.
func (n *node) beginSnapshot(ctx context.Context) (*snapshot, error) {
	conn, err := n.dial(ctx)
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(ctx, func() { _ = conn.Close() })
	s := &snapshot{conn: conn, done: make(chan struct{})}
	in := bufio.NewReaderSize(patientReader{conn}, 256<<10)
	if s.offset, err = requestSync(conn, in); err != nil {
		release()
		_ = conn.Close()
		return nil, fmt.Errorf("PSYNC: %w", err)
	}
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
	}()
	return s, nil
}

// requestSync asks for the keys without the later changes, and without a file on the
// server's disk. A server that refuses these options still sends the keys.
func requestSync(conn *resp.Conn, in *bufio.Reader) (offset int64, err error) {
	if _, err := conn.Exchange([]string{"REPLCONF", "rdb-only", "1"}, []string{"REPLCONF", "capa", "eof"}); err != nil {
		return 0, err
	}
	if _, err := conn.Write(resp.AppendCommand(nil, "PSYNC", "?", "-1")); err != nil {
		return 0, err
	}
	line, err := resp.ReadSyncLine(in)
	if err != nil {
		return 0, err
	}
	if _, err := fmt.Sscanf(line, "+FULLRESYNC %s %d", new(string), &offset); err != nil {
		return 0, errors.New(strings.TrimPrefix(line, "-"))
	}
	return offset, nil
}

func (s *snapshot) wait() error {
	<-s.done
	return s.err
}

func (s *snapshot) abort() {
	_ = s.conn.Close()
	<-s.done
}

// patientReader fails only after a long silence. A server that prepares a snapshot sends
// a newline every second, except while it forks.
type patientReader struct{ conn net.Conn }

// Read implements io.Reader.
func (r patientReader) Read(p []byte) (int, error) {
	if err := r.conn.SetReadDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		return 0, err
	}
	return r.conn.Read(p)
}
