package report

import (
	"testing"

	"slotbench/results"
)

func TestMemoryOfFewKeys(t *testing.T) {
	for written, want := range map[int64]string{
		6300:  "of only 6,300 of the 10,000 keys; --preload COMMAND writes all",
		10000: "",
	} {
		rec := &results.Record{Nodes: []results.Node{{Growth: &results.Growth{Keys: written}}}}
		rec.Config.Keys = 10000
		rec.Config.Workload = map[string]any{"commands": map[string]any{}}
		if got := fewKeysText(rec); got != want {
			t.Errorf("%d keys: got %q, want %q", written, got, want)
		}
	}
}
