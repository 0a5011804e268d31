package harm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// maxRemedies is the number of commands that may fail in a row before mend
// gives up.
const maxRemedies = 8

// mend repairs the cluster with the commands that the programs recommend. It
// returns an error if these commands do not help. It also returns an error if a
// program has ended with exit code 0, but has not done its work.
func (r *round) mend(ctx context.Context) error {
	for _, c := range r.commands {
		if err := c.checkSuccess(ctx); err != nil {
			return err
		}
	}
	if r.target != nil {
		if err := trial.Await(ctx, wholeLimit, r.target.Whole); err != nil {
			return err
		}
	}
	programs, tried := slices.Clone(r.commands), map[string]bool{}
	for {
		programs = slices.DeleteFunc(programs, func(c *command) bool { return !c.unfinished() })
		broken := awaitWhole(ctx, r.cluster)
		if broken == nil && len(programs) == 0 {
			return nil
		}
		r.note("%d programs have left work to be done; the cluster: %v", len(programs), cmp.Or(broken, errWhole))
		line := r.remedy(broken != nil, programs, tried)
		if line == nil && broken == nil && r.mayRefuse(programs) {
			return nil
		}
		if line == nil || len(tried) == maxRemedies {
			return fmt.Errorf("the commands that the programs recommend did not repair this: %w", cmp.Or(broken, errWhole))
		}
		tried[strings.Join(line, " ")] = true
		if err := r.runRemedy(ctx, line); err != nil {
			return err
		}
		if r.last().Code() == 0 {
			programs = slices.DeleteFunc(programs, func(c *command) bool { return slices.Equal(c.again, line) })
			tried = map[string]bool{strings.Join(line, " "): true} // commands that failed before may succeed now
		}
	}
}

// awaitWhole waits until a side is whole. It gives up early on open slots, when
// the nodes have had the time to close those that a failover has left.
func awaitWhole(ctx context.Context, s *side) error {
	began := time.Now()
	var last error
	err := trial.Await(ctx, wholeLimit, func() error {
		if last = s.Whole(); errors.Is(last, trial.ErrOpenSlots) && time.Since(began) > nodeTimeout {
			return nil
		}
		return last
	})
	return cmp.Or(err, last)
}

// runRemedy runs a command line to its end. A repeated --switch is judged like
// the first one.
func (r *round) runRemedy(ctx context.Context, line []string) error {
	var remedy command
	if slices.Contains(line, "--switch") {
		remedy.check = r.checkTarget
	}
	if err := r.start(ctx, remedy, line...); err != nil {
		return err
	}
	if err := r.last().await(ctx); err != nil {
		return err
	}
	return r.last().checkSuccess(ctx)
}

// mayRefuse reports whether programs have a reason to leave their work undone
// for good: a copy whose source has lost keys needs a person's decision. A run
// must always put back what it has changed.
func (r *round) mayRefuse(unfinished []*command) bool {
	return r.clusterLoses() && !slices.ContainsFunc(unfinished, func(c *command) bool { return c.name() != "loadgen copy" })
}

// errWhole is the error to report when nothing is wrong with the cluster itself.
var errWhole = errors.New("the cluster is healthy, but a program has not finished its work")

// remedy returns the next command line that may help and has not been tried.
// The first choice is a command that a program's output recommends. The second
// choice is the command that the program's manual recommends. The last choice
// is redis-cli --cluster fix, but only if redis-cli moved slots, a signal killed
// a program, or a node opened slots by itself for the keys in its older files.
// It would lose the keys of a second database.
func (r *round) remedy(broken bool, unfinished []*command, tried map[string]bool) []string {
	var lines [][]string
	for _, c := range slices.Backward(r.commands) {
		if broken || slices.Contains(unfinished, c) {
			lines = append(lines, recommendedCommand(c.Output()))
		}
	}
	for _, c := range unfinished {
		lines = append(lines, c.again)
	}
	needsFix := func(c *command) bool { // c was killed by a signal, or is redis-cli's reshard or rebalance
		return c.Code() == -1 || strings.Contains(c.String(), "redis-cli --cluster re")
	}
	fixable := r.condition != database && (r.second.name == "older" || slices.ContainsFunc(r.commands, needsFix))
	if fix, err := trial.CLI("--cluster", "fix", r.cluster.Addrs[0]); err == nil && broken && fixable {
		lines = append(lines, shell(strings.Join(fix, " ")))
	}
	for _, line := range lines {
		if line != nil && !tried[strings.Join(line, " ")] {
			return line
		}
	}
	return nil
}

// remedies matches the commands that programs recommend, on lines of their own
// or within a sentence.
var remedies = regexp.MustCompile(`(?m)^ *((?:redis-cli -h|while \[|for n in) .*)$|(redis-cli --cluster fix [0-9.:]+)`)

// repairs matches the command that loadgen run recommends. If it matches,
// recommendedCommand ignores the other commands in the report of the run,
// because the report's lines may be cut to the width of a terminal.
var repairs = regexp.MustCompile(`(?m)^\S*loadgen repair .*$`)

// recommendedCommand returns a shell command that runs all the commands
// recommended in text, or nil if there are none.
func recommendedCommand(text string) []string {
	if line := repairs.FindString(text); line != "" {
		return []string{"sh", "-c", "exec " + line} // signals reach the program itself
	}
	var lines []string
	for _, found := range remedies.FindAllStringSubmatch(text, -1) {
		if line := found[1] + found[2]; found[1] != "" || !slices.Contains(lines, line) { // the lines of a chain may repeat
			lines = append(lines, line)
		}
	}
	if lines == nil {
		return nil
	}
	return shell(strings.Join(lines, "\n"))
}

// shell returns the command line that runs a shell script, and answers yes to
// every prompt.
func shell(text string) []string { return []string{"sh", "-c", "yes yes | {\n" + text + "\n}"} }
