package trial

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// Command is a program that was started. It may have ended since.
type Command struct {
	Ended <-chan struct{} // closed when the program has ended

	cmd    *exec.Cmd
	output output
	began  time.Time
}

// outputLimit is how long Command waits for the output pipe to close after the
// program has exited. A surviving child process can keep the pipe open.
const outputLimit = 5 * time.Second

// Start starts a program, which is killed when ctx ends.
func Start(ctx context.Context, path string, args ...string) (*Command, error) {
	ended := make(chan struct{})
	c := &Command{Ended: ended, cmd: exec.CommandContext(ctx, path, args...), began: time.Now()}
	c.cmd.Stdout, c.cmd.Stderr = &c.output, &c.output
	c.cmd.WaitDelay = outputLimit
	if err := c.cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(ended)
		_ = c.cmd.Wait() // Code and String report how the program ended
	}()
	return c, nil
}

// PID returns the id of the program's process.
func (c *Command) PID() int { return c.cmd.Process.Pid }

// Signal sends a signal to the program, unless it has ended.
func (c *Command) Signal(s os.Signal) { _ = c.cmd.Process.Signal(s) }

// Kill kills the program and waits for it to exit.
func (c *Command) Kill() {
	c.Signal(os.Kill)
	<-c.Ended
}

// Code waits until the program ends, and returns its exit code, or -1 if a
// signal ended it.
func (c *Command) Code() int {
	<-c.Ended
	return c.cmd.ProcessState.ExitCode()
}

// EndsWithin waits for at most limit, or until ctx ends, and reports whether the
// program has ended.
func (c *Command) EndsWithin(ctx context.Context, limit time.Duration) bool {
	select {
	case <-c.Ended:
		return true
	case <-ctx.Done():
	case <-time.After(limit):
	}
	return false
}

// errEnded is returned by Command.Await if the program ends early.
var errEnded = errors.New("the program has ended")

// Await works like the function Await, but also returns when the program ends.
func (c *Command) Await(ctx context.Context, limit time.Duration, check func() error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case <-c.Ended:
			cancel(errEnded)
		case <-ctx.Done():
		}
	}()
	return Await(ctx, limit, check)
}

// AwaitPrinted waits like Await until the program has printed a text.
func (c *Command) AwaitPrinted(ctx context.Context, limit time.Duration, text string) error {
	return c.Await(ctx, limit, func() error {
		if !strings.Contains(c.Output(), text) {
			return fmt.Errorf("no %q in the output of\n%v", text, c)
		}
		return nil
	})
}

// AwaitLogged waits like Await until a file contains text after the first skip
// bytes.
func (c *Command) AwaitLogged(ctx context.Context, limit time.Duration, path string, skip int, text string) error {
	return c.Await(ctx, limit, func() error {
		logged, err := os.ReadFile(path)
		if err == nil && !bytes.Contains(logged[min(skip, len(logged)):], []byte(text)) {
			err = fmt.Errorf("%s has no new line containing %s", path, text)
		}
		return err
	})
}

// FileSize returns the size of a file, or 0 if the file does not exist.
func FileSize(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return int(info.Size())
}

// Output returns everything the program has written so far to standard output and
// standard error.
func (c *Command) Output() string { return c.output.String() }

// String returns the command line, the output, and the state of the program.
func (c *Command) String() string {
	state := "runs for " + time.Since(c.began).Round(time.Second).String()
	select {
	case <-c.Ended:
		state = c.cmd.ProcessState.String()
	default:
	}
	return fmt.Sprintf("$ %s\n%s[%s]", strings.Join(c.cmd.Args, " "), c.Output(), state)
}

// output is a buffer that can be read while the program writes to it.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}
