// Command test does the parts of scripts/test that a shell cannot do well.
//
//	test report                   reads the output of go test -json, and prints a summary
//	test callers NAME FILE…       prints the folder and name of each test that calls testkit.NAME
//	test settled MODULE FILE      reads the output of go test -short -json, writes the tests that
//	                              need not run again to FILE, and prints the packages without others
//	test exec PROGRAM…            runs a test program, and prints its CPU time
//	test unsettled FILE PROGRAM…  the same, without the tests in FILE
//	test freeze PROGRAM…          the same as exec, while its processes are stalled again and again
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
		forbidSkips := flags.Bool("forbid-skips", false, "list every skipped test, and fail if there is one")
		_ = flags.Parse(args[1:]) // exits on an error
		return report(os.Stdin, os.Stdout, *forbidSkips)
	case len(args) > 1 && args[0] == "callers":
		return printCallers(os.Stdout, args[1], args[2:])
	case len(args) == 3 && args[0] == "settled":
		return writeSettled(os.Stdin, os.Stdout, args[1], args[2])
	case len(args) > 2 && args[0] == "unsettled":
		return runUnsettled(args[1], args[2:])
	case len(args) > 1 && (args[0] == "exec" || args[0] == "freeze"):
		return runTests(args[1:], args[0] == "freeze")
	}
	return fmt.Errorf("want report, callers, settled, exec, unsettled or freeze, got %q", args)
}
