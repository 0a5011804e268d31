package plane

import (
	"io"
	"net"
	"syscall"
	"unsafe"
)

// rawConn reads and writes a connection with raw system calls. Go's ordinary
// calls inform the scheduler, which may wake a thread each time. That would
// cost an idle node more than the message itself. Raw calls are safe here,
// since they never block.
type rawConn struct {
	conn         syscall.RawConn
	err          error // from newRawConn; makes conn unusable; nil: none
	reads, sends rawCall
}

// rawCall holds the state of a system call on a buffer. There is one rawCall
// for reading and one for writing, since both may happen at the same time.
type rawCall struct {
	try   func(fd uintptr) (done bool)
	bytes []byte
	n     int
	errno syscall.Errno
}

func newRawConn(conn net.Conn) *rawConn {
	p := new(rawConn)
	p.conn, p.err = conn.(syscall.Conn).SyscallConn()
	p.reads.try = func(fd uintptr) bool {
		p.reads.call(syscall.SYS_READ, fd)
		return p.reads.errno != syscall.EAGAIN // false makes the runtime wait until there are data, and call this function again
	}
	p.sends.try = func(fd uintptr) bool {
		p.sends.call(syscall.SYS_WRITE, fd)
		return true
	}
	return p
}

func (r *rawCall) call(number, fd uintptr) {
	for r.errno = syscall.EINTR; r.errno == syscall.EINTR; {
		n, _, errno := syscall.RawSyscall(number, fd, uintptr(unsafe.Pointer(&r.bytes[0])), uintptr(len(r.bytes)))
		r.n, r.errno = int(n), errno
	}
	if r.errno != 0 {
		r.n = 0
	}
}

// read waits until data arrive, and reads them.
func (p *rawConn) read(into []byte) (n int, err error) {
	if p.err != nil {
		return 0, p.err
	}
	p.reads.bytes = into
	err = p.conn.Read(p.reads.try)
	p.reads.bytes = nil
	switch {
	case err != nil:
		return 0, err
	case p.reads.errno != 0:
		return 0, p.reads.errno
	case p.reads.n == 0:
		return 0, io.EOF
	}
	return p.reads.n, nil
}

// send writes as many bytes as the connection accepts without waiting, and
// returns the count. If the connection is broken, send returns 0.
func (p *rawConn) send(from []byte) (n int) {
	if p.err != nil {
		return 0
	}
	p.sends.bytes, p.sends.n = from, 0
	_ = p.conn.Write(p.sends.try) // ignore the error: the goroutine that writes the rest will get it, too
	p.sends.bytes = nil
	return p.sends.n
}
