// Command test does the parts of scripts/test that a shell cannot do well.
//
//	test report            reads the output of go test -json, and prints a summary
//	test exec PROGRAM…     runs a test program, and prints its CPU time
//	test freeze PROGRAM…   the same, while its processes are stalled again and again
//	test quick DIR KEEP…   writes an overlay with which tests compile faster, without inlining
//	                       except in the packages KEEP
//	test tool TOOL…        runs a tool for -toolexec, as that overlay asks
//	test portable DIR      writes the overlay of scripts/portable
//
// It imports only the standard library and the test kit, so it builds in a moment.
package main

import (
	"flag"
	"fmt"
	"os"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "scripts/test:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) > 0 && args[0] == "report":
		flags := flag.NewFlagSet("report", flag.ExitOnError)
		forbidSkips := flags.Bool("forbid-skips", false, "list every test that lacks a program, and fail if there is one")
		_ = flags.Parse(args[1:]) // exits on an error
		return report(os.Stdin, os.Stdout, *forbidSkips)
	case len(args) > 1 && (args[0] == "exec" || args[0] == "freeze"):
		return runTests(args[1:], args[0] == "freeze")
	case len(args) > 1 && args[0] == "tool":
		return runTool(args[1:])
	case len(args) > 2 && args[0] == "quick":
		o, err := quickOverlay(args[2:])
		if err != nil {
			return err
		}
		return o.write(args[1])
	case len(args) == 2 && args[0] == "portable":
		root, err := os.Getwd()
		if err != nil {
			return err
		}
		o, err := portableOverlay(root)
		if err != nil {
			return err
		}
		return o.write(args[1])
	}
	return fmt.Errorf("want report, exec, freeze, quick, tool or portable, got %q", args)
}
