package testkit

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// ReadFile returns the content of a file. The test fails if it cannot be read.
func ReadFile(t testing.TB, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// ReadTree returns the content of every file below a folder, by its path from there.
// The test fails if there is none, since a search of them could not fail.
func ReadTree(t testing.TB, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path] = string(ReadFile(t, filepath.Join(dir, path)))
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("%s: %d files, error %v", dir, len(files), err)
	}
	return files
}
