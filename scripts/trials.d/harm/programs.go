package harm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

// command is a program that works on the cluster.
type command struct {
	*trial.Command
	// again is the command line that the manual recommends if the program has
	// not finished its work. It is nil if the program's own output recommends a
	// command.
	again []string
	// log is the file in which the program records its changes; each change contains
	// the string in the word field. The path is "" if the program has no such file.
	log, word string
	// deletesLog is set if the program deletes its log once nothing is left to do.
	deletesLog bool
	// check verifies the program's work after exit code 0. It gets the counters
	// as they were when the program ended. It may be nil.
	check func(context.Context, ledger.Mark) error
	// atEnd delivers these counters.
	atEnd chan ledger.Mark
}

// unfinished reports whether a program has ended without finishing its work.
func (c *command) unfinished() bool {
	if c.deletesLog {
		_, err := os.Stat(c.log)
		return err == nil
	}
	return c.Code() != 0 && c.again != nil
}

// start starts a program, and adds it to the round's commands.
func (r *round) start(ctx context.Context, c command, line ...string) (err error) {
	if c.Command, err = trial.Start(ctx, line[0], line[1:]...); err != nil {
		return err
	}
	c.atEnd = make(chan ledger.Mark, 1)
	go func() {
		<-c.Ended
		c.atEnd <- r.counters.Now()
		if slices.Contains(line, "--switch") {
			r.endLastingPause()
		}
	}()
	r.commands = append(r.commands, &c)
	return nil
}

// checkSuccess returns an error if a program has ended with exit code 0, but has
// not done its work. It is called once for each program.
func (c *command) checkSuccess(ctx context.Context) error {
	switch {
	case c.Code() != 0:
	case c.unfinished():
		return fmt.Errorf("exit code 0, but %s has left work to be done", c.name())
	case c.check != nil:
		if err := c.check(ctx, <-c.atEnd); err != nil {
			return fmt.Errorf("exit code 0 of %s, but %w", c.name(), err)
		}
	}
	return nil
}

// name returns the program with its subcommand.
func (c *command) name() string {
	words := strings.Fields(c.String()) // "$ PATH SUBCOMMAND …"
	return filepath.Base(words[1]) + " " + words[2]
}

// awaitChange waits until the program has begun to change something, or has
// ended. It returns at once if no log would show that.
func (c *command) awaitChange(ctx context.Context) {
	if c.log != "" && c.word != "" {
		_ = c.AwaitLogged(ctx, commandLimit, c.log, 0, c.word)
	}
}

// await waits until a program ends. After commandLimit it stops the program,
// and returns an error.
func (c *command) await(ctx context.Context) error {
	if c.EndsWithin(ctx, commandLimit) || ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.Signal(syscall.SIGINT)
	if c.EndsWithin(ctx, endLimit) {
		return fmt.Errorf("the program did not end within %v, but only after Ctrl-C: %v", commandLimit, c.Command)
	}
	c.Signal(syscall.SIGKILL)
	return fmt.Errorf("the program ended neither within %v nor within %v after Ctrl-C: %v", commandLimit, endLimit, c.Command)
}

// signal sends a signal to a program. A killed program cannot print how to
// finish its work, so signal stores the repair command in c.again.
func (r *round) signal(c *command, s syscall.Signal) {
	if s == syscall.SIGKILL && c.deletesLog {
		c.again = []string{trial.Program("loadgen"), "repair", filepath.Dir(c.log)}
	}
	c.Signal(s)
}

// cli starts redis-cli.
func (r *round) cli(ctx context.Context, args ...string) error {
	line, err := trial.CLI(args...)
	if err != nil {
		return err
	}
	return r.start(ctx, command{}, line...)
}
