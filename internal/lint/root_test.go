package lint

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// rootEntries is what every visitor of the repository sees first.
var rootEntries = strings.Fields(`
	.ci .dockerignore .github .gitignore ARCHITECTURE.md CHANGELOG.md CONTRIBUTING.md Dockerfile LICENSE Makefile README.md go.mod go.sum
	cmd docs examples internal results scripts server targets workloads`)

// TestRootHasOnlyItsEntries finds what a program has left in its working directory, once git tracks it.
func TestRootHasOnlyItsEntries(t *testing.T) {
	enterModule(t)
	tracked, err := exec.Command("git", "ls-files", "-z").Output()
	if err != nil {
		t.Skipf("the source is not in a git repository: %v", err)
	}
	var entries []string
	for path := range strings.SplitSeq(strings.TrimSuffix(string(tracked), "\x00"), "\x00") {
		entries = append(entries, topDir(path))
	}
	for _, entry := range slices.Compact(entries) {
		if !slices.Contains(rootEntries, entry) {
			t.Errorf("%s does not belong in the root: remove it with git rm, or add it to rootEntries", entry)
		}
	}
}
