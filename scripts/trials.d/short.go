package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
)

const (
	shownLines = 25               // of the output of a trial that has failed
	stopGrace  = 30 * time.Second // for a stopped trial to end its servers
)

// runner runs the short forms of trials.
type runner struct {
	out         io.Writer
	logs        string        // folder for the output of each trial; "": none
	limit       time.Duration // for each trial
	parallel    int
	forbidSkips bool
}

// runShort runs the trials, and prints a summary.
func (r *runner) runShort(ctx context.Context, chosen []entry) error {
	began := time.Now()
	var failed, skipped []string
	var mu sync.Mutex // guards failed and r.out
	var running errgroup.Group
	running.SetLimit(max(1, r.parallel))
	for _, e := range chosen {
		if e.lacks() != "" {
			continue
		}
		running.Go(func() error {
			var lines strings.Builder
			passed := r.report(ctx, &lines, e)
			if ctx.Err() != nil {
				return errors.New("interrupted")
			}
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprint(r.out, &lines)
			if !passed {
				failed = append(failed, e.name)
			}
			return nil
		})
	}
	if err := running.Wait(); err != nil {
		return err
	}
	for _, e := range chosen {
		if lack := e.lacks(); lack != "" {
			fmt.Fprintf(r.out, "skip  %-18s %s\n", e.name, lack)
			skipped = append(skipped, e.name)
		}
	}
	fmt.Fprintf(r.out, "\n%d passed, %d failed, %d skipped in %.0f s\n",
		len(chosen)-len(failed)-len(skipped), len(failed), len(skipped), time.Since(began).Seconds())
	switch {
	case len(failed) > 0:
		return errors.New("to repeat what has failed: scripts/trials -short " + strings.Join(failed, " "))
	case len(skipped) > 0 && r.forbidSkips:
		return errors.New("FORBID_SKIPS forbids to skip " + strings.Join(skipped, ", "))
	}
	return nil
}

// report runs a trial and prints its line. For a failure, it adds the end of the output.
func (r *runner) report(ctx context.Context, out io.Writer, e entry) (passed bool) {
	began := time.Now()
	var output []byte
	var err error
	for _, form := range e.shortForms() {
		var more []byte
		more, err = r.run(ctx, e, form)
		output = append(output, more...)
		if err != nil {
			break
		}
	}
	if r.logs != "" {
		err = errors.Join(err, os.MkdirAll(r.logs, 0o755), os.WriteFile(filepath.Join(r.logs, e.name+".log"), output, 0o644))
	}
	if err == nil {
		fmt.Fprintf(out, "ok    %-18s %4.0f s\n", e.name, time.Since(began).Seconds())
		return true
	}
	fmt.Fprintf(out, "FAIL  %-18s %4.0f s  %v\n", e.name, time.Since(began).Seconds(), err)
	lines := slices.Collect(strings.Lines(string(output)))
	for _, line := range lines[max(0, len(lines)-shownLines):] {
		fmt.Fprintln(out, "      "+strings.TrimSuffix(line, "\n"))
	}
	return false
}

// run runs the short form of a trial in its own process group, so that a stop also
// reaches the programs that its script has started.
func (r *runner) run(ctx context.Context, e entry, form string) ([]byte, error) {
	scratch, err := os.MkdirTemp(trial.Folder(), e.name)
	if err != nil {
		return nil, err
	}
	args, err := shell.Split(form)
	if err != nil {
		return nil, err
	}
	line := e.program()
	for _, arg := range args {
		line = append(line, strings.ReplaceAll(arg, scratchFolder, scratch))
	}
	ctx, cancel := context.WithTimeoutCause(ctx, r.limit, fmt.Errorf("stopped after %v", r.limit))
	defer cancel()
	var output bytes.Buffer
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Env = slices.Concat(os.Environ(), []string{trial.FolderVariable + "=" + scratch}, e.shortEnv)
	cmd.Stdout = &output
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = stopGrace
	err = cmd.Run()
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err == nil && bytes.Contains(output.Bytes(), []byte("no tests to run")) {
		err = errors.New("its test no longer exists")
	}
	return output.Bytes(), err
}
