package keyset

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// infoHook answers INFO with a growing number of commands.
type infoHook struct {
	perSecond int64
	began     time.Time
}

func (h *infoHook) DialHook(next redis.DialHook) redis.DialHook { return next }
func (h *infoHook) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
func (h *infoHook) ProcessHook(redis.ProcessHook) redis.ProcessHook {
	return func(_ context.Context, cmd redis.Cmder) error {
		done := h.perSecond * int64(time.Since(h.began)) / int64(time.Second)
		cmd.(*redis.StringCmd).SetVal(fmt.Sprintf("# Stats\r\ntotal_commands_processed:%d\r\nx:1\r\n", done))
		return nil
	}
}

// TestPace checks that the reader pauses most of the time if a server has other
// clients, and does not pause if the server is idle.
func TestPace(t *testing.T) {
	for _, test := range []struct {
		others int64
		keys   int64
		rests  time.Duration
	}{{0, idleKeys, 0}, {100, idleKeys, 0}, {50_000, busyKeys, 30 * time.Millisecond}} {
		synctest.Test(t, func(t *testing.T) {
			client := newClient(&redis.Options{Addr: "127.0.0.1:1"})
			defer client.Close()
			client.AddHook(&infoHook{test.others, time.Now()})
			p := &pace{client: client}
			if err := p.checkLoad(t.Context()); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			if err := p.rest(t.Context(), 10*time.Millisecond); err != nil {
				t.Fatal(err)
			}
			if rested := time.Since(began); rested != test.rests || p.keys() != test.keys {
				t.Errorf("with %d commands per second from other clients: got %d keys per request and a pause of %s", test.others, p.keys(), rested)
			}
		})
	}
}
