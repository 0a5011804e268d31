package lint

import (
	"os/exec"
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
