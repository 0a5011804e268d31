package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/host"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/errtext"
	"slotbench/internal/text/shell"
	"slotbench/server"
	"slotbench/server/internal/command"
)

// These are the exit codes of Main.
const (
	exitOK     = 0
	exitFailed = 1
	exitUsage  = 2
)

// parentOption is the option for the file descriptor of a pipe from the parent
// process. The node exits when the parent closes the pipe.
const parentOption = "exit-with-parent-fd"

// slotsOption is the option for the number of hash slots.
const slotsOption = "cluster-slots"

// includeOption reads a further configuration file, as in Redis. It keeps a password off the command line.
const includeOption = "include"

// options holds the parsed command line.
type options struct {
	config   server.Config
	slots    slot.Count
	parentFD int // file descriptor of the parent's pipe; -1: none
	help     bool
	all      bool // the help text must describe every parameter
	version  bool
	places   map[string]string // for each parameter from a configuration file, its location as FILE:LINE
	ignored  []ignoredDirective
}

// Main runs a node with the command line of redis-server. The first argument
// may be the name of a configuration file; "-" means the standard input. Main
// returns when ctx ends, a client sends SHUTDOWN, or the parent process closes
// its pipe. It returns the exit code: 0 for success, 1 for a failure, or 2 for
// an invalid command line.
//
// Cancelling ctx has the same effect as SIGTERM in Redis. If the node should
// save its data but cannot, it keeps running.
//
// When the node is ready, it prints one line to stdout:
//
//	ready addr=HOST:PORT pid=N
//
// The log goes to stderr.
func Main(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, os.Stdin)
	switch {
	case err != nil:
		fmt.Fprintf(stderr, "server: %s\nTry --help.\n", errtext.Of(err))
		return exitUsage
	case o.help:
		printHelp(stdout, o.all)
		return exitOK
	case o.version:
		fmt.Fprintf(stdout, "slotbench server %s, as Redis %s (%s)\n", buildinfo.Version(), command.Version, runtime.Version())
		return exitOK
	}
	if err := run(ctx, o, stdout, stderr); err != nil {
		fmt.Fprintf(stderr, "server: %s\n", errtext.Of(err))
		return exitFailed
	}
	return exitOK
}

func run(ctx context.Context, o options, stdout, stderr io.Writer) error {
	serving, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	if o.parentFD >= 0 {
		parent := os.NewFile(uintptr(o.parentFD), "parent")
		if parent == nil {
			return fmt.Errorf("--%s %d: not a descriptor", parentOption, o.parentFD)
		}
		go func() { // ends only with the process, since reading from a pipe cannot be interrupted
			_, _ = io.Copy(io.Discard, parent)
			cancel()
		}()
	}
	dir, err := filepath.Abs(o.config.Dir)
	if err == nil {
		err = os.Chdir(dir)
	}
	if err != nil {
		return err
	}
	o.config.Dir = dir
	if path := o.config.LogFile; path != "" {
		file, err := os.OpenFile(filepath.Clean(path), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		defer file.Close()
		stderr = file
	}
	level := new(slog.LevelVar)
	level.Set(levels[o.config.LogLevel])
	log := slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: level}))
	o.logIgnored(log)
	n, err := Open(ctx, Config{Server: o.config, Slots: o.slots, Log: log, Level: level})
	if err != nil {
		return err
	}
	n.commands.ProcessBytes = memoryLimit()
	if _, err := fmt.Fprintf(stdout, "ready addr=%s pid=%d\n", n.Addr(), os.Getpid()); err != nil {
		return errors.Join(err, n.Close())
	}
	stop := context.AfterFunc(ctx, func() {
		if err := n.Shutdown(); err != nil {
			log.Error("the server continues, since it cannot save the data; SHUTDOWN NOSAVE or another signal ends it without saving", "error", err)
		}
	})
	defer stop()
	return n.Run(serving)
}

// memoryLimit returns the memory of this process's container or machine, as far as it is known.
func memoryLimit() int64 {
	bytes := int64(math.MaxInt64)
	pools, _ := host.Local().Pools(host.Self)
	for _, pool := range pools {
		bytes = min(pool.LimitBytes, bytes)
	}
	return bytes
}

// levels holds the slog level for each value of the parameter loglevel.
var levels = map[string]slog.Level{
	"debug": slog.LevelDebug, "verbose": slog.LevelInfo - 1, "notice": slog.LevelInfo, "warning": slog.LevelWarn,
}

// parse parses a command line in the format of redis-server: [FILE] --name
// value …. A value may consist of several words. Options have priority over the
// file.
func parse(args []string, stdin io.Reader) (options, error) {
	o := options{config: server.ProgramConfig(host.Actual().CPUs()), slots: slot.DefaultCount, parentFD: -1}
	var faults []error // errors.Join ignores nil
	if len(args) > 0 && (args[0] == "-" || !strings.HasPrefix(args[0], "-")) {
		faults = append(faults, o.readFile(args[0], stdin))
		args = args[1:]
	}
	for at := 0; at < len(args); {
		name, isOption := strings.CutPrefix(args[at], "--")
		switch args[at] {
		case "-h": // with a host, as in redis-cli
			name, isOption = "help", true
			if at+1 < len(args) && !strings.HasPrefix(args[at+1], "-") {
				name = "bind"
			}
		case "-p":
			name, isOption = "port", true
		case "-v":
			name, isOption = "version", true
		}
		if !isOption {
			return o, fmt.Errorf("%q: options begin with --, and a configuration file is the first argument", args[at])
		}
		at++
		var values []string
		short := !strings.HasPrefix(args[at-1], "--") // it has one value at most
		for at < len(args) && !strings.HasPrefix(args[at], "--") && !(short && len(values) == 1) {
			values = append(values, args[at])
			at++
		}
		faults = append(faults, o.set(name, values))
		delete(o.places, strings.ToLower(name))
	}
	if err := errors.Join(faults...); err != nil {
		return o, err
	}
	return o, o.validate()
}

func (o *options) set(name string, values []string) error {
	switch {
	case name == "help" || name == "help-all":
		o.help, o.all = true, name == "help-all"
		return nil
	case name == "version":
		o.version = true
		return nil
	case name == includeOption && len(values) == 1:
		return o.include(values[0])
	case name != parentOption && name != slotsOption && !server.IsParameter(name):
		return fmt.Errorf("unknown option --%s", name)
	case len(values) == 0:
		return fmt.Errorf("--%s wants a value", name)
	case name == slotsOption:
		n, err := strconv.Atoi(strings.Join(values, " "))
		if err == nil {
			err = slot.Count(n).Validate()
		}
		if err != nil {
			return fmt.Errorf("--%s %q: %w", name, strings.Join(values, " "), err)
		}
		o.slots = slot.Count(n)
		o.config.File.Others = map[string]string{slotsOption: strconv.Itoa(n)}
		return nil
	case name == parentOption:
		fd, err := strconv.Atoi(values[0])
		if err != nil || fd < 0 || len(values) > 1 {
			return fmt.Errorf("--%s %q: want the number of a descriptor", name, strings.Join(values, " "))
		}
		o.parentFD = fd
		return nil
	}
	return o.config.SetParameter(name, strings.Join(values, " "))
}

// oftenUsed holds the parameters that --help describes. --help-all describes
// all of them.
var oftenUsed = []string{
	"port", "bind", "requirepass", "dir", "save", "appendonly", "maxmemory", "cluster-enabled", "cluster-node-timeout", "replicaof", "loglevel",
}

// printHelp prints the help text, with the parameters in oftenUsed or, if all
// is set, with all parameters.
func printHelp(w io.Writer, all bool) {
	parameters := server.ParameterHelp(server.ProgramConfig(host.Actual().CPUs()))
	if all {
		fmt.Fprintf(w, `Usage: %s [FILE] [--OPTION VALUE ...]

Every option. They are those of redis-server, and override FILE.

%s  --%-28s number of hash slots, a power of two ("%d")
  --%-28s read a further configuration file
  --%-28s end when this inherited file descriptor closes
  --%-28s print the options that are often used
  --%-28s print the version
`, shell.Program("server"), parameters, slotsOption, slot.DefaultCount, includeOption, parentOption, "help", "version")
		return
	}
	const mark = "\n  --" // the text before each parameter
	var often strings.Builder
	for paragraph := range strings.SplitSeq("\n"+strings.TrimSuffix(parameters, "\n"), mark) {
		if name, _, _ := strings.Cut(paragraph, " "); slices.Contains(oftenUsed, name) {
			often.WriteString(mark + paragraph)
		}
	}
	fmt.Fprintf(w, `Usage: %s [FILE] [--OPTION VALUE ...]

One node of the built-in server, with redis-server's options. FILE is a
configuration file like redis.conf; - is standard input. Options override it.

  %[1]s                                    # a single node on port 6379
  %[1]s --port 7000 --cluster-enabled yes  # a node that a cluster can take in
  %[1]s redis.conf --appendonly yes        # your settings, and one more

"loadgen up" starts a whole cluster.
%[2]s

The server prints "ready addr=HOST:PORT pid=N" when it accepts connections.
Every option: %[1]s --help-all. The manual: %[1]s help.
`, shell.Program("server"), often.String())
}
