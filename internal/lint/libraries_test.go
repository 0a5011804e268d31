package lint

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestRequiredLibrariesAreLinked checks that the programs themselves, not only go.mod or
// a test, use the four libraries that the project is required to be built on.
func TestRequiredLibrariesAreLinked(t *testing.T) {
	enterModule(t)
	output, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", "./cmd/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	linked := strings.Fields(string(output))
	for _, library := range []string{
		"github.com/HdrHistogram/hdrhistogram-go",
		goRedis,
		"github.com/olekukonko/tablewriter",
		"github.com/shirou/gopsutil/v3",
	} {
		if !slices.Contains(linked, library) {
			t.Errorf("no program links %s", library)
		}
	}
}

func TestOnlyHostAsksTheKernel(t *testing.T) {
	enterModule(t)
	asks := regexp.MustCompile(`"(/proc\b|/sys/|github.com/shirou/gopsutil|github.com/prometheus/procfs)`)
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || within(filepath.ToSlash(path), "internal/base/host") {
			return err
		}
		if filepath.ToSlash(path) == "scripts/test.d/portable.go" { // it hides those files
			return nil
		}
		source, err := os.ReadFile(path)
		if found := asks.FindSubmatch(source); found != nil {
			t.Errorf("%s uses %s: ask internal/base/host", path, found[1])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
