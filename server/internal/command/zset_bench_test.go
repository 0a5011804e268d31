package command

import (
	"fmt"
	"testing"
)

// BenchmarkSortedSetCommands measures commands for small sorted sets and for
// one with 100,000 members. It also measures GET for comparison.
func BenchmarkSortedSetCommands(b *testing.B) {
	x := newTestContext(b, nil)
	x.run("SET string value")
	for i := range 10 {
		x.run(fmt.Sprintf("ZADD ten %d member:%06d", 1000+i, i*37))
		x.run(fmt.Sprintf("ZADD floats %d.125 member:%06d", 1000+i, i*37))
	}
	for i := range 100_000 {
		x.run(fmt.Sprintf("ZADD large %d member:%06d", i*7919%100_000, i))
	}
	for _, lines := range [][]string{
		{"GET string"},
		{"ZADD ten 1004 member:000148"},
		{"ZADD ten 2000 member:000148", "ZADD ten 1 member:000148"},
		{"ZADD ten 3000 other", "ZREM ten other"},
		{"ZSCORE ten member:000148"},
		{"ZRANGE ten 0 9"},
		{"ZRANGE ten 0 9 WITHSCORES"},
		{"ZRANGE floats 0 9 WITHSCORES"},
		{"ZREMRANGEBYSCORE ten -inf 5", "ZCARD ten", "ZADD ten 9000 request", "EXPIRE ten 10", "ZREM ten request"},
		{"ZADD large 5 member:050000", "ZADD large 70000 member:050000"},
		{"ZRANGE large 50000 50009"},
		{"ZRANGEBYSCORE large 70000 +inf LIMIT 0 10"},
	} {
		b.Run(lines[0], func(b *testing.B) { x.benchmark(b, lines...) })
	}
}
