package nodes

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLeftoversAreAwaitedWhileTheyFall(t *testing.T) {
	for name, c := range map[string]struct {
		left  func(seconds int64) int64
		fails bool
		takes time.Duration
	}{
		"a slow deletion":  {func(s int64) int64 { return 95 - s }, false, 95 * time.Second},
		"keys that stay":   {func(int64) int64 { return 7 }, true, settleLimit},
		"keys that grow":   {func(s int64) int64 { return 7 + s }, true, settleLimit},
		"deletion stops":   {func(s int64) int64 { return max(80, 95-s) }, true, 3 * settleLimit},
		"keys come and go": {func(s int64) int64 { return 7 - s%2 }, true, 2 * settleLimit},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := settleWhileFalling(t.Context(), settleLimit, func(context.Context) (int64, error) {
				if left := c.left(int64(time.Since(began).Seconds())); left > 0 {
					return left, errors.New("keys are left")
				}
				return 0, nil
			})
			if took := time.Since(began); (err != nil) != c.fails || took != c.takes {
				t.Errorf("%s: %v after %s", name, err, took)
			}
		})
	}
}
