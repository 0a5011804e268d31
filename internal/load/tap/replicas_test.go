package tap

import (
	"testing"
	"time"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/serverinfo"
)

func TestStreamIsKnownByItsAddress(t *testing.T) {
	var f streamFilter
	for _, addr := range []string{"192.0.2.1:7000", "[2001:db8::1]:7001", "primary.example:6379"} {
		f.add(addr)
	}
	for client, want := range map[string]bool{
		"192.0.2.1:7000": true, "[2001:db8::1]:7001": true, "192.0.2.9:6379": true, referenceStream: true,
		"192.0.2.2:7000": false, "192.0.2.1:47000": false, "192.0.2.9:46379": false,
	} {
		for _, from := range []string{client, "lua"} {
			if got := f.has(&traffic.MonitorLine{Client: []byte(from)}); got != want {
				t.Errorf("a line of %s, in a request of %s: %t", from, client, got)
			}
		}
	}
}

func TestReadsOfAReplica(t *testing.T) {
	for info, want := range map[string]int64{
		"": -1,
		"cmdstat_pfadd:calls=4\r\ncmdstat_pfcount:calls=9":                         5,
		"keyspace_hits:3\r\nkeyspace_misses:4":                                     7,
		"keyspace_hits:3\r\ncmdstat_sunionstore:calls=3\r\ncmdstat_ping:calls=9":   0,
		"cmdstat_get:calls=0,rejected_calls=5\r\ncmdstat_mget:calls=2,usec=40\r\n": 2,
	} {
		if got := readsOf(serverinfo.Parse(info)); got != want {
			t.Errorf("%q has %d reads, want %d", info, got, want)
		}
	}
}

func TestOnlyClocksThatDifferAreShifted(t *testing.T) {
	primary := &Log{FromMicros: 5e6, asked: time.UnixMilli(0), began: time.UnixMilli(20)}
	for from, want := range map[int64]int64{5_007_000: 0, 8e6: -2_980_000, 2e6: 2_980_000} {
		replica := &Log{FromMicros: from, asked: primary.asked, began: primary.began}
		if got := replica.Source(nil, primary).ShiftMicros; got != want {
			t.Errorf("a clock at %d is shifted by %d, want %d", from, got, want)
		}
	}
}
