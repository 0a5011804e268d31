package results

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/timeline"
)

// TestOlderCommandEventsAreHidden reads the fields about events from a record that 0.15.0 has written.
func TestOlderCommandEventsAreHidden(t *testing.T) {
	rec, err := ReadRun("testdata/command-events-0.15.0.json")
	if err != nil {
		t.Fatal(err)
	}
	today := []string{
		timeline.Hide("at=100ms command node=0 run='CONFIG SET masterauth s3cret'"),
		timeline.Hide("at=200ms command node=0 run='ECHO s3cret'"),
	}
	if !slices.Equal(rec.Config.Events, today) {
		t.Errorf("the events are %q, want %q", rec.Config.Events, today)
	}
	if text, err := Marshal(rec); err != nil || strings.Contains(string(text), "s3cret") {
		t.Errorf("the record still holds the secret (%v):\n%s", err, text)
	}
}
