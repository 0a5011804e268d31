//go:build !race && (amd64 || arm64)

package node

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// TestLittleAddressSpace runs a node under ulimit -v. It must store or refuse
// long values, and keep its other keys.
func TestLittleAddressSpace(t *testing.T) {
	testkit.Long(t)
	cmd := exec.Command("sh", "-c", `ulimit -v 4000000 && exec "$@"`, "sh", os.Args[0],
		"--port", "0", "--bind", "127.0.0.1", "--dir", t.TempDir(), "--exit-with-parent-fd", "0")
	cmd.Env = append(os.Environ(), "NODE_TEST_CHILD=1", "GOMAXPROCS=2") // each thread takes address space
	parent, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = parent.Close()
		_ = cmd.Wait()
	})
	var addr string
	if _, err := fmt.Fscanf(bufio.NewReader(out), "ready addr=%s", &addr); err != nil {
		t.Fatal(err)
	}

	c := dial(t, addr)
	c.expect("SET first 1", "+OK\r\n")
	c.send([]byte("*3\r\n" + bulk("SET") + bulk("long") + bulk(strings.Repeat("x", 50_000_000))))
	if got := c.reply(); got != "+OK\r\n" {
		t.Errorf("SET of 50 MB = %q, want OK", got)
	}
	for _, line := range []string{"SETRANGE longer 500000000 x", "SETBIT longer 4000000000 1"} {
		if got := c.do(line); !strings.HasPrefix(got, "-ERR string exceeds") {
			t.Errorf("%s = %q, want it refused", line, got)
		}
	}
	c.send([]byte("*3\r\n" + bulk("SET") + bulk("longer") + "$500000000\r\n"))
	if got := c.reply(); !strings.Contains(got, "invalid bulk length") {
		t.Errorf("SET of 500 MB = %q, want it refused", got)
	}
	dial(t, addr).expect("GET first", bulk("1"))
}

// TestUsedMemoryIsSteady checks that commands which only make garbage do not
// raise used_memory. Clients set maxmemory by that figure.
func TestUsedMemoryIsSteady(t *testing.T) {
	_, addr, _ := startChild(t, "--bind", "127.0.0.1", "--dir", t.TempDir())
	c := dial(t, addr)
	const mostBytes = 1 << 20
	before := infoField(t, c, "used_memory")
	for range 100 {
		if grown := infoField(t, c, "used_memory") - before; grown > mostBytes {
			t.Fatalf("used_memory has grown by %d bytes, want at most %d", grown, mostBytes)
		}
	}
}
