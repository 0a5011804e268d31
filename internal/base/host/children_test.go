package host

import (
	"bufio"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// TestChildrenCPU has a shell start a child that works, and then waits for its
// input to end. The child's time must count once, before and after it ends.
func TestChildrenCPU(t *testing.T) {
	testkit.Linux(t, "it counts the CPU time of ended children")
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		t.Skip("this system does not list the children of a process")
	}
	const (
		least = 30 * time.Millisecond
		work  = `while read -r _ _ _ _ _ _ _ _ _ _ _ _ _ user system _ </proc/self/stat; [ $((user + system)) -lt 5 ]; do :; done`
	)
	shell := exec.CommandContext(t.Context(), "sh", "-c", "("+work+"; echo worked; read -r _); echo ended; read -r _")
	input, _ := shell.StdinPipe()
	output, _ := shell.StdoutPipe()
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = input.Close()
		_ = shell.Wait()
	}()
	lines := bufio.NewScanner(output)
	lines.Scan()
	running, _ := Local().ChildrenCPU(shell.Process.Pid)
	if _, err := input.Write([]byte("\n")); err != nil {
		t.Fatal(err)
	}
	lines.Scan()
	if ended, _ := Local().ChildrenCPU(shell.Process.Pid); running < least || ended < running || ended >= 2*running {
		t.Errorf("%s while the child runs and %s after its end; want about 50 ms both times", running, ended)
	}
}

// Outside Linux this takes another way, and a driver that it missed would count as noise.
func TestDescendantsOfThisProcess(t *testing.T) {
	shell := exec.CommandContext(t.Context(), "sh", "-c", "sh -c 'echo $$; read -r _'; :")
	input, _ := shell.StdinPipe()
	output, _ := shell.StdoutPipe()
	if err := shell.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = input.Close()
		_ = shell.Wait()
	}()
	lines := bufio.NewScanner(output)
	lines.Scan()
	want := []int{shell.Process.Pid, int(count(lines.Text()))}
	if got := Local().Descendants(Self); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
