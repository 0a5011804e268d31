package machine

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"slotbench/internal/testkit"
)

// TestServerClock checks that the CPU time of a server counts, and also that of a
// child process.
func TestServerClock(t *testing.T) {
	const program = "(while :; do :; done) & while read -r line; do :; done; kill $!"
	server := exec.Command("sh", "-c", program)
	input, err := server.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		input.Close() // ends the server and its child
		_ = server.Wait()
	}()
	o := newServerClock([]int{server.Process.Pid})
	o.note()
	testkit.Until(t, "the server's child has used CPU time", func() bool { return o.ran() >= int64(10*time.Millisecond) })
	if gone := newServerClock([]int{1 << 24}); gone.sum() != 0 || serversCPU(gone.servers) != 0 {
		t.Error("got CPU time for a nonexistent process, want 0")
	}
	if serversCPU([]int{os.Getpid()}) <= 0 {
		t.Error("got no CPU time for this process, want more than 0")
	}
}
