package inventory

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
