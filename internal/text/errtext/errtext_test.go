package errtext

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
)

func TestOf(t *testing.T) {
	t.Chdir(t.TempDir())
	second := func(_ any, err error) error { return err }
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := taken.Addr().String()
	inUse := second(net.Listen("tcp", addr))
	_ = taken.Close()
	refused := &net.OpError{Op: "dial", Net: "tcp", Addr: taken.Addr(), Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	unknown := &net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Name: "db", Err: "no such host"}}
	late := &net.OpError{Op: "read", Net: "tcp", Addr: taken.Addr(), Err: os.ErrDeadlineExceeded}
	if err := os.WriteFile("file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for want, err := range map[string]error{
		"source: nothing listens on " + addr + ": check the address, and that the server runs": fmt.Errorf(
			"source: node %s: CLUSTER nodes: %w", addr, refused),
		"side redis://" + addr + ": nothing listens on " + addr + ": check the address, and that the server runs": fmt.Errorf(
			"side redis://%s: INFO: %w", addr, refused),
		"cannot find the address of db (no such host): check the name": unknown,
		"INFO: " + addr + " did not answer in time":                    fmt.Errorf("INFO: %w", late),
		"cannot listen on " + addr + ": address already in use":        inUse,
		"INFO: interrupted":                              fmt.Errorf("INFO: %w", context.Canceled),
		"cannot open a: no such file or directory":       second(os.Open("a")),
		"no run a: no such file or directory":            fmt.Errorf("no run a: %w", second(os.Stat("a"))),
		"cannot start a/b: no such file or directory":    second(exec.LookPath("a/b")),
		"cannot create the folder file: not a directory": os.MkdirAll("file/a", 0o700),
		"ours\n\"x\" is not a valid number":              errors.Join(errors.New("ours"), second(strconv.Atoi("x"))),
	} {
		if got := Of(err); got != want {
			t.Errorf("%q becomes %q, want %q", err, got, want)
		}
	}
}
