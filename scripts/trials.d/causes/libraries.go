package causes

import (
	"context"
	"embed"
	"os"
	"path/filepath"
	"strings"

	"slotbench/scripts/trials.d/trial"
)

//go:embed testdata/*.c
var librarySources embed.FS

// The libraries that servers preload. Their sources say what they do.
const (
	diskLibrary  = "disk"
	childLibrary = "child"
	clockLibrary = "clock"
)

// compileLibraries compiles the libraries into dir.
func compileLibraries(ctx context.Context, dir string) error {
	for _, name := range []string{diskLibrary, childLibrary, clockLibrary} {
		text, err := librarySources.ReadFile("testdata/" + name + ".c")
		if err != nil {
			return err
		}
		source := filepath.Join(dir, name+".c")
		if err := os.WriteFile(source, text, 0o644); err != nil {
			return err
		}
		if _, err := trial.Run(ctx, "cc", "-O2", "-shared", "-fPIC", "-o", filepath.Join(dir, name+".so"), source); err != nil {
			return err
		}
	}
	return nil
}

// preload returns the environment variable that loads libraries from dir.
func preload(dir string, names []string) string {
	var paths []string
	for _, name := range names {
		paths = append(paths, filepath.Join(dir, name+".so"))
	}
	return "LD_PRELOAD=" + strings.Join(paths, ":")
}
