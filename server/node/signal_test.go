package node

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// runMain runs Main in this process. It returns the node's address, and a
// channel for the exit code.
func runMain(t *testing.T, ctx context.Context, args ...string) (addr string, code <-chan int) {
	t.Helper()
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan int, 1)
	go func() {
		var output bytes.Buffer
		ended <- Main(ctx, append([]string{"--port", "0", "--bind", "127.0.0.1"}, args...), out, &output)
		_ = out.Close()
	}()
	ready := make([]byte, 100)
	n, err := in.Read(ready)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close() })
	addr, _, _ = strings.Cut(strings.TrimPrefix(string(ready[:n]), "ready addr="), " ")
	return addr, ended
}

// TestSignalWhenDataCannotBeSaved checks that a node continues and accepts
// writes if it gets a signal but cannot save its data.
func TestSignalWhenDataCannotBeSaved(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir) // Main changes the working directory; this restores it after the test
	dump, log := filepath.Join(dir, "dump.rdb"), filepath.Join(dir, "log")
	signalled, signal := context.WithCancel(t.Context())
	addr, code := runMain(t, signalled, "--dir", dir, "--save", "3600 1000", "--logfile", log)
	c := peer.Dial(t, addr)
	c.Text("SET", "k", "v")
	if err := os.Mkdir(dump, 0o755); err != nil { // a folder at the file's path makes saving fail
		t.Fatal(err)
	}
	signal()
	for failed := false; !failed; c.Text("PING") {
		text, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		failed = bytes.Contains(text, []byte("the server continues"))
	}
	if got := c.Text("SET", "k", "w"); got != "OK" {
		t.Errorf("SET after the failed save = %q, want OK", got)
	}
	if err := os.Remove(dump); err != nil {
		t.Fatal(err)
	}
	c.Send([]string{"SHUTDOWN"})
	if got := <-code; got != exitOK {
		t.Errorf("exit code = %d, want %d", got, exitOK)
	}
	if info, err := os.Stat(dump); err != nil || !info.Mode().IsRegular() {
		t.Errorf("SHUTDOWN did not write the snapshot file: %v", err)
	}
}
