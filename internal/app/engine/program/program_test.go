//go:build unix

package program

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"slotbench/internal/testkit"
)

// started starts a script, and returns the path of its log too.
func started(t *testing.T, script string, variables ...string) (*Process, string) {
	t.Helper()
	log := filepath.Join(t.TempDir(), "run", "event-1.log")
	p, err := Start(Command{Script: script, Variables: variables, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p, log
}

func TestStatusAndOutput(t *testing.T) {
	for _, c := range []struct{ script, failure, output string }{
		{"echo $GREETING; echo err >&2", "", "hello\nerr\n"},
		{"echo s3cret; exit 3", "exit status 3", "s3cret\n"},
		{"no-such-program s3cret", "a program was not found", "no-such-program"},
		{"echo $SLOTBENCH_PORT9; echo went on", "exit status", "SLOTBENCH_PORT9"},
		{"read -r answer </dev/tty", "exit status", "/dev/tty"},
		{"true & wait", "", ""},
	} {
		p, log := started(t, c.script, "GREETING=hello")
		<-p.Ended()
		failure := ""
		if err := p.Err(); err != nil {
			failure = err.Error()
		}
		if (failure == "") != (c.failure == "") || !strings.Contains(failure, c.failure) || strings.Contains(failure, "s3cret") {
			t.Errorf("%q ended with %q, want %q", c.script, failure, c.failure)
		}
		if output := string(testkit.ReadFile(t, log)); !strings.Contains(output, c.output) || strings.Contains(output, "went on") {
			t.Errorf("%q printed %q, want %q", c.script, output, c.output)
		}
		if info, err := os.Stat(log); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("others may read the log: %v, %v", info, err)
		}
	}
}

// withChild starts a script whose child copies one pipe to another, until either ends.
// The command for that is in $CHILD.
func withChild(t *testing.T, script string) (p *Process, toChild, fromChild *os.File) {
	t.Helper()
	dir := t.TempDir()
	in, out := filepath.Join(dir, "in"), filepath.Join(dir, "out")
	for _, path := range []string{in, out} {
		if err := syscall.Mkfifo(path, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, _ = started(t, script, `CHILD=cat <"$IN" >"$OUT"`, "IN="+in, "OUT="+out)
	toChild, err := os.OpenFile(in, os.O_WRONLY, 0)
	if err == nil {
		fromChild, err = os.Open(out)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = toChild.Close()
		_ = fromChild.Close()
	})
	return p, toChild, fromChild
}

func TestChildrenEndWithTheCommand(t *testing.T) {
	for name, end := range map[string]func(*Process){
		"interrupted":    (*Process).Interrupt,
		"killed":         (*Process).Kill,
		"we were killed": func(p *Process) { _ = p.session.watchdog.Close() }, // as the kernel does then
	} {
		for _, script := range []string{
			`sh -c "$CHILD" & wait`,
			`bash -c 'set -m; sh -c "$CHILD" & wait'; true`, // in a process group of its own, as under timeout(1)
		} {
			p, _, fromChild := withChild(t, script)
			end(p)
			if _, err := io.ReadAll(fromChild); err != nil { // it returns when the child has ended
				t.Errorf("%s, %s: %v", name, script, err)
			}
			if <-p.Ended(); p.Err() == nil {
				t.Errorf("%s, %s: the command counts as finished", name, script)
			}
		}
	}
}

func TestCheckRunsNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	for script, valid := range map[string]bool{
		"touch ran":                   true,
		"touch ran\ncat <<E\ntext\nE": true,
		"touch ran; echo 's3cret":     false,
		"touch ran\nif true":          false,
	} {
		if err := Check(script); (err == nil) != valid || (err != nil && strings.Contains(err.Error(), "s3cret")) {
			t.Errorf("%q: %v", script, err)
		}
	}
	if _, err := os.Stat("ran"); err == nil {
		t.Error("the check has run a command")
	}
}

func TestReleasedChildRunsOn(t *testing.T) {
	p, toChild, fromChild := withChild(t, `sh -c "$CHILD" &`)
	<-p.Ended()
	p.Release()
	p.Kill()
	if _, err := toChild.WriteString("alive"); err != nil {
		t.Fatal(err)
	}
	_ = toChild.Close()
	if echo, err := io.ReadAll(fromChild); string(echo) != "alive" {
		t.Errorf("the child answered %q, %v", echo, err)
	}
}

func TestEndlessOutputIsCutBack(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = log.WriteString("first words " + strings.Repeat("?", 1000))
	}
	if err != nil {
		t.Fatal(err)
	}
	p := &Process{ended: make(chan struct{}), flooding: make(chan struct{})}
	defer close(p.ended)
	go p.limitLog(log, 200)
	<-p.Flooding()
	if kept := string(testkit.ReadFile(t, path)); len(kept) > 200 || !strings.HasPrefix(kept, "first words") || !strings.Contains(kept, "is missing") {
		t.Errorf("the log holds %q", kept)
	}
}
