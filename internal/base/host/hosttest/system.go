package hosttest

import (
	"io/fs"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"slotbench/internal/base/host"
	"slotbench/internal/testkit"
)

// System returns a Linux system that has the given files. Elsewhere it skips the test.
func System(t testing.TB, files fstest.MapFS) host.System {
	t.Helper()
	testkit.Linux(t, "it describes itself in files")
	const self = "99999"
	linked := fstest.MapFS{"proc/self": {Data: []byte(self), Mode: fs.ModeSymlink}}
	for name, file := range files {
		linked[strings.Replace(name, "proc/self", "proc/"+self, 1)] = file
	}
	root := t.TempDir()
	if err := os.CopyFS(root, linked); err != nil {
		t.Fatal(err)
	}
	return host.NewSystem(root)
}
