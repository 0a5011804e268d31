package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// TestDryRunsWriteNothing takes the servers' counts of commands as its witness.
func TestDryRunsWriteNothing(t *testing.T) {
	testkit.Long(t)
	_, up := bringUp(t, "--nodes", "2")
	inTrafficFolder(t)
	changes := regexp.MustCompile(`cmdstat_(set|mset|del|unlink|eval|migrate|cluster\|setslot):calls=\d+`)
	counted := func() (calls []string) {
		for _, addr := range up.Addrs {
			calls = append(calls, changes.FindAllString(clientOf(t, addr).Info(t.Context(), "commandstats").Val(), -1)...)
		}
		return calls
	}
	before := counted()
	for _, c := range measuring {
		if !c.loadsExisting {
			continue
		}
		for _, form := range []string{"", "--target redis://"} {
			line := fmt.Sprintf(c.line, "--dry-run "+form+up.Addrs[0])
			if out, err := outputOf(t.Context(), line); err != nil || !strings.Contains(out, up.Addrs[0]) {
				t.Errorf("%s: %v\n%s", line, err, out)
			}
		}
	}
	if files, _ := filepath.Glob("*"); len(files) != 1 || !slices.Equal(counted(), before) {
		t.Errorf("the dry runs left the files %q, and changed the counts from %q to %q", files, before, counted())
	}
	for _, addr := range up.Addrs {
		clientOf(t, addr).Set(t.Context(), "k", "v", 0)
	}
	if slices.Equal(counted(), before) {
		t.Error("the servers do not count a write")
	}
}
