package engine

import (
	"fmt"
	"math"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keythread"
)

func TestThreadSkew(t *testing.T) {
	skew := func(format string, rules ...keythread.Rule) float64 {
		counts := newThreadCounts(keythread.Among(4, 4, rules...), 2)
		for i := range 40_000 {
			key := fmt.Appendf(nil, format, i)
			if i%2 == 0 {
				key = []byte("hot")
			}
			counts.Record(i%2, &request.Request{Frame: key, KeyLen: len(key)})
		}
		if s := counts.skew(); s != nil {
			return s.MaxOverMean
		}
		return 0
	}
	// Half of the requests and a quarter of the others are 2.5 times a thread's share.
	if got := skew("key:%d", keythread.ByKey, keythread.ByTag); math.Abs(got-2.5) > 0.05 {
		t.Errorf("skew %g, want 2.5", got)
	}
	if got := skew("{tag}:%d", keythread.ByKey, keythread.ByTag); got != 0 {
		t.Errorf("skew %g, although the threads of tagged keys are not known", got)
	}
}
