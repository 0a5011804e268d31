package tap

import (
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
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

// A client that has sent READONLY may begin to read at any time. After a failover, the old
// primary gets the writes from the replica, whose own log has them already.
func TestWhichReplicasAreWatched(t *testing.T) {
	addr := peer.Any.Start(t)
	for info, want := range map[string]bool{"cmdstat_set:calls=1": false, "cmdstat_get:calls=1": true, "cmdstat_readonly:calls=1": true} {
		r, primary := &Replica{info: serverinfo.Parse(info)}, new(Monitor)
		r.Options.Addr = addr
		r.Announced = addr
		all := Replicas{List: []*Replica{r}}
		all.Watch(await.Patiently(t.Context(), testkit.Timeout), &slot.Topology{Nodes: make([]slot.Node, 1)}, []*Monitor{primary}, MonitorOptions{})
		all.Close()
		if got := r.Monitor != nil; got != want || r.err != nil {
			t.Errorf("with %s, the replica is watched: %t (%v)", info, got, r.err)
		}
		if got := primary.stream.has(&traffic.MonitorLine{Client: []byte(addr)}); got != want {
			t.Errorf("with %s, the primary's log leaves out the replica's stream: %t", info, got)
		}
	}
}
