package system

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/redis/serverinfo"
	"slotbench/targets"
)

// lately is a primary with a replica. It reports the rate of a load that may
// have ended.
type lately struct {
	targets.Cluster
	began       time.Time
	perSec, own int64 // the rate of other clients now; the commands that asked it
}

func (*lately) Access() targets.Access { return targets.Access{} }

func (l *lately) Command(context.Context, int, ...string) (string, error) {
	l.own++
	return "instantaneous_ops_per_sec:50000\r\n", nil
}

func (l *lately) Stats(context.Context) ([]serverinfo.Stats, error) {
	l.own++
	commands := 1e6 + l.own + l.perSec*time.Since(l.began).Milliseconds()/1000
	return []serverinfo.Stats{{Commands: commands}, {Commands: commands, Replica: true}}, nil
}

func TestPreviousRunIsNoOtherClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, perSec := range []int64{0, 2000} {
			if found, err := othersLoad(t.Context(), &lately{began: time.Now(), perSec: perSec}); err != nil || found != perSec {
				t.Errorf("other clients send %d requests a second, want %d; error %v", found, perSec, err)
			}
		}
	})
}
