package trial

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// Result holds the output and run time of a finished program.
type Result struct {
	Stdout, Stderr []byte
	Wall, CPU      time.Duration
	State          *os.ProcessState
}

// interruptLimit is how long Run waits for an interrupted program before killing
// it.
const interruptLimit = time.Minute

// PeakBytes returns the largest resident memory of the program. Linux counts that of this
// process at the program's start too, if it is larger.
func (r Result) PeakBytes() int64 {
	peak := int64(r.State.SysUsage().(*syscall.Rusage).Maxrss)
	if runtime.GOOS == "darwin" {
		return peak
	}
	return peak << 10
}

// Run runs a command line to completion. When ctx ends, the program is
// interrupted as if by Ctrl-C. If the exit code is not 0, the error contains the
// output.
func Run(ctx context.Context, line ...string) (Result, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = interruptLimit
	began := time.Now()
	err := cmd.Run()
	r := Result{Stdout: stdout.Bytes(), Stderr: stderr.Bytes(), Wall: time.Since(began), State: cmd.ProcessState}
	if err != nil {
		return r, fmt.Errorf("%s: %w\n%s%s", cmd, err, r.Stdout, r.Stderr)
	}
	r.CPU = r.State.UserTime() + r.State.SystemTime()
	return r, nil
}

// RunJSON works like Run, and decodes the standard output of the program.
func RunJSON(ctx context.Context, into any, line ...string) (Result, error) {
	r, err := Run(ctx, line...)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(r.Stdout, into); err != nil {
		return r, fmt.Errorf("the output of %s: %w", strings.Join(line, " "), err)
	}
	return r, nil
}
