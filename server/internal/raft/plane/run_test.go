package plane

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
)

// TestStoreWaitsForRoom checks that a node waits while its disk is full, and
// that it reports this to operators and clients.
func TestStoreWaitsForRoom(t *testing.T) {
	for _, full := range []error{fmt.Errorf("raft.db: %w", syscall.ENOSPC), errors.New("file resize error: " + syscall.ENOSPC.Error())} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			p := &Plane{ctx: t.Context(), config: Config{Log: slog.New(slog.NewTextHandler(&log, nil))}}
			tries := 0
			stored := p.store(func() error {
				if tries++; tries == 4 {
					return nil
				}
				if tries > 1 && p.withoutLease() != diskFull {
					t.Errorf("with a full disk, clients are told %q; want the diskFull message", p.withoutLease())
				}
				return full
			})
			if !stored || tries != 4 || p.withoutLease() == diskFull {
				t.Errorf("after %d tries: stored = %v, reason %q; want success after 4 tries, with the disk no longer reported full", tries, stored, p.withoutLease())
			}
			if strings.Count(log.String(), diskFull) != 1 || !strings.Contains(log.String(), "has room again") {
				t.Errorf("want one disk-full line and a recovery line in the log; got\n%s", &log)
			}
		})
	}
}
