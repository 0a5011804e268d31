package results

import (
	"strings"
	"testing"
)

func TestAStoredLineGetsTodaysFlags(t *testing.T) {
	rec, err := Unmarshal([]byte(`{"schema": 1, "config": {"migrate_slots": 100},
		"command": ["loadgen", "sweep", "--rounds", "3", "--migrate-at", "0.2"]}`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(rec.Command, " "), "loadgen sweep --runs 3 --event at=20% migrate slots=100"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
