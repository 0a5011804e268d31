package main

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A test is settled if a run of the short tests has shown all that it can show: it and
// its package passed, no part of it was skipped, and it is not sensitive. scripts/test --all
// leaves out only what is known to be settled, so missing results make it run more.

// settled returns the sorted names of each package's settled tests, and the packages that
// have no others.
func settled(events io.Reader, sensitive func(test) bool) (names map[string][]string, finished []string, err error) {
	passed := map[test]bool{}
	for decoder := json.NewDecoder(events); decoder.More(); {
		var e event
		if err := decoder.Decode(&e); err != nil {
			return nil, nil, fmt.Errorf("the results of the short tests: %w", err)
		}
		if e.Action == "pass" || e.Action == "fail" || e.Action == "skip" {
			top, _, _ := strings.Cut(e.Test, "/")
			soFar, seen := passed[test{e.Package, top}]
			passed[test{e.Package, top}] = e.Action == "pass" && (soFar || !seen)
		}
	}
	names = map[string][]string{}
	open := map[string]bool{}
	for _, id := range slices.SortedFunc(maps.Keys(passed), compareTests) {
		if !passed[id] || !passed[test{pkg: id.pkg}] || sensitive(id) {
			open[id.pkg] = true
		} else if id.name != "" {
			names[id.pkg] = append(names[id.pkg], id.name)
		}
	}
	return names, slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(pkg string) bool { return open[pkg] }), nil
}

// writeSettled writes a file with a pattern of the settled tests for each package's folder,
// and prints the packages that need not run. The module is in the current folder.
func writeSettled(events io.Reader, out io.Writer, module, path string) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	sensitive, err := findSensitive(os.DirFS(root), module)
	if err != nil {
		return err
	}
	names, finished, err := settled(events, sensitive)
	if err != nil {
		return err
	}
	patterns := map[string]string{}
	for pkg, tests := range names {
		patterns[filepath.Join(root, strings.TrimPrefix(pkg, module))] = "^(" + strings.Join(tests, "|") + ")$"
	}
	text, err := json.Marshal(patterns)
	if err != nil {
		return err
	}
	fmt.Fprintln(out, strings.Join(finished, "\n"))
	return os.WriteFile(path, text, 0o600)
}

// runUnsettled runs the current folder's test program without the tests in writeSettled's file.
func runUnsettled(path string, command []string) error {
	folder, err := os.Getwd()
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var patterns map[string]string
	if err := json.Unmarshal(text, &patterns); err != nil {
		return err
	}
	return runTests(append(command, "-test.skip="+patterns[folder]), false)
}
