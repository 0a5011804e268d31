package main

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// TestAnswerOnATerminal checks that a run or a comparison which lacks consent asks once, and writes only after a yes.
func TestAnswerOnATerminal(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		typed   string
		code    int
		systems int
	}{
		"yes":        {"yes\n", exitOK, 1},
		"no":         {"no\n", exitFailed, 1},
		"Ctrl-D":     {"\x04", exitFailed, 1},
		"yes to two": {"yes\n", exitOK, 2},
		"no to two":  {"no\n", exitFailed, 2},
	} {
		t.Run(name, func(t *testing.T) {
			args := strings.Fields("run --keys 10 --keep --rate 0 --warmup 0s -n 10 -c 1 --files=false --timeout " + testkit.Timeout.String())
			var server *peer.Conn
			for range c.systems {
				addr := startBuiltIn(t)
				server = peer.Dial(t, addr)
				server.Text("SET", "mine", "1")
				args = append(args, "redis://"+addr)
			}
			screen, terminal := testkit.Terminal(t, 80, 24)
			if _, err := screen.WriteString(c.typed); err != nil {
				t.Fatal(err)
			}
			run := exec.CommandContext(testkit.Context(t), binary, args...)
			run.Dir = t.TempDir()
			run.Stdin = terminal
			run.Stderr = terminal
			if err := run.Start(); err != nil {
				t.Fatal(err)
			}
			_ = terminal.Close()
			shown, _ := io.ReadAll(screen) // ends with EIO when loadgen has ended
			if err := run.Wait(); run.ProcessState.ExitCode() != c.code || strings.Count(string(shown), "(yes/no)") != 1 {
				t.Errorf("got %v, want one question and exit code %d:\n%s", err, c.code, shown)
			}
			if text := strings.Join(strings.Fields(string(shown)), " "); strings.Count(text, "The run writes") != 1 || strings.Contains(text, "system: ") {
				t.Errorf("want the run to be described once:\n%s", shown)
			}
			if keys := server.Value("KEYS", "*").Elems; (len(keys) > 1) != (c.code == exitOK) {
				t.Errorf("the server had 1 key, and now has %d:\n%s", len(keys), shown)
			}
		})
	}
}
