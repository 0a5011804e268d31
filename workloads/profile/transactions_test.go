package profile

import (
	"bytes"
	"testing"

	"slotbench/internal/load/traffic"
)

func TestEachEndOfATransaction(t *testing.T) {
	for _, end := range []string{"EXEC", "DISCARD", "RESET", "QUIT"} {
		log := NewLog()
		for _, line := range []string{"MULTI", end, "GET k", "GET k"} {
			log.Add(&traffic.Command{Args: bytes.Fields([]byte(line))}, 0)
		}
		if log.requests != 2 || log.detached != 0 {
			t.Errorf("after %s: %d requests, %d of them from a transaction", end, log.requests, log.detached)
		}
	}
}
