package engine

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/fake"
	"slotbench/internal/testkit"
	"slotbench/results"
)

// writer is a target whose nodes need some time to write their data to disk.
type writer struct {
	*fake.Cluster
	takes  time.Duration
	until  time.Time
	status string // value of the field that shows whether the write succeeded
	// If dragonfly is set, only the field "saving" is correct, as on
	// Dragonfly.
	dragonfly bool
}

func (w *writer) Command(ctx context.Context, node int, args ...string) (string, error) {
	reply, err := w.Cluster.Command(ctx, node, args...)
	w.Lock()
	defer w.Unlock()
	switch strings.Join(args, " ") {
	case "BGSAVE", "BGREWRITEAOF":
		w.until = time.Now().Add(w.takes)
	case "INFO persistence":
		busy := 0
		if time.Now().Before(w.until) {
			busy = 1
		}
		if w.dragonfly {
			return fmt.Sprintf("# Persistence\r\nsaving:%d\r\nrdb_bgsave_in_progress:1\r\nrdb_last_bgsave_status:ok\r\n", busy), nil
		}
		return fmt.Sprintf("# Persistence\r\nrdb_bgsave_in_progress:%d\r\nrdb_last_bgsave_status:%s\r\n"+
			"aof_rewrite_in_progress:%[1]d\r\naof_rewrite_scheduled:0\r\naof_last_bgrewrite_status:%[2]s\r\n", busy, w.status), nil
	}
	return reply, err
}

func TestSnapshotsAndRewritesLastUntilTheyAreWritten(t *testing.T) {
	testkit.Long(t)
	for text, want := range map[string]string{"at=500ms save node=1": "BGSAVE", "at=500ms rewrite node=1": "BGREWRITEAOF"} {
		for _, status := range []string{"ok", "err"} {
			synctest.Test(t, func(t *testing.T) {
				c := fake.NewCluster(3, true)
				plan := eventPlan(t, c, text)
				plan.Cluster = &writer{Cluster: c, takes: 400 * time.Millisecond, status: status}
				e := mustRun(t, t.Context(), plan).Events[0]
				if e.Seconds < 0.4 || e.Seconds > 0.4+2*(50*time.Millisecond).Seconds() || e.Detail != want || e.Target != "127.0.0.1:7001" {
					t.Errorf("%s: %+v, want 0.4 s of %s", text, e, want)
				}
				if failed := e.Outcome == results.EventFailed; failed != (status != "ok") || failed && !strings.Contains(e.Error, "the server's log") {
					t.Errorf("%s with status %s: outcome %s, error %q", text, status, e.Outcome, e.Error)
				}
			})
		}
	}
}

func TestASnapshotOfDragonflyEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan := eventPlan(t, c, "at=500ms save node=1")
		plan.Cluster = &writer{Cluster: c, takes: 400 * time.Millisecond, dragonfly: true}
		if e := mustRun(t, t.Context(), plan).Events[0]; e.Seconds < 0.4 || e.Seconds > 0.5 || e.Outcome != results.EventDone {
			t.Errorf("%+v, want 0.4 s", e)
		}
	})
}

func TestASnapshotThatNeverEnds(t *testing.T) {
	testkit.Long(t)
	synctest.Test(t, func(t *testing.T) {
		c := fake.NewCluster(3, true)
		plan := eventPlan(t, c, "at=500ms save node=1")
		plan.Cluster = &writer{Cluster: c, takes: 1000 * time.Hour}
		if e := mustRun(t, t.Context(), plan).Events[0]; !strings.Contains(e.Error, "10m0s") {
			t.Errorf("got %+v, want an error that mentions the time limit", e)
		}
	})
}
