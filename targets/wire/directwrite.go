package wire

import (
	"net"
	"syscall"
)

// directWriter writes to a connection of package net without ever waiting for it, so that a
// netLoop can write from its own goroutine. Waking another one would count as latency.
type directWriter struct {
	raw syscall.RawConn // nil if the connection is no plain socket, as with TLS

	// A closure for each write would allocate, so its arguments are here.
	call  func(fd uintptr)
	data  []byte
	taken int
}

func newDirectWriter(conn net.Conn) *directWriter {
	w := &directWriter{}
	w.call = func(fd uintptr) { w.taken, _ = syscall.Write(int(fd), w.data) }
	if socket, plain := conn.(syscall.Conn); plain {
		w.raw, _ = socket.SyscallConn() // nil after an error
	}
	return w
}

// write returns how many bytes the kernel has taken. It ignores errors, since an ordinary write
// of the remaining bytes fails too. Nobody else may write to the connection at the same time.
func (w *directWriter) write(data []byte) int {
	if w.raw == nil {
		return 0
	}
	w.data, w.taken = data, 0
	_ = w.raw.Control(w.call)
	return max(0, w.taken)
}
