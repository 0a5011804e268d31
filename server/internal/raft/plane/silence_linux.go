package plane

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// limitSilence makes the kernel close a connection if the other side has not
// acknowledged data within the limit. Without it, TCP may wait for minutes
// after a partition heals before it retransmits.
func limitSilence(conn net.Conn, limit time.Duration) {
	tcp, is := conn.(*net.TCPConn)
	if !is {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // a failure here only delays the close
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
		})
	}
}
