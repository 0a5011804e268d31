package template

import (
	"encoding/json"
	"testing"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

func TestASummaryFileKeepsPendingEntries(t *testing.T) {
	var classes Classes
	for _, pending := range []uint64{700, 20} {
		classes.add(&keyset.Key{Kind: rdb.Stream, Bytes: 2e6, HasBytes: true, Elements: 1000, Pending: pending}, 0, false)
	}
	text, err := json.Marshal(classes.Sorted()[0].part())
	if err != nil {
		t.Fatal(err)
	}
	var row partClass
	if err := json.Unmarshal(text, &row); err != nil {
		t.Fatal(err)
	}
	read, err := classesOf([]partClass{row}, 2)
	if err != nil || read.Sorted()[0].Pending != 720 {
		t.Errorf("%s reads as %+v, %v; want 720 pending entries", text, read.Sorted(), err)
	}
}
