//go:build !race && (amd64 || arm64)

package node

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// startUnderUlimit runs a node with so many KiB of address space, and returns its address.
func startUnderUlimit(t *testing.T, kib int, args ...string) (addr string) {
	t.Helper()
	own := []string{"-c", fmt.Sprintf(`ulimit -v %d && exec "$@"`, kib), "sh", os.Args[0],
		"--port", "0", "--save", "", "--dir", t.TempDir(), "--exit-with-parent-fd", "0"}
	cmd := exec.Command("sh", append(own, args...)...)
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
	if _, err := fmt.Fscanf(bufio.NewReader(out), "ready addr=%s", &addr); err != nil {
		t.Fatal(err)
	}
	return addr
}

// TestHugeRepliesInLittleAddressSpace asks for replies of 3 GB, without any output limit.
func TestHugeRepliesInLittleAddressSpace(t *testing.T) {
	testkit.Long(t)
	addr := startUnderUlimit(t, 3_000_000, "--client-output-buffer-limit", "normal 0 0 0")
	other := dial(t, addr)
	other.expect("SETRANGE page 7999999 x", ":8000000\r\n")
	for _, lines := range [][]string{
		{"MGET" + strings.Repeat(" page", 400)},
		slices.Concat([]string{"MULTI"}, slices.Repeat([]string{"GET page"}, 400), []string{"EXEC"}),
		{`EVAL "local t = {} for i = 1, 400 do t[i] = redis.call('GET', 'page') end return t" 0`},
		{`EVAL "local t, v = {}, redis.call('GET', 'page') for i = 1, 400 do t[i] = v end return t" 0`},
		{`EVAL "return redis.call('MGET', unpack(ARGV))" 0` + strings.Repeat(" page", 400)},
	} {
		c, got := dial(t, addr), ""
		for _, line := range lines {
			got = c.do(line)
		}
		if got != "" && got[0] != '-' {
			t.Errorf("%.40s: got %.40q, want an error or a closed connection", lines[0], got)
		}
		other.expect("STRLEN page", ":8000000\r\n")
	}
}

// TestLittleAddressSpace runs a node under ulimit -v. It must store or refuse
// long values, and keep its other keys.
func TestLittleAddressSpace(t *testing.T) {
	testkit.Long(t)
	addr := startUnderUlimit(t, 4_000_000)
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
