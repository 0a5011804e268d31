package engine

import (
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/serverinfo"
)

func TestPreloadLeavesMaxmemoryToTheKeys(t *testing.T) {
	for _, test := range []struct {
		limitBytes, keys  int64
		connections, want int
	}{
		{10e6, 0, 2, 2},
		{10e6, 0, 50, PreloadConnections},
		{0, 0, 2, PreloadConnections},
		{10e6, 1, 2, PreloadConnections},
	} {
		target := targetstate.Target{Before: []serverinfo.Stats{{LimitBytes: test.limitBytes}}}
		target.Others.Total = known.Is(test.keys)
		if got := preloadersOn(target, test.connections); got != test.want {
			t.Errorf("%+v: %d connections", test, got)
		}
	}
}
