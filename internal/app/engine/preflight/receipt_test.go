package preflight

import (
	"context"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// informing is a server with one key and a fixed INFO.
type informing struct {
	targets.Cluster
	info string
}

func (s informing) Command(_ context.Context, _ int, words ...string) (string, error) {
	if words[0] == "DBSIZE" {
		return "1", nil
	}
	return s.info, nil
}

func TestReceiptHoldsForOneProcessWithoutFurtherWrites(t *testing.T) {
	const oneSet, twoSets = "\r\ncmdstat_set:calls=1,usec=5\r\n", "\r\ncmdstat_set:calls=2,usec=9\r\n"
	server := func(info string) targetstate.Target {
		return targetstate.Target{Cluster: informing{info: info}, Topology: slot.Even(slot.DefaultCount, make([]slot.Node, 1))}
	}
	for _, field := range []string{"run_id", "master_replid"} { // Dragonfly has only the second
		folder := t.TempDir()
		if err := writeReceipt(t.Context(), folder, server(field+":a"+oneSet), []string{"k"}, writeCounts{"set": 1}); err != nil {
			t.Fatalf("%s: %v", field, err)
		}
		for info, want := range map[string]bool{
			field + ":a" + oneSet:  true,
			field + ":b" + oneSet:  false,
			field + ":a" + twoSets: false,
			oneSet:                 false,
		} {
			if valid := readReceipt(t.Context(), folder, server(info)) != nil; valid != want {
				t.Errorf("with %q, the receipt is valid: %t, want %t", info, valid, want)
			}
		}
	}
}
