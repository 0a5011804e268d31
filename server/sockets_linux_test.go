package server

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// TestFailedListenClosesItsSocket tries many times to listen on a port that is
// in use. The process must not leak a descriptor for each attempt.
func TestFailedListenClosesItsSocket(t *testing.T) {
	loopback := bindIP("127.0.0.1")
	fd, port, err := listenOne(loopback, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	descriptors := func() int {
		open, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(open)
	}
	const attempts = 20
	before := descriptors()
	for range attempts {
		if _, _, err := listenOne(loopback, port, 1); err != unix.EADDRINUSE {
			t.Fatalf("listening on port %d a second time: got %v, want EADDRINUSE", port, err)
		}
	}
	if more := descriptors() - before; more >= attempts {
		t.Errorf("%d failed attempts leave %d descriptors open", attempts, more)
	}
}
