package testbed

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer/staging"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
	"slotbench/scripts/trials.d/trial"
)

// commandLimit ends a command that hangs.
const commandLimit = 3 * testkit.Timeout

// build returns the folder with loadgen and analyze.
func build(t *testing.T) string {
	if dir := os.Getenv(trial.ProgramsVariable); dir != "" {
		return dir
	}
	// Go keeps a test's result until a folder changes that the test itself has read.
	for _, sources := range []string{"cmd", "internal", "results", "targets", "workloads"} {
		_ = filepath.WalkDir(root+sources, func(string, fs.DirEntry, error) error { return nil })
	}
	dir := t.TempDir()
	if err := trial.Build(t.Context(), dir, "slotbench/cmd/loadgen", "slotbench/cmd/analyze"); err != nil {
		t.Fatal(err)
	}
	return dir
}

// outcome is what a command has printed.
type outcome struct {
	stdout string
	text   string // both outputs, with single spaces between words
	took   time.Duration
}

// expand splits a command line, and replaces these words:
//
//	ACCESS   the flags for the user, the addresses and TLS
//	URL      the cluster's URL, and ACCESS
//	SYSTEM   the same as one word, for a command with several systems
//	CONSENT  the safety flags that the manual asks of this user
func (s *site) expand(line string) (words []string) {
	typed, err := shell.Split(line)
	if err != nil {
		s.t.Fatal(err)
	}
	var access []string
	if !s.options.Bare {
		access = slices.Concat([]string{"--user", staging.User}, s.Flags)
	}
	url := slices.Concat([]string{s.URL}, access)
	replacements := map[string][]string{"ACCESS": access, "URL": url, "SYSTEM": {strings.Join(url, " ")}, "CONSENT": {"--allow-data"}}
	if s.variant == least { // without INFO, the memory is unknown
		replacements["CONSENT"] = []string{"--allow-data", "--allow-eviction"}
	}
	for _, word := range typed {
		if replacement, found := replacements[word]; found {
			words = append(words, replacement...)
		} else {
			words = append(words, word)
		}
	}
	return words
}

// process is a command that has the password in its environment.
type process struct {
	*exec.Cmd
	t              *testing.T
	line           string
	stdout, stderr bytes.Buffer
	began          time.Time
}

func (s *site) command(line string) *process {
	ctx, cancel := context.WithTimeout(s.t.Context(), commandLimit)
	s.t.Cleanup(cancel)
	words := s.expand(line)
	p := &process{Cmd: exec.CommandContext(ctx, filepath.Join(s.programs, words[0]), words[1:]...), t: s.t, line: line}
	p.Dir = s.dir
	p.Env = append(os.Environ(), "REDISCLI_AUTH="+staging.Password, "VALKEYCLI_AUTH=", "TERM=xterm")
	p.Stdout = &p.stdout
	p.Stderr = &p.stderr
	return p
}

func (p *process) start() *process {
	p.began = time.Now()
	if err := p.Start(); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() {
		if p.ProcessState == nil { // the row has failed, and its context has killed the command
			p.end()
		}
	})
	return p
}

func (p *process) end() outcome {
	_ = p.Wait() // ProcessState has the result
	text := strings.Join(strings.Fields(p.stderr.String()+" "+p.stdout.String()), " ")
	out := outcome{stdout: p.stdout.String(), text: text, took: time.Since(p.began)}
	p.t.Logf("$ %s # %.1f s\n%s%.2500s", p.line, out.took.Seconds(), p.stderr.Bytes()[max(0, p.stderr.Len()-2500):], out.stdout)
	return out
}

// killed is the exit code of a command that a signal has ended.
const killed = -1

// wait demands an exit code.
func (p *process) wait(code int) outcome {
	p.t.Helper()
	out := p.end()
	if strings.Contains(out.text, staging.Password) {
		p.t.Error("the output has the password")
	}
	if got := p.ProcessState.ExitCode(); got != code {
		p.t.Fatalf("exit code %d, want %d", got, code)
	}
	return out
}

// signalWhen sends a signal as soon as a condition holds.
func (p *process) signalWhen(signal os.Signal, what string, holds func() bool) *process {
	p.t.Helper()
	testkit.Until(p.t, what, holds)
	if err := p.Process.Signal(signal); err != nil {
		p.t.Fatal(err)
	}
	return p
}

func (s *site) start(line string) *process { return s.command(line).start() }

// run runs a command that must succeed.
func (s *site) run(line string) outcome {
	s.t.Helper()
	return s.start(line).wait(0)
}

// dryRun notes what a command announces.
func (s *site) dryRun(line string) outcome {
	s.t.Helper()
	out := s.run(line + " --dry-run")
	s.announced += out.text
	return out
}

// inTerminal runs a command that must succeed, while the user types something.
func (s *site) inTerminal(line, typed string) outcome {
	s.t.Helper()
	screen, terminal := testkit.Terminal(s.t, 160, 24)
	if _, err := screen.WriteString(typed); err != nil {
		s.t.Fatal(err)
	}
	p := s.command(line)
	p.Stdin = terminal
	p.Stderr = terminal
	p.start()
	_ = terminal.Close()
	_, _ = io.Copy(&p.stderr, screen) // ends with EIO when the command has ended
	return p.wait(0)
}
