// Command loadgen sends a realistic load to a cluster that distributes its keys
// over slots. Meanwhile it moves slots, and records what that costs: throughput,
// latency percentiles, the migration's duration and pause, redirects, and the
// skew of slots and nodes. Each subcommand has a file. The entry points of
// loadgen's child processes are here too.
//
// This package holds the flags and the printing. internal/app/run prepares a run,
// internal/app/engine executes it, and internal/app/experiment has the commands that make several.
//
// # Planted truths
//
// truths_test.go runs whole command lines on a cluster with a known limit, distance, stall or fault,
// without sockets or a real clock. A row names the plants (plants_test.go), and the cells of
// csv-summary, the gates and the exit code that must follow. Other tests that need no process call
// simulate too.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/app/experiment/sweep"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/cleanup"
	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/errtext"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
	"slotbench/server/node"
	"slotbench/targets/launch"
	"slotbench/targets/null"
)

// The exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // the job was not done: it failed, was interrupted, or left requests unsent
	exitUsage  = 2 // the command line is invalid, and nothing was done
	exitGate   = gate.ExitBroken
)

func main() {
	if len(os.Args) > 1 {
		switch os.Args[1] {
		case launch.GuardArg:
			os.Exit(launch.Guard())
		case system.NodeArg:
			host.RestartWithOneMallocArena()
			os.Exit(node.Main(context.Background(), os.Args[2:], os.Stdout, os.Stderr))
		case system.ResponderArg:
			os.Exit(null.Main(os.Args[2:], os.Stderr))
		}
	}
	args := os.Args[1:]
	if original := linkName(); original != "" {
		args = append([]string{original}, args...)
	}
	os.Exit(execute(args, os.Stdout, os.Stderr))
}

// execute runs a command line, and returns the exit code.
func execute(args []string, stdout, stderr io.Writer) int {
	p := newProgram(stdout, cli.Stderr(stderr))
	ctx, stop := p.interruptible(context.Background())
	defer stop()
	return p.execute(ctx, args)
}

// execute runs a command line until ctx ends, and returns the exit code.
func (p *program) execute(ctx context.Context, args []string) int {
	defer p.runner.Close()
	p.runner.Interrupted = ctx.Done()
	args, hiddenEvents, err := run.HideEvents(args)
	if err != nil {
		fmt.Fprintln(p.stderr, "loadgen:", err)
		return exitUsage
	}
	p.runner.HiddenEvents = hiddenEvents
	root := newRoot(p)
	p.commandLine = append(os.Args[:1:1], args...)
	p.args = cli.SpellOutHost(root, args)
	spelled := cli.SpellOutValues(root, p.args)
	p.shownLine = withoutSecrets(append([]string{root.Name()}, spelled...))
	root.SetArgs(spelled)
	root.SetOut(p.help)
	root.SetErr(p.stderr)
	stopProgress := p.progress.Start(ctx)
	err = root.ExecuteContext(ctx)
	stopProgress()
	if err == nil {
		return exitOK
	}
	if rest := unreported(err); rest != nil {
		fmt.Fprintln(p.stderr, "loadgen:", endpoint.RemoveSecrets(run.WithoutCommands(errtext.Of(rest), args), args))
	}
	if failure, ok := errors.AsType[gate.Failure](err); ok {
		return failure.ExitCode
	}
	if isUsageError(err) {
		return exitUsage
	}
	return exitFailed
}

// withoutSecrets returns a command line that may be shown. A URL may be part of a system with its flags.
func withoutSecrets(words []string) shell.Line {
	redact := func(word string) string { return strings.Join(endpoint.RedactedWords(strings.Split(word, " ")), " ") }
	return shell.Line(lists.Map(run.HidePasswords(words, "", ""), redact)).Without("--token")
}

// isUsageError reports whether an error is one in the command line.
func isUsageError(err error) bool {
	return errors.As(err, new(app.UsageError))
}

// unreported returns the part of an error that has not been printed yet. It
// leaves out failures that a report has already shown, and errors caused by a
// closed stdout.
func unreported(err error) error {
	if all, ok := err.(interface{ Unwrap() []error }); ok && err.Error() == errors.Join(all.Unwrap()...).Error() {
		return errors.Join(lists.Map(all.Unwrap(), unreported)...)
	}
	if errors.As(err, new(gate.Failure)) || errors.Is(err, errReported) || isClosedStdout(err) {
		return nil
	}
	return err
}

// isClosedStdout reports whether the reader of our output has left, as head does. A
// connection or another pipe that breaks gives EPIPE too, and the user must hear of that.
func isClosedStdout(err error) bool {
	failed, ofFile := errors.AsType[*os.PathError](err)
	return ofFile && failed.Path == os.Stdout.Name() && errors.Is(failed, syscall.EPIPE)
}

// program holds the output streams and the state that all commands share.
type program struct {
	stdout   io.Writer // for data
	stderr   io.Writer // for messages
	help     io.Writer // stdout itself, which a pager needs
	progress *progressPrinter
	runner   *run.Runner
	// screenRows is the height of the terminal on which a report's answer must remain
	// visible. It is 0 for a pipe, and if the user has asked for a format or for details.
	screenRows  int
	dryRun      bool
	commandLine []string   // with the name of the program
	shownLine   shell.Line // the same without secrets, from which hints are made
	args        []string   // as pflag can parse them, but with the values as typed
	// takeSweep, if it is not nil, gets the sweep that the command line describes, which then does not run.
	takeSweep func(*sweep.Experiment)
}

// newProgram returns a program that prints its progress on stderr.
func newProgram(stdout, stderr io.Writer) *program {
	progress := &progressPrinter{Line: live.New(stderr)}
	return &program{
		stdout: progress.Stdout(stdout), stderr: progress.Stderr(), help: stdout,
		progress: progress, runner: run.NewRunner(progress),
	}
}

// unlessShown returns the writer for a message that a report in the given format has too.
// That is stderr, unless the user has just read the report on a terminal.
func (p *program) unlessShown(format string) io.Writer {
	if format == output.Table && human.IsTerminal(p.stdout) {
		return io.Discard
	}
	return p.stderr
}

// errReported is the error returned for a run whose record already explains the
// failure.
var errReported = errors.New("the run failed")

// errInterrupted is the cancellation cause of a context that a signal cancelled.
var errInterrupted = errors.New("interrupted")

// giveUpLimit is how long a run may take to write its record after a second
// signal.
const giveUpLimit = 10 * time.Second

// interruptible returns a context that ends with the first signal. The run then
// stops its load, undoes its changes, and writes its record.
//
// After the second signal, the run stops undoing changes and only writes its
// record. A third signal ends the program at once. If there is no record to
// write, the second signal already does that. The launched servers then end
// too, and the program prints the command that repairs an attached target.
//
// If the output pipe is closed, for example by head, the program continues.
// Otherwise the run would leave its keys and open slots on the target.
func (p *program) interruptible(ctx context.Context) (_ context.Context, stop func()) {
	ignored := make(chan os.Signal, 1) // nobody reads this channel; with it, writes return EPIPE instead of ending the program
	signal.Notify(ignored, syscall.SIGPIPE)
	until, giveUp := context.WithCancelCause(context.Background())
	leave := func() {
		p.printLeftBehind()
		os.Exit(exitFailed)
	}
	ctx, end := cli.Interruptible(ctx, func(s os.Signal) error {
		if s == os.Interrupt { // the user knows who has pressed Ctrl-C
			return errInterrupted
		}
		return fmt.Errorf("%w by a signal (%s)", errInterrupted, s)
	}, func(os.Signal) {
		if !p.runner.Recording() || until.Err() != nil {
			leave()
		}
		fmt.Fprintln(p.stderr, "loadgen: interrupted again: writing the record; the remaining changes will not be undone")
		giveUp(fmt.Errorf("%w a second time", errInterrupted))
		time.AfterFunc(giveUpLimit, leave)
	})
	return cleanup.Until(ctx, until), func() {
		signal.Stop(ignored)
		end()
	}
}
