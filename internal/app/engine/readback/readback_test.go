package readback_test

import (
	"bytes"
	"encoding/gob"
	"strings"
	"testing"

	"slotbench/internal/app/engine/consistency"
	"slotbench/internal/app/engine/fake"
	"slotbench/internal/app/engine/readback"
	"slotbench/internal/app/engine/targetstate"
)

// TestUntrackedWritesAreUnchecked takes the ledger of an agent that had no room for seven writes.
func TestUntrackedWritesAreUnchecked(t *testing.T) {
	var state bytes.Buffer
	if err := gob.NewEncoder(&state).Encode(struct{ Dropped int64 }{7}); err != nil {
		t.Fatal(err)
	}
	ledger := consistency.NewLedger(nil, 1)
	if err := ledger.Add(0, state.Bytes()); err != nil {
		t.Fatal(err)
	}
	c := fake.NewCluster(2, true)
	reading := readback.Reading{
		Target: targetstate.Target{Cluster: c, Topology: c.Owners}, Owners: c.Owners, Ledger: ledger,
		IsDown: func(int) bool { return false },
	}
	got, _, err := reading.Read(t.Context())
	if err != nil || got.Unchecked != 7 || !strings.Contains(got.Note, "7 writes") {
		t.Errorf("%+v, %v; want 7 unchecked writes", got, err)
	}
}
