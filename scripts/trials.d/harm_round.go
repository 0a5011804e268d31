package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trial"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// Time limits, long enough for a busy machine.
const (
	longestDelay            = 4 * time.Second  // from the first action to the second
	longestDelayAfterChange = 2 * time.Second  // from the first change that the program makes to the second action
	commandLimit            = 3 * time.Minute  // for a program to end
	endLimit                = time.Minute      // for a program to end after Ctrl-C
	harmWholeLimit          = 60 * time.Second // for all nodes to agree on the slots
)

const harmNodeTimeout = 5 * time.Second

// harmRound is one trial: a cluster, and the two actions on it.
type harmRound struct {
	harmOptions
	number  int
	product string
	random  *rand.Rand
	actions [2]action

	replicas int
	folder   string // holds the logs and records of the programs
	cluster  *trial.System
	target   *trial.System // the target of copies; nil if the round has none
	keys     *harmKeys
	commands []*command
	heal     func() error // undoes a fault that lasts until the programs end; may be nil
	notes    []string
}

// newRound chooses the two actions of a round. The same seed and number always
// give the same choice.
func newRound(o harmOptions, number int, product string, choice []action) *harmRound {
	r := &harmRound{harmOptions: o, number: number, product: product, random: rand.New(rand.NewPCG(o.seed, uint64(number)))}
	r.replicas = r.random.IntN(2)
	fits := func(t action, first bool) bool {
		return (!first || t.first) && (t.replicas < 0 || t.replicas == r.replicas)
	}
	for i := range r.actions {
		for {
			r.actions[i] = choice[r.random.IntN(len(choice))]
			if fits(r.actions[i], i == 0) {
				break
			}
		}
	}
	return r
}

func (r *harmRound) title() string {
	return fmt.Sprintf("%s with %d replicas: %s, %s", r.product, r.replicas, r.actions[0].name, r.actions[1].name)
}

// note adds a line to the transcript.
func (r *harmRound) note(format string, args ...any) {
	r.notes = append(r.notes, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, args...))
}

// transcript returns the notes of the round, and the output of its programs.
func (r *harmRound) transcript() string {
	text := r.title() + "\n" + strings.Join(r.notes, "\n") + "\n"
	for _, c := range r.commands {
		text += shorten(colours.ReplaceAllString(c.String(), "")) + "\n"
	}
	return text
}

// shorten removes the middle of a long text, and the ends of long lines.
func shorten(text string) string {
	const kept, width = 20, 300 // lines to keep at each end, and bytes to keep of a line
	lines := strings.Split(text, "\n")
	if more := len(lines) - 2*kept; more > 0 {
		lines = slices.Concat(lines[:kept], []string{fmt.Sprintf("… %d lines …", more)}, lines[len(lines)-kept:])
	}
	for i, line := range lines {
		lines[i] = line[:min(len(line), width)]
	}
	return strings.Join(lines, "\n")
}

// colours matches the colour codes that redis-cli writes even if its output is
// not a terminal.
var colours = regexp.MustCompile("\x1b\\[[0-9;]*m")

// run runs the round, and returns an error for every fault that it finds.
func (r *harmRound) run(ctx context.Context) (err error) {
	if r.folder, err = os.MkdirTemp("", "slotbench-harm-round-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.folder)
	command := trial.Server(r.dir, r.product)
	args := []string{"--appendonly", "yes", "--cluster-node-timeout", fmt.Sprint(harmNodeTimeout.Milliseconds())}
	if r.cluster, err = trial.Launch(ctx, command, redis.LaunchOptions{Nodes: 3, Replicas: r.replicas, Args: args}); err != nil {
		return err
	}
	defer r.cluster.End()
	if r.actions[0].name == "copy" || r.actions[1].name == "copy" {
		if r.target, err = trial.Launch(ctx, command, redis.LaunchOptions{Nodes: 2}); err != nil {
			return err
		}
		defer r.target.End()
	}
	if r.keys, err = harmFill(ctx, r.cluster); err != nil {
		return err
	}
	before, err := trial.Owners(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	writer := trial.Go(ctx, 1, func(ctx context.Context, _ int) error {
		r.keys.count(ctx, r.cluster.Addrs)
		return nil
	})
	err = r.harm(ctx)
	if err == nil {
		err = r.mend(ctx)
	}
	_ = writer.Stop()
	if err == nil && !r.actions[0].moves && !r.actions[1].moves && r.replicas == 0 {
		err = r.checkOwners(before)
	}
	return errors.Join(err, r.keys.check(ctx, r.cluster, true), r.keys.checkNoOtherKeys(r.cluster, false))
}

// checkOwners returns an error if the owner of a slot has changed.
func (r *harmRound) checkOwners(before []string) error {
	now, err := trial.Owners(r.cluster.Addrs[0])
	if err != nil {
		return err
	}
	moved := 0
	for s := range now {
		if now[s] != before[s] {
			moved++
		}
	}
	if moved > 0 {
		return fmt.Errorf("%d slots changed owner during the round, although neither action should move slots permanently", moved)
	}
	return nil
}

// harm performs both actions, waits until the programs end, and then calls
// r.heal if one of the actions has set it.
func (r *harmRound) harm(ctx context.Context) error {
	delay := longestDelay
	err := r.actions[0].do(r, ctx)
	if err == nil && r.random.IntN(3) > 0 { // usually wait for the program's first change; otherwise the second action would tend to precede it
		r.commands[len(r.commands)-1].awaitChange(ctx)
		delay = longestDelayAfterChange
	}
	if err == nil {
		err = nodes.Pause(ctx, randomDuration(r.random, delay))
	}
	if err == nil {
		r.note("then %s", r.actions[1].name)
		err = r.actions[1].do(r, ctx)
	}
	for _, c := range r.commands {
		err = errors.Join(err, c.await(ctx))
	}
	if r.heal != nil {
		err = errors.Join(err, r.heal())
	}
	return err
}

// path returns the path of a file in the round's folder.
func (r *harmRound) path(name string) string { return filepath.Join(r.folder, name) }
