// Command trials is the entry point of the long trials: it lists them, runs one,
// or runs them in a short form. scripts/trials starts it.
//
// list.go has a row for each trial. A trial is a package below this folder, or a
// script in shell/. The packages share only the harness, package trial.
//
// A new package has a function Define. It takes servers, clusters, programs and tables from package
// trial, checks acknowledged writes with trial/ledger, and reads the programs' JSON, not their prose.
// PROGRAMS=FOLDER tries other builds of the programs, and TRIAL_FOLDER=FOLDER keeps a trial's files.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
)

const usage = `The trials take long or need other software, so scripts/test does not run them.

  scripts/trials                   lists them, and says when to run which
  scripts/trials NAME [ARGUMENT…]  runs one in full, or with these arguments
  scripts/trials NAME -help        shows the arguments of one
  scripts/trials -short [NAME…]    runs the short form of all, or of some

A short form judges counts and coarse figures, and no speed. One that needs a
missing program is skipped; with FORBID_SKIPS=1, that is a failure.

  PROGRAMS=FOLDER      has loadgen, analyze and server (default: built once)
  TRIAL_FOLDER=FOLDER  a new folder in which a trial in Go leaves its files

`

func main() {
	trial.BeGuard()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	_ = os.Setenv("TRIALS", trial.Self()) // for the scripts
	err := parse(ctx, define, os.Args[1:])()
	stop()
	if err == nil {
		return
	}
	fmt.Fprintln(os.Stderr, "scripts/trials:", err)
	if errors.Is(err, trial.ErrUsage) {
		os.Exit(2)
	}
	os.Exit(1)
}

// parse parses the arguments of a trial, and returns a function that runs it.
func parse(ctx context.Context, define func(*flag.FlagSet) trial.Trial, args []string) func() error {
	flags := flag.NewFlagSet("", flag.ExitOnError)
	t := define(flags)
	flags.Usage = func() {
		fmt.Fprint(flags.Output(), t.Usage)
		flags.PrintDefaults()
	}
	_ = flags.Parse(args) // exits on an error
	return func() error { return t.Run(ctx, flags.Args()) }
}

func define(flags *flag.FlagSet) trial.Trial {
	short := flags.Bool("short", false, "run the short forms, and print a summary")
	var r runner
	flags.StringVar(&r.logs, "logs", "", "with -short: keep the output of each trial in this `folder`")
	flags.IntVar(&r.parallel, "parallel", min(4, runtime.NumCPU()), "with -short: `number` of trials that run at the same time")
	flags.DurationVar(&r.limit, "limit", 10*time.Minute, "with -short: stop a trial after this time, and count it as failed")
	return trial.WithArgs(usage, func(ctx context.Context, args []string) error {
		switch {
		case *short:
			chosen, err := choose(args)
			if err != nil {
				return err
			}
			r.out = os.Stdout
			r.forbidSkips = os.Getenv("FORBID_SKIPS") != ""
			return trial.Prepare(ctx, true, func() error { return r.runShort(ctx, chosen) })
		case len(args) > 1 && args[0] == "writes":
			return checkWrites(ctx, args[1:])
		case len(args) > 0:
			return runFull(ctx, args[0], args[1:])
		}
		printList(os.Stdout)
		return nil
	})
}

// choose returns the trials with the given names, or all if there is none.
func choose(names []string) (chosen []entry, err error) {
	if len(names) == 0 {
		return trials, nil
	}
	for _, name := range names {
		e, err := find(name)
		if err != nil {
			return nil, err
		}
		chosen = append(chosen, e)
	}
	return chosen, nil
}

func find(name string) (entry, error) {
	for _, e := range trials {
		if e.name == name {
			return e, nil
		}
	}
	return entry{}, fmt.Errorf("there is no trial %q; scripts/trials lists them", name)
}

// runFull runs a trial. args take the place of the trial's
// usual arguments.
func runFull(ctx context.Context, name string, args []string) error {
	e, err := find(name)
	if err != nil {
		return err
	}
	if len(args) == 0 {
		if args, err = shell.Split(e.full); err != nil {
			return err
		}
	}
	if e.define != nil {
		if e.withoutCgo {
			_ = os.Setenv("CGO_ENABLED", "0")
		}
		return trial.Prepare(ctx, !e.noPrograms, parse(ctx, e.define, args))
	}
	if len(args) == 1 && slices.Contains([]string{"-h", "-help", "--help"}, args[0]) {
		printHelp(e)
		return nil
	}
	line := append(e.program(), args...)
	path, err := exec.LookPath(line[0])
	if err != nil {
		return err
	}
	return syscall.Exec(path, line, os.Environ())
}

// printHelp prints the command line of a trial, and the comment that opens its script.
func printHelp(e entry) {
	fmt.Println("Runs:", strings.Join(e.program(), " "), e.full)
	script, _ := os.ReadFile(e.program()[0]) // go test has none
	for _, line := range strings.Split(string(script), "\n")[1:] {
		if !strings.HasPrefix(line, "#") {
			break
		}
		fmt.Println(strings.TrimPrefix(line[1:], " "))
	}
}

// The layout of the list.
const (
	listWidth  = 80
	nameColumn = 21
)

func printList(w io.Writer) {
	indent := strings.Repeat(" ", nameColumn)
	for i, e := range trials {
		if i == 0 || e.part != trials[i-1].part {
			fmt.Fprintf(w, "%s:\n", e.part)
		}
		text := human.Wrap(e.does+". Run it after a change of "+e.after+".", listWidth-nameColumn)
		fmt.Fprintf(w, "  %-*s%s\n", nameColumn-2, e.name, strings.Join(text, "\n"+indent))
	}
	fmt.Fprintln(w, "\nscripts/trials NAME runs one; scripts/trials -short runs all in a short form.")
}
