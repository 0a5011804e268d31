package lint

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "slotbench/"

// listPackages returns every package of the module, with its
// imports from the module, of flag libraries and of go-redis, for all operating systems that slotbench supports.
func listPackages(t *testing.T) map[string][]string {
	t.Helper()
	packages, err := readPackages()
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// readPackages runs go list once for all tests.
var readPackages = sync.OnceValues(func() (map[string][]string, error) {
	packages := map[string][]string{}
	for _, system := range []string{"linux", "darwin"} {
		list := exec.Command("go", "list", "-e", "-json=ImportPath,Imports", "./...")
		list.Env = append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0")
		output, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("go list for %s: %w", system, err)
		}
		decoder := json.NewDecoder(strings.NewReader(string(output)))
		for {
			var p struct {
				ImportPath string
				Imports    []string
			}
			if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				return nil, err
			}
			path, ours := strings.CutPrefix(p.ImportPath, module)
			if !ours {
				continue
			}
			for _, to := range p.Imports {
				to, ours := strings.CutPrefix(to, module)
				if slices.Contains(flagLibraries, to) {
					to, ours = anyFlagLibrary, true
				}
				if strings.HasPrefix(to, goRedis) {
					to, ours = goRedis, true
				}
				if ours && !slices.Contains(packages[path], to) {
					packages[path] = append(packages[path], to)
				}
			}
			packages[path] = append([]string{}, packages[path]...)
		}
	}
	return packages, nil
})

// enterModule changes to the root of the module. It reads every folder, so that any change
// invalidates the cached test result. The test cache does not track files that
// only a subprocess, such as go list, reads.
func enterModule(t *testing.T) {
	t.Helper()
	t.Chdir("../..")
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() == ".git" {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
