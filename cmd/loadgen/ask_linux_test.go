package main

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server/node/nodetest"
)

// TestAnswerOnATerminal checks that a run which lacks consent writes only after a yes.
func TestAnswerOnATerminal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		typed string
		code  int
	}{
		"yes":    {"yes\n", exitOK},
		"no":     {"no\n", exitFailed},
		"Ctrl-D": {"\x04", exitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			addr := nodetest.Start(t)
			server := peer.Dial(t, addr)
			server.Text("SET", "mine", "1")
			screen, terminal := testkit.Terminal(t, 80, 24)
			if _, err := screen.WriteString(c.typed); err != nil {
				t.Fatal(err)
			}
			run := exec.CommandContext(testkit.Context(t), binary, "run", "--target", "redis://"+addr, "--keys", "10", "--keep",
				"--rate", "0", "--warmup", "0s", "-n", "10", "-c", "1", "--timeout", testkit.Timeout.String(), "--files=false")
			run.Dir = t.TempDir()
			run.Stdin = terminal
			run.Stderr = terminal
			if err := run.Start(); err != nil {
				t.Fatal(err)
			}
			_ = terminal.Close()
			shown, _ := io.ReadAll(screen) // ends with EIO when loadgen has ended
			if err := run.Wait(); run.ProcessState.ExitCode() != c.code || !strings.Contains(string(shown), "(yes/no)") {
				t.Errorf("got %v, want a question and exit code %d:\n%s", err, c.code, shown)
			}
			if keys := server.Value("KEYS", "*").Elems; (len(keys) > 1) != (c.code == exitOK) {
				t.Errorf("the server had 1 key, and now has %d:\n%s", len(keys), shown)
			}
		})
	}
}
