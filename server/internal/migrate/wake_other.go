//go:build !linux

package migrate

import "net"

// wakeAfter does nothing on this system: a read returns as soon as any data is
// available.
func wakeAfter(net.Conn, int) {}
