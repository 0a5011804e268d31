package run_test

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/internal/base/notice"
	"slotbench/internal/testkit"
	"slotbench/targets/nodes/scripted"
)

// noticeLog is a Progress that keeps the codes of its notices.
type noticeLog struct {
	silent
	codes []notice.Code
}

func (l *noticeLog) Notify(n notice.Notice) { l.codes = append(l.codes, n.Code) }

func TestSessionsOfPartsWarnOfLossesOnceAndBeforehand(t *testing.T) {
	testkit.Long(t)
	d := scripted.StartDragonfly(t, 2, 0)
	var said noticeLog
	whole := run.NewRunner(&said)
	for range 2 {
		s, err := whole.Part().Prepare(with(short, allowData, target("redis://"+d.Nodes[0].Addr())), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		s.Plan.Migrate = 5
		err = s.WithSession(t.Context(), t.TempDir(), func(*engine.Session) error {
			if !slices.Equal(said.codes, []notice.Code{"migration_can_lose_writes"}) {
				t.Errorf("said %v before the first trial, want the one warning", said.codes)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
