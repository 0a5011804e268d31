// Command test does the parts of scripts/test that a shell cannot do well.
//
//	test report            reads the output of go test -json, and prints a summary
//	test exec PROGRAM…     runs a test program, and prints its CPU time
//	test freeze PROGRAM…   the same, while its processes are stalled again and again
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
	}
	return fmt.Errorf("want report, exec or freeze, got %q", args)
}
