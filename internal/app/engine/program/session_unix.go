//go:build unix

package program

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"slotbench/internal/base/host"
)

// Check returns an error if a command cannot be run on this system, or if the shell cannot parse it. It runs nothing of it.
func Check(script string) error {
	shell := exec.Command("/bin/sh", "-n")
	shell.Stdin = strings.NewReader(script) // beside -c, a dash from before June 2020 ignores -n, and would run the script
	err := shell.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited { // the shell's message may quote a secret
		return errors.New("/bin/sh finds a syntax error in the command: check its quotes and brackets")
	}
	return err
}

// launcher starts a watchdog, and then becomes the shell of the command in $1. The watchdog kills
// the session if descriptor 3 is closed without a line, so also if our process is killed. A shell
// cannot list a session, so it runs this program, $2, for that; if that is gone, it can only kill
// its own process group. While the watchdog lives, no other session can get the session's id. It
// is no child of the command, which may wait for all of its children.
const launcher = `trap '' INT TERM HUP
( (read -r _ <&3 || { "$2" ` + watchdogArg + `; kill -KILL 0; }) >/dev/null 2>&1 & )
trap - INT TERM HUP
exec /bin/sh -uc "$1" 3<&-`

// watchdogArg makes this program kill the session in which it runs.
const watchdogArg = "end-the-session-of-a-program"

// init serves the watchdog, so that no program or test that can start a command needs to.
func init() {
	if len(os.Args) != 2 || os.Args[1] != watchdogArg {
		return
	}
	// Only a watchdog shares the group of its session's leader: typed at a terminal, this ends nothing.
	id, err := unix.Getsid(0)
	if group, _ := unix.Getpgid(0); err != nil || group != id || unix.Setpgid(0, 0) != nil {
		os.Exit(1)
	}
	signalSession(id, syscall.SIGKILL)
	os.Exit(0)
}

// session is the Unix session of a command. Unlike its process group, it includes what runs under
// timeout(1) or under a shell with job control. A daemon has left it.
type session struct {
	id       int
	watchdog *os.File // our end of its pipe
}

// startSession starts a script as the leader of a new session.
func startSession(script string, env []string, output *os.File) (*exec.Cmd, *session, error) {
	theirs, ours, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer theirs.Close()
	self, _ := os.Executable() // the watchdog can do without
	cmd := exec.Command("/bin/sh", "-c", launcher, "sh", script, self)
	cmd.Env = env
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.ExtraFiles = []*os.File{theirs}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		_ = ours.Close()
		return nil, nil, err
	}
	return cmd, &session{id: cmd.Process.Pid, watchdog: ours}, nil
}

func (s *session) interrupt() { signalSession(s.id, syscall.SIGINT) }

func (s *session) kill() {
	signalSession(s.id, syscall.SIGKILL)
	_ = s.watchdog.Close()
}

func (s *session) release() {
	_, _ = s.watchdog.WriteString("\n") // it fails only if the command has killed the watchdog
	_ = s.watchdog.Close()
}

// maxSearches limits how often signalSession looks for groups that were made in the meantime.
const maxSearches = 10

// signalSession sends a signal once to each process group of a session, except to our own. The
// command's shell gets it first, or it would go on to its next command when a child ends.
func signalSession(id int, signal syscall.Signal) {
	own, _ := unix.Getpgid(0)
	signalled := map[int]bool{own: true, id: true}
	_ = syscall.Kill(-id, signal) // an error means that the group has ended already
	for range maxSearches {
		before := len(signalled)
		for _, pid := range host.Local().Processes() {
			session, _ := unix.Getsid(pid)
			if group, err := unix.Getpgid(pid); err == nil && session == id && !signalled[group] {
				signalled[group] = true
				_ = syscall.Kill(-group, signal)
			}
		}
		if len(signalled) == before {
			return
		}
	}
}
