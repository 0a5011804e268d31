package report

import (
	"testing"

	"slotbench/results"
)

func TestAnswer(t *testing.T) {
	change := func(of func() *results.Record, how func(*results.Record)) *results.Record {
		rec := of()
		how(rec)
		return rec
	}
	for _, test := range []struct {
		rec  *results.Record
		want string
	}{
		{full(), "slotbench reference 0.1 (3 nodes) takes about 40,000 requests a second from 50 clients at pipeline 1; at 20,010 a second, p99 is 807 µs"},
		{change(full, func(r *results.Record) { r.Probe.BusyShare = 0.97 }),
			"slotbench reference 0.1 (3 nodes) takes at least 40,000 requests a second from 50 clients at pipeline 1; at 20,010 a second, p99 is 807 µs"},
		{attached(), "Redis 7.0.15 answered 20,010 requests a second; p99 is 807 µs"},
		{saturated(), "slotbench reference 0.1 (3 nodes) takes about 20,000 requests a second from 50 clients at pipeline 1; p99 is then 807 µs"},
		{nothing(), "Nothing was measured on redis://10.0.0.5:6379"},
		{change(full, func(r *results.Record) { r.Verdict.NoClaim = "half of it failed" }),
			"No figure of slotbench reference 0.1 (3 nodes) can be quoted: half of it failed"},
		{outage(), "Losing 127.0.0.1:7001 cost 3.84 s without its slots, 4,244 failed requests and the last acknowledged write of 2 keys"},
		{change(outage, func(r *results.Record) {
			r.Events[0].Kind, r.Events[0].Unavailable, r.Events[0].Outage = "failover", nil, &results.Outage{LostWrites: new(int64(0))}
		}), "Failing over 127.0.0.1:7001 made no request fail or wait long"},
		{change(outage, func(r *results.Record) {
			r.Events[0].Kind, r.Events[0].Outage.SplitWrites = "partition", new(int64(31))
		}), "Cutting off 127.0.0.1:7001 cost 3.84 s without its slots, 4,244 failed requests and 31 acknowledged writes"},
	} {
		if got := answerText(test.rec); got != test.want {
			t.Errorf("%q, want %q", got, test.want)
		}
	}
}
