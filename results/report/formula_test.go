package report

import (
	"strings"
	"testing"

	"slotbench/results"
)

func TestOnlyTheOriginalCSVHasFormulas(t *testing.T) {
	rec := &results.Record{Operations: []results.Operation{{Name: "=1+2"}}}
	var guarded, original strings.Builder
	if err := RedisBenchmarkCSV(&guarded, rec); err != nil || !strings.Contains(guarded.String(), "\n\"'=1+2\",") {
		t.Errorf("redis-benchmark.csv: %s, %v", &guarded, err)
	}
	if err := RedisBenchmarkOriginalCSV(&original, rec); err != nil || !strings.Contains(original.String(), "\n\"=1+2\",") {
		t.Errorf("--csv: %s, %v", &original, err)
	}
	if heads := (&clientColumns{command: "=1+2"}).heads(); !strings.HasPrefix(heads, "'=1+2 Requests,'=") {
		t.Errorf("--client-stats: %s", heads)
	}
}
