package migrate_test

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

// processorTime returns the processor time that this process has used. Both
// nodes run in this process.
func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkMove moves a slot back and forth between two nodes, with the same
// commands as redis-cli and loadgen. On a busy machine, rely on the cpu-ns/key
// metric.
func BenchmarkMove(b *testing.B) {
	for _, of := range []struct{ keys, valueBytes int }{{50_000, 100}, {50_000, 1024}, {3_000, 16 << 10}} {
		for _, batch := range []int{100, 1000} {
			b.Run(fmt.Sprintf("%dB/%d", of.valueBytes, batch), func(b *testing.B) {
				members := startCluster(b, 2)
				from, to := members[0], members[1]
				s := slot.Of([]byte("{t}"))
				if int(s) >= 8192 {
					from, to = to, from
				}
				fill(from.conn, of.keys, strings.Repeat("x", of.valueBytes))
				b.SetBytes(int64(of.keys * of.valueBytes))
				b.ResetTimer()
				before := processorTime(b)
				for b.Loop() {
					move(from, to, s, batch)
					from, to = to, from
				}
				took := processorTime(b) - before
				b.ReportMetric(float64(took.Nanoseconds())/float64(b.N*of.keys), "cpu-ns/key")
				if n := from.conn.Text("DBSIZE"); n != strconv.Itoa(of.keys) {
					b.Errorf("%s keys arrived, want %d", n, of.keys)
				}
			})
		}
	}
}

// fill adds keys to a node, all in the same slot.
func fill(conn *peer.Conn, keys int, value string) {
	const atOnce = 100
	for first := 0; first < keys; first += atOnce {
		var commands [][]string
		for n := first; n < min(keys, first+atOnce); n++ {
			commands = append(commands, []string{"SET", fmt.Sprintf("{t}:%d", n), value})
		}
		conn.Send(commands...)
		for range commands {
			conn.Receive()
		}
	}
}
