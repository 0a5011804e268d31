// Command test does the parts of scripts/test that read Go's output or source.
//
//	test report       reads the output of go test -json, and prints a summary
//	test race FILE…   prints the folder and name of each test that calls suite.Race
//
// It imports only the standard library and package suite, so it builds in a moment.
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
	case len(args) > 0 && args[0] == "race":
		return printRaceTests(os.Stdout, args[1:])
	}
	return fmt.Errorf("want report or race, got %q", args)
}
