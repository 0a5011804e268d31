//go:build linux

package bench

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// framingBytes is the approximate number of bytes that the key and the command
// add to each value.
const framingBytes = 90

// bareMBPerSecond returns the speed at which the bytes of a migration pass
// through a loopback socket. One thread writes the bytes, and another reads them
// without parsing. No migration can be faster.
func bareMBPerSecond(move benchMove) (float64, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer l.Close()
	out, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		return 0, err
	}
	in, err := l.Accept()
	if err != nil {
		return 0, err
	}
	writer, errOut := detach(out.(*net.TCPConn), false)
	reader, errIn := detach(in.(*net.TCPConn), false)
	if err := errors.Join(errOut, errIn); err != nil {
		return 0, err
	}
	defer unix.Close(writer)
	defer unix.Close(reader)
	total := move.bytes + move.bytes/int64(move.valueBytes)*framingBytes
	wrote := make(chan error, 1)
	began := time.Now()
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		wrote <- pass(total, func(p []byte) (int, error) { return unix.Write(writer, p) })
	}()
	err = pass(total, func(p []byte) (int, error) { return unix.Read(reader, p) })
	took := time.Since(began)
	return float64(move.bytes) / 1e6 / took.Seconds(), errors.Join(err, <-wrote)
}

// pass repeats a read or write system call until it has transferred total
// bytes.
func pass(total int64, call func([]byte) (int, error)) error {
	buffer := make([]byte, 64<<10)
	for total > 0 {
		n, err := call(buffer[:min(int64(len(buffer)), total)])
		switch {
		case err == unix.EINTR:
		case err != nil:
			return err
		case n == 0:
			return errors.New("the socket was closed")
		default:
			total -= int64(n)
		}
	}
	return nil
}

// goSocket is a TCP connection or listener.
type goSocket interface {
	File() (*os.File, error)
	Close() error
}

// detach closes a socket, and returns a copy of its file descriptor that Go's
// network poller does not watch.
func detach(socket goSocket, nonblocking bool) (int, error) {
	defer socket.Close()
	file, err := socket.File()
	if err != nil {
		return 0, err
	}
	defer file.Close()
	fd, err := unix.Dup(int(file.Fd()))
	if err != nil {
		return 0, fmt.Errorf("dup: %w", err)
	}
	return fd, unix.SetNonblock(fd, nonblocking)
}
