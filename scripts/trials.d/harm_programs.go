package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"slotbench/scripts/trial"
	"slotbench/targets/nodes"
)

// maxRate limits the speed of the programs, so that the second action happens
// while they work.
const maxRate = "4mb"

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
	// check verifies the program's work after exit code 0. It may be nil.
	check func(context.Context) error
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
func (r *harmRound) start(ctx context.Context, c command, line ...string) (err error) {
	if c.Command, err = trial.Start(ctx, line[0], line[1:]...); err == nil {
		r.commands = append(r.commands, &c)
	}
	return err
}

// awaitChange waits until the program has begun to change something, or has
// ended.
func (c *command) awaitChange(ctx context.Context) {
	if c.log != "" {
		_ = c.AwaitLogged(ctx, commandLimit, c.log, 0, c.word)
	}
}

func (r *harmRound) program(name string) string { return filepath.Join(r.dir, name) }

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

// copy starts a copy of the cluster to a second cluster.
func (r *harmRound) copy(ctx context.Context) error {
	log := r.path("copy.jsonl")
	line := []string{r.program("loadgen"), "copy", r.cluster.URL(), r.target.URL(), "--quiet", "--max-rate", maxRate, "--log", log}
	return r.start(ctx, command{again: line, log: log, word: `"event":"write"`, check: func(ctx context.Context) error {
		// The keys of a killed run look like ordinary keys until loadgen repair
		// removes them.
		killed := slices.ContainsFunc(r.commands, func(c *command) bool { return c.deletesLog && c.again != nil })
		return errors.Join(r.keys.check(ctx, r.target, false), r.keys.checkNoOtherKeys(r.target, killed))
	}}, line...)
}

// balance starts analyze balance, which evens out the memory of the nodes.
func (r *harmRound) balance(ctx context.Context) error {
	log := r.path("balance.jsonl")
	line := []string{r.program("analyze"), "balance", r.cluster.URL(), "--apply", "--max-rate", maxRate, "--log", log}
	return r.start(ctx, command{again: line, log: log, word: `"event":"move"`}, line...)
}

// migrate starts a loadgen run that moves slots to other nodes, and moves them
// back when it ends.
func (r *harmRound) migrate(ctx context.Context) error {
	out := r.path("run-" + strconv.Itoa(len(r.commands)))
	return r.start(ctx, command{log: filepath.Join(out, "owed.json"), word: `"slots"`, deletesLog: true},
		r.program("loadgen"), "run", "--target", r.cluster.URL(), "--allow-data", "--rate", "200", "--connections", "4", "--keys", "500",
		"--warmup", "0s", "--duration", "4s", "--migrate", strconv.Itoa(100+r.random.IntN(900)), "--migrate-at", "0.2", "--out", out, "--files=false", "--quiet")
}

// repair kills a loadgen run while its slots are on other nodes. Then it starts
// loadgen repair, which moves the slots back.
func (r *harmRound) repair(ctx context.Context) error {
	if err := r.migrate(ctx); err != nil {
		return err
	}
	run := r.commands[len(r.commands)-1]
	run.awaitChange(ctx)
	if err := nodes.Pause(ctx, randomDuration(r.random, time.Second)); err != nil {
		return err
	}
	r.signal(run, syscall.SIGKILL)
	<-run.Ended
	return r.start(ctx, command{log: run.log, deletesLog: true, again: run.again}, run.again...)
}

// signal sends a signal to a program. A killed program cannot print how to
// finish its work, so signal stores the repair command in c.again.
func (r *harmRound) signal(c *command, s syscall.Signal) {
	if s == syscall.SIGKILL && c.deletesLog {
		c.again = []string{r.program("loadgen"), "repair", filepath.Dir(c.log)}
	}
	c.Signal(s)
}

// cli starts redis-cli.
func (r *harmRound) cli(ctx context.Context, args ...string) error {
	line, err := trial.CLI(args...)
	if err != nil {
		return err
	}
	return r.start(ctx, command{}, line...)
}
