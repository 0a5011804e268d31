// Command analyze reads keysets, and reports their distribution over hash slots,
// nodes and hash tags. It also plans which slots to move for balance, and writes
// workloads of the same shape. Each subcommand has a file.
//
// This package contains the flags, the wiring and the output. internal/keys/keyset
// reads the inputs, and each command's work is in its folder below internal/app/analyze.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"slotbench/docs"
	"slotbench/internal/app"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/errtext"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
	"slotbench/internal/text/shell"
)

// The exit codes.
const (
	exitOK     = 0
	exitFailed = 1 // an input failed or had bad lines, or reading was interrupted
	exitUsage  = 2 // the command line is invalid; nothing was read
)

func main() {
	os.Exit(execute(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// program holds the standard streams, which all commands share.
type program struct {
	stdin    *os.File
	stdout   io.Writer // data
	stderr   io.Writer // messages
	progress *live.Line
	whole    bool // reports are not fitted to the screen

	commandLine shell.Line        // nil if it cannot be repeated without a secret
	patterns    map[string]string // the word of it that stands for some inputs, by inputsKey

	named     namedFiles
	taken     inventories
	described []string      // what they say about the inputs, until a report or a message has shown it
	inputs    []keyset.Note // what was read
	filter    string        // the flags that selected their keys
	notices   notice.List   // about these inputs, until a report or a message has shown them

	recorded map[string]*recording.Recording // the files that stand for the recordings among the inputs

	passwordAdvice string      // is said at the end, if hinted
	hinted         atomic.Bool // a command that names a server was suggested
}

// newProgram returns a program that shows its progress on stderr.
func newProgram(stdin *os.File, stdout, stderr io.Writer) *program {
	progress := live.New(stderr)
	return &program{stdin: stdin, stdout: progress.Stdout(stdout), stderr: progress.Stderr(), progress: progress}
}

func isMisuse(err error) bool { return errors.As(err, new(app.UsageError)) }

// faults collects the errors in a command line.
type faults struct{ list []error }

func (f *faults) addf(format string, args ...any) {
	f.list = append(f.list, fmt.Errorf(format, args...))
}

// add records an error, unless it is nil.
func (f *faults) add(err error) {
	if err != nil {
		f.list = append(f.list, err)
	}
}

// checkRange records an error if a flag's value is out of range.
func (f *faults) checkRange(flag string, value, least, most int) {
	if value < least || value > most {
		f.addf("%s %d: want %d to %d", flag, value, least, most)
	}
}

// err returns a usage error that joins the collected errors, or nil if there are none.
func (f *faults) err() error {
	if len(f.list) == 0 {
		return nil
	}
	return app.Usage(errors.Join(f.list...))
}

// execute runs the command line, and returns the exit code.
func execute(args []string, stdin *os.File, stdout, stderr io.Writer) int {
	p := newProgram(stdin, stdout, cli.Stderr(stderr))
	p.passwordAdvice = passwordAdvice(args)
	defer func() {
		if p.passwordAdvice != "" && p.hinted.Load() {
			p.say(p.passwordAdvice)
		}
	}()
	// After a signal, the commands still report what they have read, and close
	// open slots.
	ctx, stop := cli.Interruptible(context.Background(), func(os.Signal) error {
		return fmt.Errorf("%w: the report covers what was read until then", errInterrupted)
	}, cli.EndBy)
	defer stop()
	root := newRoot(p)
	defer p.taken.close()
	args = cli.SpellOutValues(root, cli.SpellOutHost(root, withDefaultCommand(root, args)))
	p.commandLine = endpoint.RedactedWords(append([]string{root.Name()}, args...))
	root.SetArgs(args)
	root.SetOut(stdout)
	root.SetErr(p.stderr)
	stopProgress := p.progress.Start(ctx)
	err := root.ExecuteContext(ctx)
	stopProgress()
	p.sayNotices()
	if err == nil {
		return exitOK
	}
	p.noteHints(err.Error())
	for line := range strings.SplitSeq(endpoint.RemoveSecrets(errtext.Of(err), args), "\n") {
		if !strings.HasPrefix(line, "  ") { // an indented line is a command for the user to copy
			line = "analyze: " + line
		}
		fmt.Fprintln(p.stderr, line)
	}
	if isMisuse(err) {
		return exitUsage
	}
	if failure, ok := errors.AsType[gate.Failure](err); ok {
		return failure.ExitCode
	}
	return exitFailed
}

const rootExamples = `  analyze keys keys.txt --nodes 6               # how skewed are the slots?
  analyze keys dump.rdb                         # what fills the memory?
  analyze keys redis://HOST:PORT --monitor 10s  # which node and keys are hot?
  analyze latency redis://HOST:PORT             # why is it slow?
  analyze cache redis://HOST:PORT --monitor 1m  # would a larger cache help?
  analyze size dump.rdb --node-memory 13gb      # how many nodes do I need?
  analyze balance redis://HOST:PORT             # which slots should move?
  analyze plan redis://HOST:PORT --emit plan    # the same, as a plan file`

// shortHelp chooses what --help lists.
var shortHelp = cli.Help{
	Groups: []cli.Group{
		{Title: "Only some keys", Flags: []string{"match", "type", "ttl", "idle", "min-bytes", "min-elements"}},
		{Title: "Dragonfly", Flags: []string{"dragonfly-threads", "dragonfly-shard-by"}},
		{Title: "Output", Flags: []string{"format", "out", "details"}},
	},
	Rare: []string{
		"input", "checksum", "threads", "sample", "exact", "replication", "since", "no-names", "slot", "node", "addrs", "ids", "contiguity",
		"allow-eviction", "target", "map", "tls", "tls-ca", "tls-cert", "tls-key", "tls-server-name", "tls-skip-verify",
	},
}

// doing names the work of each command that can take long, for the live line.
var doing = map[string]string{
	"keys": "analyzing", "top": "ranking the keys", "latency": "asking the servers",
	"templates": "finding the patterns", "size": "sizing", "cache": "simulating caches", "diff": "comparing",
	"balance": "balancing", "plan": "planning", "record": "recording", "fit": "fitting a workload",
	"dump": "reading", "anonymize": "reading", "schemes": "comparing the schemes", "claims": "checking the claims",
}

func newRoot(p *program) *cobra.Command {
	p.taken = inventories{}
	root := &cobra.Command{
		Use:   shell.Program("analyze"),
		Short: "Find slot skew, big keys and hot keys, and size a cluster",
		Long: `analyze shows how keys and requests are spread over hash slots and nodes, and
what causes the skew. It reads key lists, RDB files, logs and running servers.
It also finds big keys, hot keys and stalls, and sizes and balances clusters.
Without a command, analyze FILE and analyze redis://HOST:PORT mean analyze keys.`,
		Example:       rootExamples,
		Version:       buildinfo.Version(),
		SilenceUsage:  true,
		SilenceErrors: true,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			if hint := cli.HintForCommand(args[0]); hint != nil {
				return app.Usage(hint)
			}
			return app.Usagef("unknown command %q%s (see %s --help)", args[0], human.SuggestCommand(cmd.SuggestionsFor(args[0])), cmd.Name())
		},
		PersistentPreRun: func(cmd *cobra.Command, _ []string) {
			if cmd.Flags().Changed("secret") {
				p.commandLine = nil
			}
			p.whole = wantsWhole(cmd.Flags())
			p.named = filesNamedBy(cmd.Flags())
			p.progress.SetCommand(doing[cmd.Name()])
		},
		PersistentPostRun: func(cmd *cobra.Command, _ []string) {
			if folder, format, ok := cli.FileMeant(cmd); ok {
				p.say(fmt.Sprintf("--out has made the folder %s. For a file, write --format %s > FILE instead", folder, format))
			}
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error {
		if hint := cli.HintForFlag(cmd, err); hint != nil {
			return app.Usage(hint)
		}
		fault := cli.FlagError(cmd.Flags(), err)
		if name, _, isList := cli.RefusedList(err); isList && name == "nodes" && cmd.Name() != "keys" {
			line := cli.Redirect(p.commandLine, cmd, cli.Sibling(cmd, "keys"), nil)
			return app.Usage(cli.Suggest(fault.Error(), "see the slot skew of each size", line))
		}
		return app.Usage(cli.SeeHelp(cmd, fault))
	})
	root.SuggestionsMinimumDistance = human.MaxTypos
	cli.AddCommands(root, "Find a problem", newKeys(p), newTop(p), newLatency(p), newTemplates(p))
	cli.AddCommands(root, "Plan memory", newSize(p), newCache(p), newDiff(p))
	cli.AddCommands(root, "Move slots", newBalance(p), newPlan(p))
	cli.AddCommands(root, "Record and export", newRecord(p), newFit(p), newDump(p), newAnonymize(p))
	cli.AddCommands(root, "Studies", newSchemes(p), newClaims(p))
	acceptAddresses(root)
	docs.AddTopics(root, app.Usagef)
	cli.AddMan(root, app.Usagef)
	cli.AddHelp(root, shortHelp)
	root.CompletionOptions.HiddenDefaultCmd = true
	return root
}

// errInterrupted is the context's cancellation cause after a signal.
var errInterrupted = errors.New("interrupted")
