package goredis

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestDialsArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var dials atomic.Int64
		dial := hook{}.DialHook(func(ctx context.Context, _, _ string) (net.Conn, error) {
			dials.Add(1)
			<-ctx.Done()
			return nil, ctx.Err()
		})
		for range 100 {
			go dial(t.Context(), "", "")
		}
		if synctest.Wait(); dials.Load() != 8 {
			t.Errorf("%d dials at once, want 8", dials.Load())
		}
	})
}
