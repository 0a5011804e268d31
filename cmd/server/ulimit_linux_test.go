//go:build !race && (amd64 || arm64)

package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestMain runs the program in place of the tests if SERVER_TEST_CHILD is set.
func TestMain(m *testing.M) {
	if os.Getenv("SERVER_TEST_CHILD") != "" {
		main()
	}
	os.Exit(m.Run())
}

func TestLittleAddressSpaceIsNotSpentOnMallocArenas(t *testing.T) {
	cmd := exec.Command("sh", "-c", `ulimit -v 3000000 && unset MALLOC_ARENA_MAX && exec "$@"`, "sh",
		os.Args[0], "--port", "0", "--save", "", "--dir", t.TempDir(), "--exit-with-parent-fd", "0")
	cmd.Env = append(os.Environ(), "SERVER_TEST_CHILD=1", "GOMAXPROCS=2")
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
	if line, err := bufio.NewReader(out).ReadString('\n'); !strings.HasPrefix(line, "ready ") {
		t.Fatalf("the server printed %q (%v), want a ready line", line, err)
	}
	environment, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(strings.Split(string(environment), "\x00"), "MALLOC_ARENA_MAX=1") {
		t.Error("the server runs without MALLOC_ARENA_MAX=1")
	}
}
