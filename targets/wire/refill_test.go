package wire

import (
	"fmt"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// TestMissedKeysAreWritten simulates a cache in which every second read finds
// no key. The key must be written at once, and only once. The client of a
// closed loop must wait for that write.
func TestMissedKeysAreWritten(t *testing.T) {
	const n = 40
	for name, load := range map[string]request.Load{
		"closed": closedLoad(1, 1, n), "pipelined": closedLoad(2, 4, n), "open": openLoad(2, 2, n, 100),
	} {
		t.Run(name, func(t *testing.T) {
			s := newSim(t, 2, true, Options{})
			seen := map[string]int{}
			s.serve = func(_ *conn, command []string) (string, int64) {
				key := command[len(command)-1]
				if command[0] == "FILL" {
					seen[key] += 1000
					return "+OK\r\n", s.now + 50
				}
				seen[key]++
				if len(seen)%2 == 0 {
					return "$-1\r\n", s.now + 10
				}
				return "$1\r\nv\r\n", s.now + 10
			}
			load.Refill = func(_ int, missed, next *request.Request) bool {
				key := missed.Key()
				next.Frame = resp.AppendCommand(next.Frame[:0], "FILL", string(key))
				next.KeyAt, next.KeyLen = len(next.Frame)-2-len(key), len(key)
				next.Op, next.Write, next.Slot, next.Stream = 9, true, missed.Slot, request.FillStream
				return true
			}
			s.begin(load)
			s.run()
			misses, lastMiss := map[string]int64{}, int64(0)
			fills := 0
			for i := range s.ended {
				switch r := &s.ended[i]; {
				case r.Op != 9 && r.Status == request.Miss:
					misses[string(r.Key())] = r.Done
					lastMiss = r.Done
				case r.Op == 9:
					if at, missed := misses[string(r.Key())]; !missed || r.Due != at || r.Status != request.OK {
						t.Errorf("refill of %s was due at %d with status %v; want OK and due at the miss, at %d", r.Key(), r.Due, r.Status, at)
					}
					fills++
				case name == "closed" && lastMiss != 0 && r.Due < lastMiss+50:
					t.Errorf("the client continued at %d without waiting for the refill of its miss at %d", r.Due, lastMiss)
				}
			}
			if len(s.ended) != n+fills || fills != len(misses) || fills < n/3 {
				t.Errorf("%d requests ended, with %d misses and %d refills; want one refill per miss; server saw %s", len(s.ended), len(misses), fills, fmt.Sprint(seen))
			}
		})
	}
}
