// Package trial is the harness of the trials. It builds and runs the programs of
// this repository, starts servers and clusters, and prints tables.
//
// Serve starts one server. Launch starts an even cluster of one product, with the
// operations of targets.Cluster. Servers.Form makes any other cluster.
package trial

import (
	"context"
	"errors"
	"os"

	"slotbench/targets/launch"
)

// ErrUsage is returned by a trial whose arguments are invalid.
var ErrUsage = errors.New("invalid arguments; see -help")

// Trial is a trial whose flags are defined. The function Define of its package
// returns it.
type Trial struct {
	Usage string // printed above the flags
	// Run gets the arguments after the flags. A signal ends ctx.
	Run func(ctx context.Context, args []string) error
}

// New returns a trial that takes only flags.
func New(usage string, run func(context.Context) error) Trial {
	return WithArgs(usage, func(ctx context.Context, args []string) error {
		if len(args) > 0 {
			return ErrUsage
		}
		return run(ctx)
	})
}

// WithArgs returns a trial that takes arguments after its flags.
func WithArgs(usage string, run func(ctx context.Context, args []string) error) Trial {
	return Trial{usage, run}
}

// Self returns the path of this program. Its first argument names a trial.
func Self() string {
	path, err := os.Executable()
	if err != nil {
		return os.Args[0]
	}
	return path
}

// BeGuard does not return if this process was started to stop the servers of its
// parent. The program calls it, and so must the TestMain of tests that launch servers.
func BeGuard() {
	if len(os.Args) > 1 && os.Args[1] == launch.GuardArg {
		os.Exit(launch.Guard())
	}
}
