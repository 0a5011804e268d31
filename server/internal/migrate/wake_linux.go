package migrate

import (
	"net"

	"golang.org/x/sys/unix"
)

// wakeAfter makes a read from conn wait until the given number of bytes has
// arrived, or the connection has ended.
func wakeAfter(conn net.Conn, bytes int) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	if raw, err := tcp.SyscallConn(); err == nil {
		// Ignore an error: reads then return earlier, which does no harm.
		_ = raw.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVLOWAT, bytes)
		})
	}
}
