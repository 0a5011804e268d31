package profile

import (
	"bytes"
	"testing"

	"slotbench/internal/load/traffic"
)

func TestAReadMissesOnceTheTTLIsOver(t *testing.T) {
	for _, write := range []string{"SET k v EX 2", "SET k v PX 2000", "SETEX k 2 v", "PSETEX k 2000 v"} {
		for micros, hits := range map[int64]bool{2_900_000: true, 3_100_000: false} {
			log := NewLog()
			log.Add(&traffic.Command{Args: bytes.Fields([]byte(write))}, 1_000_000)
			log.Add(&traffic.Command{Args: bytes.Fields([]byte("GET k"))}, micros)
			if got := log.sample[1].keys[0].exists; got != hits {
				t.Errorf("%s at 1 s: the key exists at %d µs: %t, want %t", write, micros, got, hits)
			}
		}
	}
}
