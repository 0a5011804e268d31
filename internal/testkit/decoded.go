package testkit

import (
	"encoding/base64"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Decoded returns a temporary copy of a folder of test data, in which each file NAME.base64
// is decoded to NAME. The repository keeps binary files that way.
func Decoded(t testing.TB, folder string) string {
	t.Helper()
	copied := t.TempDir()
	stored := os.DirFS(folder)
	err := fs.WalkDir(stored, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, encoded := strings.CutSuffix(filepath.Join(copied, path), ".base64")
		if entry.IsDir() {
			return os.MkdirAll(name, 0o700)
		}
		content, err := fs.ReadFile(stored, path)
		if err == nil && encoded {
			content, err = base64.StdEncoding.AppendDecode(nil, content)
		}
		if err != nil {
			return err
		}
		return os.WriteFile(name, content, 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	return copied
}
