package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// go test compiles each package a second time, with its tests. Without inlining and debug
// information that takes half the time. But -gcflags would also apply to the package without its
// tests, which go run has just compiled. So an overlay adds a file that names the flags to the
// tests, and -toolexec passes them on. The file is part of the key in Go's cache, so a benchmark
// never gets such a build.

// flagsFile ends the name of that file, and flagsLine begins its first line.
const (
	flagsFile = "compilerflags_test.go"
	flagsLine = "// compile with "
)

// quickOverlay returns the files with the flags. Packages that match a pattern in inlined keep inlining.
func quickOverlay(inlined []string) (overlay, error) {
	const format = "{{if .TestGoFiles}}{{.Name}} {{.Dir}}\n{{end}}{{if .XTestGoFiles}}{{.Name}}_test {{.Dir}}{{end}}"
	o := overlay{}
	for _, set := range []struct {
		flags    string
		patterns []string
	}{{"-dwarf=false -l", []string{"./..."}}, {"-dwarf=false", inlined}} {
		list := exec.Command("go", append([]string{"list", "-find", "-f", format}, set.patterns...)...)
		list.Stderr = os.Stderr
		packages, err := list.Output()
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(packages)) {
			if name, folder, ok := strings.Cut(strings.TrimSuffix(line, "\n"), " "); ok {
				o[filepath.Join(folder, name+"_"+flagsFile)] = fmt.Appendf(nil, "%s%s\n\npackage %s\n", flagsLine, set.flags, name)
			}
		}
	}
	return o, nil
}

// withFlags returns a tool's command line with the flags that one of its files names.
func withFlags(command []string) ([]string, error) {
	at := slices.IndexFunc(command, func(arg string) bool { return strings.HasSuffix(arg, flagsFile) })
	if at < 0 || filepath.Base(command[0]) != "compile" {
		return command, nil
	}
	source, err := os.ReadFile(command[at])
	line, _, _ := strings.Cut(string(source), "\n")
	return slices.Insert(command, 1, strings.Fields(strings.TrimPrefix(line, flagsLine))...), err
}

// runTool becomes a tool for go's -toolexec.
func runTool(command []string) error {
	command, err := withFlags(command)
	if err != nil {
		return err
	}
	path, err := exec.LookPath(command[0]) // the C compiler comes without its folder
	if err != nil {
		return err
	}
	if filepath.Base(path) == "link" && os.Getenv("GOMEMLIMIT") != "" { // it keeps nearly all that it allocates
		_ = os.Setenv("GOGC", "off")
	}
	return syscall.Exec(path, command, os.Environ())
}
