package lint

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestAllCSVIsGuarded checks that no CSV bypasses the writer which keeps cells from being formulas.
func TestAllCSVIsGuarded(t *testing.T) {
	enterModule(t)
	const writer = "internal/text/output/csv.go"
	allowed := map[string][]string{
		"csv.NewWriter":     {writer, "internal/app/run/hiddenevents.go"}, // the second makes the value of a flag
		"csv.Writer":        {writer},
		"UnguardedCSVCells": {writer, "results/report/toolformats.go"},
		"OriginalCSV":       {"results/report/toolformats.go", "internal/app/compat/output.go"},
	}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for name, files := range allowed {
			if strings.Contains(string(source), name) && !slices.Contains(files, filepath.ToSlash(path)) {
				t.Errorf("%s uses %s: write CSV with output.CSVWriter, which guards its cells", path, name)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
