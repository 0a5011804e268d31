package impact

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/notice"
	"slotbench/internal/redis/serverinfo"
)

func TestLossesComeWithTheirRateBefore(t *testing.T) {
	for _, c := range []struct {
		field         string
		perSec, extra float64
		kind          notice.Kind
		want          string
	}{
		{field: "evicted_keys:"},
		{"evicted_keys:", 100, 0, AsBefore, "2,000 keys evicted in the 10.0 s of it: 200.0/s, compared with 200.0/s before."},
		{"evicted_keys:", 0, 500, MoreLosses, "1,000 keys evicted in the 10.0 s of it: 100.0/s, compared with 0/s before."},
		{"errorstat_OOM:count=", 100, 3000, MoreLosses, "8,000 writes refused (OOM) in the 10.0 s of it: 800.0/s, compared with 200.0/s before."},
	} {
		synctest.Test(t, func(t *testing.T) {
			started := time.Now().Add(-time.Hour)
			extra := 0.0
			var m Meter
			var nodes sync.WaitGroup
			for range 2 {
				nodes.Go(func() {
					m.Watch(t.Context(), func(context.Context, ...string) (serverinfo.Info, error) {
						return serverinfo.Parse(fmt.Sprintf("evicted_keys:0\r\n%s%.0f", c.field, c.perSec*time.Since(started).Seconds()+extra)), nil
					})
				})
			}
			nodes.Wait()
			_ = await.Pause(t.Context(), 10*time.Second)
			extra = c.extra
			if got := m.Notices("it"); strings.Join(got.Texts(), "") != c.want || len(got.Of(c.kind)) != len(got) {
				t.Errorf("got %v, want %s: %s", got, c.kind.Code, c.want)
			}
		})
	}
}
