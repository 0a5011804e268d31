package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"slotbench/internal/testkit"
)

// module writes a module, and makes it the current folder.
func module(t *testing.T, files map[string]string) (root string) {
	tree := fstest.MapFS{"go.mod": {Data: []byte("module m\n\ngo 1.27\n")}}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = os.CopyFS(root, tree)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(root)
	return root
}

func TestPortableOverlayBuildsTheFilesForMacOS(t *testing.T) {
	testkit.Linux(t, "the overlay imitates macOS there")
	root := module(t, map[string]string{
		"main.go":     "package main\nimport \"runtime\"\nfunc main() { print(runtime.GOOS, a, b, \"/proc/stat\") }\n",
		"a_linux.go":  "package main\nconst a = \" epoll \"\n",
		"a_other.go":  "//go:build !linux\n\npackage main\nconst a = \" poll \"\n",
		"b_linux.go":  "package main\nconst b = \"ELF \"\n",
		"b_darwin.go": "package main\nconst b = \"Mach-O \"\n",
	})
	folder := t.TempDir()
	if err := run([]string{"portable", folder}); err != nil {
		t.Fatal(root, err)
	}
	out, err := exec.Command("go", "run", "-overlay", filepath.Join(folder, "overlay.json"), ".").CombinedOutput()
	if want := "darwin poll Mach-O /no-proc/stat"; err != nil || string(out) != want {
		t.Errorf("the program prints %q, %v; want %q", out, err, want)
	}
}

func TestOnlyTestsAreCompiledQuickly(t *testing.T) {
	root := module(t, map[string]string{
		"cold/a.go": "package cold", "cold/a_test.go": "package cold_test",
		"hot/a.go": "package hot", "hot/a_test.go": "package hot",
		"untested/a.go": "package untested",
	})
	o, err := quickOverlay([]string{"./hot"})
	if err != nil || len(o) != 2 {
		t.Fatalf("got %q, %v; want two files", o, err)
	}
	for name, want := range map[string][]string{
		"cold/cold_test_" + flagsFile: {"-dwarf=false", "-l"},
		"hot/hot_" + flagsFile:        {"-dwarf=false"},
		"hot/b.go":                    nil,
	} {
		path := filepath.Join(root, name)
		if err := os.WriteFile(path, o[path], 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := withFlags([]string{"/tool/compile", "-pack", "a.go", path})
		if err != nil || !slices.Equal(got[1:len(got)-3], want) {
			t.Errorf("%s: got %q, %v; want the flags %q", name, got, err, want)
		}
	}
}
