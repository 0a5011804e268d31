//go:build !linux

package plane

import (
	"net"
	"time"
)

func limitSilence(net.Conn, time.Duration) {}
