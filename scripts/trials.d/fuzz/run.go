package fuzz

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

const (
	// The fuzzer shortens every input that reaches new code, by default for up to a
	// minute. A single large input would then use up the time of its target.
	minimizeAttempts = "200x"

	stopGrace = 30 * time.Second // for an interrupted fuzzer to end its workers
)

var (
	progressLine = regexp.MustCompile(`(?m)^fuzz: elapsed: .*\n`)
	inputCount   = regexp.MustCompile(`execs: (\d+)`)

	// Go's fuzzer sometimes reports the end of its own time as a failure.
	ownDeadline = regexp.MustCompile(`(?m)^--- FAIL: .*\n +context deadline exceeded\nFAIL$`)
)

// fuzz fuzzes the target for the given time, and returns how many inputs it tried.
func (t target) fuzz(ctx context.Context, duration time.Duration, workers int) (inputs int, err error) {
	cmd := exec.CommandContext(ctx, "go", "test", t.importPath, "-vet=off", "-run=^$",
		"-fuzz=^"+t.name+"$", "-fuzztime="+duration.String(),
		"-fuzzminimizetime="+minimizeAttempts, "-parallel="+strconv.Itoa(workers))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = stopGrace
	output, err := cmd.CombinedOutput()
	return judge(string(output), err)
}

// judge interprets the output and the exit status of "go test -fuzz". A target
// that tried no input has not passed.
func judge(output string, exit error) (inputs int, err error) {
	if counts := inputCount.FindAllStringSubmatch(output, -1); counts != nil {
		inputs, _ = strconv.Atoi(counts[len(counts)-1][1])
	}
	report := strings.TrimSpace(progressLine.ReplaceAllString(output, ""))
	switch {
	case exit != nil && !ownDeadline.MatchString(report):
		return inputs, fmt.Errorf("%w\n%s", exit, report)
	case inputs == 0:
		return 0, fmt.Errorf("no input was tried: the target is skipped, or its seeds need a longer -each\n%s", report)
	}
	return inputs, nil
}
