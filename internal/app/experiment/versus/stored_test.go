package versus

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
	"slotbench/results/compare"
)

func TestTooManyRunsAreRefusedBeforeTheyAreRead(t *testing.T) {
	testkit.Long(t)
	store := func(runs, tests int) string {
		dir := t.TempDir()
		for i := range runs {
			folder := filepath.Join(dir, fmt.Sprint(i))
			record := fmt.Sprintf(`{"schema": 1, "config": {"pipeline": %d}, "totals": {"requests": 1}}`, 1+i%tests)
			if err := os.Mkdir(folder, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(folder, results.RunFile), []byte(record), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		return dir
	}
	few := store(10, 1)
	tooMany := store(compare.MaxRuns+1, 1)
	for _, words := range [][]string{{few, tooMany}, {tooMany, few}} {
		if _, _, err := ReadTests(words, -1); err == nil || !strings.Contains(err.Error(), "has 301 runs; at most 300") {
			t.Errorf("got %v, want a refusal of 301 runs", err)
		}
	}
	if tests, _, err := ReadTests([]string{store(compare.MaxRuns+2, 2), store(10, 2)}, -1); err != nil || len(tests) != 2 {
		t.Errorf("302 runs of two tests: got %d tests, %v", len(tests), err)
	}
}
