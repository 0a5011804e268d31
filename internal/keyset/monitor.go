package keyset

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// maxMonitorBytes is the largest number of bytes that WriteMonitor writes.
const maxMonitorBytes = 256 << 20

// WriteMonitor records the commands that the primaries of a cluster execute for
// some time. It writes them as lines of MONITOR. It ends early when ctx ends,
// or after maxMonitorBytes.
func WriteMonitor(ctx context.Context, url string, access Access, duration time.Duration, w io.Writer) error {
	t, err := Topology(ctx, url, access)
	if err != nil {
		return err
	}
	var mu sync.Mutex
	return eachNode(t, url, access, func(i int, options *redis.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		return monitorNode(ctx, options, duration, func(line []byte) error {
			mu.Lock()
			defer mu.Unlock()
			_, err := w.Write(line)
			return err
		})
	})
}

// monitorNode sends MONITOR to one server, and passes each line of the reply to
// write.
func monitorNode(ctx context.Context, options *redis.Options, duration time.Duration, write func([]byte) error) error {
	conn, err := dial(ctx, options)
	if err != nil {
		return err
	}
	defer conn.Close()
	r := &rawConn{conn: conn, in: bufio.NewReaderSize(io.LimitReader(conn, maxMonitorBytes), sniffBytes)}
	if err := conn.SetDeadline(time.Now().Add(liveTimeout)); err != nil {
		return err
	}
	if err := r.logIn(options); err != nil {
		return err
	}
	if answer, err := r.ask("MONITOR"); err != nil || !strings.HasPrefix(answer, "+") {
		return errors.Join(err, fmt.Errorf("MONITOR: %s", strings.TrimPrefix(answer, "-")))
	}
	if err := conn.SetDeadline(time.Now().Add(duration)); err != nil {
		return err
	}
	release := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer release()
	for cut := false; ; {
		line, err := r.in.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull): // a command with long values is left out
			cut = true
			continue
		case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		if !cut && len(line) > 1 {
			if err := write(line[1:]); err != nil {
				return err
			}
		}
		cut = false
	}
}
