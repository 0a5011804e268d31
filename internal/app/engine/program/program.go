// Package program runs a shell command of the user's beside a load.
//
// The command gets a session of its own, and no terminal: a prompt fails at once, and Ctrl-C reaches
// it only through Interrupt. It and its children end with this process, however that ends, unless
// they have been released. Its text and its output may hold secrets, so no error quotes either.
package program

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"
)

// Command is what Start runs.
type Command struct {
	Script    string   // for /bin/sh, in which an unset variable is an error
	Variables []string // NAME=VALUE, added to the environment of this process
	Log       string   // path of the file that gets its output
}

const (
	// grace is how long a command may take to end after SIGINT.
	grace = 5 * time.Second
	// maxLogBytes keeps the disk from being filled by a program that repeats a question without
	// end, as redis-cli --cluster reshard does. A rebalance of all slots prints a megabyte or two.
	maxLogBytes = 64 << 20
	logCheck    = 200 * time.Millisecond
)

// Process is a command that has been started. The caller must end with Kill or Release.
type Process struct {
	session  *session
	ended    chan struct{}
	err      error // set before ended is closed
	flooding chan struct{}
	leaving  sync.Once
}

// Start starts a command.
func Start(c Command) (*Process, error) {
	if err := os.MkdirAll(filepath.Dir(c.Log), 0o755); err != nil {
		return nil, err
	}
	// Unlike a pipe, a file stays writable for a server that the command has started.
	log, err := os.OpenFile(c.Log, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	cmd, session, err := startSession(c.Script, append(os.Environ(), c.Variables...), log)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start a shell: %w", err), log.Close())
	}
	p := &Process{session: session, ended: make(chan struct{}), flooding: make(chan struct{})}
	go func() {
		p.err = explained(cmd.Wait())
		close(p.ended)
	}()
	go p.limitLog(log, maxLogBytes)
	return p, nil
}

// explained adds the usual cause to the exit statuses that the shell itself gives.
func explained(err error) error {
	exit, exited := errors.AsType[*exec.ExitError](err)
	switch {
	case exited && exit.ExitCode() == 126:
		return fmt.Errorf("%w (a program could not be executed)", err)
	case exited && exit.ExitCode() == 127:
		return fmt.Errorf("%w (a program was not found)", err)
	}
	return err
}

// limitLog cuts the log back to half of a limit whenever it exceeds that, until the command ends.
func (p *Process) limitLog(log *os.File, limitBytes int64) {
	defer log.Close()
	ticks := time.NewTicker(logCheck)
	defer ticks.Stop()
	tell := sync.OnceFunc(func() { close(p.flooding) })
	for {
		select {
		case <-p.ended:
			return
		case <-ticks.C:
		}
		if info, err := log.Stat(); err == nil && info.Size() > limitBytes && log.Truncate(limitBytes/2) == nil {
			_, _ = log.WriteString("\n[output is missing here]\n") // the command's own writes meet the same error
			tell()
		}
	}
}

// Ended returns a channel that is closed when the shell has ended. Its children may run on.
func (p *Process) Ended() <-chan struct{} { return p.ended }

// Err returns nil if the shell's exit status was 0. Call it when the shell has ended.
func (p *Process) Err() error { return p.err }

// Flooding returns a channel that is closed when output has been dropped from the log.
func (p *Process) Flooding() <-chan struct{} { return p.flooding }

// Interrupt sends SIGINT to the command and its children, and kills what is left of them when the
// shell has ended, or has had its time to do so.
func (p *Process) Interrupt() {
	p.session.interrupt()
	select {
	case <-p.ended:
	case <-time.After(grace):
	}
	p.Kill()
}

// Kill kills the command and its children, unless they have been released.
func (p *Process) Kill() {
	p.leaving.Do(func() {
		p.session.kill()
		<-p.ended
	})
}

// Release lets the children of a command that has ended outlive this process.
func (p *Process) Release() { p.leaving.Do(p.session.release) }
