package backupfiles

import (
	"fmt"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestGapsAreMissingNodes(t *testing.T) {
	for _, pattern := range []string{"%d", "user:%d", "k%08d", "%x:name", "{%d}:a", "key:%012d"} {
		used := make([]uint64, slot.DefaultCount)
		for n, check := 0, 10; n < 60_000; n++ {
			used[slot.Of(fmt.Appendf(nil, pattern, n))]++
			if n == check {
				check += check / 2
				if gaps := Gaps(used, nil); len(gaps) > 0 {
					t.Errorf("%d keys %s: gaps %v in a whole keyspace", n, pattern, gaps)
				}
			}
		}
		clear(used[5000:5273])
		if gaps := Gaps(used, nil); len(gaps) != 1 || gaps[0].First > 5000 || gaps[0].Last < 5272 {
			t.Errorf("%s without one node of 60: gaps %v", pattern, gaps)
		}
	}
}

func TestFewSlotsShowAShard(t *testing.T) {
	for name, c := range map[string]struct{ first, last, slots, gaps int }{
		"the first of three":  {100, 5460, 21, 1},
		"the middle of three": {5461, 10922, 21, 2},
		"two of three":        {0, 10922, 53, 1},
		"too few to tell":     {5461, 10922, 19, 0},
		"three hash tags":     {5, 7, 3, 0},
		"one hash tag":        {0, 0, 1, 0},
	} {
		used := make([]uint64, slot.DefaultCount)
		for i := range c.slots {
			used[c.first+i*(c.last-c.first)/max(c.slots-1, 1)] = 1000
		}
		if gaps := Gaps(used, nil); len(gaps) != c.gaps {
			t.Errorf("%s: gaps %v, want %d", name, gaps, c.gaps)
		}
	}
}

func TestRequestsForAFewOtherKeysAreNoGap(t *testing.T) {
	requests, keys := make([]uint64, slot.DefaultCount), make([]uint64, slot.DefaultCount)
	requests[10], requests[900], keys[9000] = 5, 7, 100
	if gaps := Gaps(requests, keys); gaps != nil {
		t.Errorf("gaps %v", gaps)
	}
}
