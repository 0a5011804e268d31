package command_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// TestScriptsLikeRedis compares the replies to the commands in testdata/scripts
// with Redis's. For a file whose name ends in cluster.txt, both servers run in
// cluster mode.
func TestScriptsLikeRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	files, err := filepath.Glob("testdata/scripts/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no files in testdata/scripts (error: %v)", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			conversation, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			oracle(t, strings.HasSuffix(file, "cluster.txt"), string(conversation))
		})
	}
}
