package keycopy

import (
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestIsTemporary(t *testing.T) {
	for _, test := range []struct {
		err  error
		want bool
	}{
		{&net.OpError{Op: "read", Err: syscall.ECONNRESET}, true},
		{io.EOF, true},
		{serverError("CLUSTERDOWN The cluster is down"), true},
		{errUnowned, true},
		{&fs.PathError{Op: "write", Err: syscall.ENOSPC}, false},
		{serverError("NOPERM no access to the key READONLY"), false},
		{new(copying).conflictError([]byte("status:MOVED")), false},
	} {
		if got := isTemporary(fmt.Errorf("wrapped: %w", test.err)); got != test.want {
			t.Errorf("isTemporary(%v) = %v", test.err, got)
		}
	}
}

// TestLogAfterFailure checks that nothing follows a line that may be cut off.
func TestLogAfterFailure(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	j, err := openLog(path, os.O_RDWR|os.O_CREATE, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	writable := j.file
	defer writable.Close()
	if j.file, err = os.Open(path); err != nil {
		t.Fatal(err)
	}
	defer j.file.Close()
	first := j.write(&LogLine{Event: EventBegin})
	j.file = writable
	if second := j.write(&LogLine{Event: EventEnd}); first == nil || second == nil || isTemporary(first) {
		t.Errorf("the writes returned %v and %v, want two lasting errors", first, second)
	}
}
