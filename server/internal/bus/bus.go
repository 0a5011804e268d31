// Package bus opens the port on which a node hears from the other nodes, for
// every control plane. It knows none of their messages.
package bus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/await"
)

const (
	// busOffset is the default difference between the bus port and the port for
	// clients.
	busOffset = 10000
	maxPort   = 65535
	// freeTries is the largest number of system-chosen ports that Listen tries. A port that
	// is free on the first address may be in use on another one.
	freeTries = 20
	// acceptPause is the time to wait after a failed accept, for example when
	// the process has too many open files.
	acceptPause = 100 * time.Millisecond
)

// Listen opens the port of a node's bus on the addresses of its server. The
// addresses have Redis's form: "*" and "::*" mean all, and an address that
// begins with "-" may be missing on this machine.
//
// clusterPort 0 means port+10000. If that port is invalid or in use, the system
// chooses another one. This does no harm, since the node announces its bus port
// to other nodes.
func Listen(bind []string, port, clusterPort int) (listeners []net.Listener, busPort int, err error) {
	if clusterPort != 0 {
		if listeners, busPort, err = listenAll(bind, clusterPort); err != nil {
			return nil, 0, fmt.Errorf("cluster bus: %w; choose another port with --cluster-port", err)
		}
		return listeners, busPort, nil
	}
	if port != 0 && port+busOffset <= maxPort {
		listeners, busPort, err = listenAll(bind, port+busOffset)
		if !errors.Is(err, syscall.EADDRINUSE) {
			return listeners, busPort, err
		}
	}
	for range freeTries {
		listeners, busPort, err = listenAll(bind, 0)
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	if err != nil {
		return nil, 0, fmt.Errorf("cluster bus: %w", err)
	}
	return listeners, busPort, nil
}

// listenAll listens on all addresses with the same port, and returns that port.
// Port 0 means a port that is free on the first address.
func listenAll(bind []string, port int) (listeners []net.Listener, bound int, err error) {
	for _, address := range bind {
		host, optional := strings.CutPrefix(address, "-")
		var l net.Listener
		if l, err = listenOne(host, port); err != nil {
			if optional && !errors.Is(err, syscall.EADDRINUSE) {
				continue
			}
			for _, l := range listeners {
				_ = l.Close() // ignore this error, since the listen error is more useful
			}
			return nil, 0, fmt.Errorf("listen on %s port %d: %w", host, port, err)
		}
		listeners = append(listeners, l)
		port = l.Addr().(*net.TCPAddr).Port
	}
	if len(listeners) == 0 {
		return nil, 0, fmt.Errorf("listen: none of %q could be bound", bind)
	}
	return listeners, port, nil
}

func listenOne(host string, port int) (net.Listener, error) {
	network := "tcp4"
	switch {
	case host == "*":
		host = "0.0.0.0"
	case host == "::*":
		network, host = "tcp6", "::"
	case host == "localhost":
		host = "127.0.0.1"
	case strings.Contains(host, ":"):
		network = "tcp6"
	}
	return net.Listen(network, net.JoinHostPort(host, strconv.Itoa(port)))
}

// Accept passes each new connection to serve, until ctx ends or the listener is
// closed.
func Accept(ctx context.Context, listener net.Listener, log *slog.Logger, serve func(net.Conn)) {
	for {
		conn, err := listener.Accept()
		switch {
		case err == nil:
			serve(conn)
		case ctx.Err() != nil || errors.Is(err, net.ErrClosed):
			return
		default:
			log.Warn("cannot accept a node's link", "error", err)
			_ = await.Pause(ctx, acceptPause) // the next Accept ends the loop
		}
	}
}

// HostOf returns the host of an address.
func HostOf(addr net.Addr) string {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap().WithZone("").String()
	}
	text, _, _ := net.SplitHostPort(addr.String())
	return text
}
