package main

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// constraint matches the line that names the systems for which a file is built.
var constraint = regexp.MustCompile(`(?m)^//go:build .*`)

// asOnMacOS makes code take the branches for macOS, and miss the files that only Linux has. The
// name is no constant, since vet would then report dead code, and it keeps the import in use.
var asOnMacOS = strings.NewReplacer("runtime.GOOS", `("darwin" + runtime.GOOS[:0])`, `"/proc/`, `"/no-proc/`)

// portableOverlay returns the overlay with which Linux builds a module from its files for macOS.
// Other modules stay as they are, so gopsutil answers as it would with cgo on a Mac.
func portableOverlay(root string) (overlay, error) {
	linux, mac := build.Default, build.Default
	linux.GOOS = "linux"
	mac.GOOS = "darwin"
	o := overlay{}
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		folder, name := filepath.Split(path)
		onLinux, _ := linux.MatchFile(folder, name) // the compiler reports a damaged file
		onMac, _ := mac.MatchFile(folder, name)
		switch changed := asOnMacOS.Replace(string(source)); {
		case onLinux && !onMac:
			o[path] = nil
		case onMac && !onLinux:
			o[filepath.Join(folder, strings.Replace(name, "_darwin", "_mac", 1))] = []byte(constraint.ReplaceAllString(changed, ""))
		case onMac && changed != string(source) && filepath.Base(folder) != "test.d": // this tool runs on the real system
			o[path] = []byte(changed)
		}
		return nil
	})
	return o, err
}
