//go:build !linux

package bench

import (
	"context"
	"errors"
	"flag"

	"slotbench/scripts/trials.d/trial"
)

// Define returns a trial that refuses to run.
func Define(*flag.FlagSet) trial.Trial {
	const reason = "bench needs Linux: it pins processes and reads their CPU time from /proc"
	return trial.New(reason+"\n", func(context.Context) error { return errors.New(reason) })
}
