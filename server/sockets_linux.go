package server

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// rawPorts holds listening sockets as file descriptors.
type rawPorts struct {
	// fds holds the sockets on which the accepting loop listens. -1 stands for
	// a closed socket. Only that loop uses this field.
	fds []int
	// open holds the sockets that are in use, even if the loop has not added
	// them to fds yet. Only the goroutine that calls move uses this field.
	open  []int
	bound atomic.Int64
}

// openRaw opens the listening sockets of a configuration for the epoll engine.
func openRaw(c Config) (ports, error) {
	p := &rawPorts{}
	if err := p.listen(c); err != nil {
		return nil, err
	}
	p.fds = slices.Clone(p.open)
	return p, nil
}

// listen opens a listening socket for each address of a configuration. If one
// fails, it closes the others and returns the error.
func (p *rawPorts) listen(c Config) error {
	var fds []int
	bound, err := bindAll(c, func(ip net.IP, port int) (int, error) {
		fd, bound, err := listenOne(ip, port, c.Backlog)
		if err == nil {
			fds = append(fds, fd)
		}
		return bound, err
	})
	if err != nil {
		for _, fd := range fds {
			unix.Close(fd)
		}
		return err
	}
	p.open = fds
	p.bound.Store(int64(bound))
	return nil
}

// move shuts the old sockets down, which frees their addresses, and opens new
// ones. The loop still uses the old descriptors, so a task posted to the loop
// closes them.
func (p *rawPorts) move(from, to Config, first *loop) error {
	for _, fd := range p.open {
		_ = unix.Shutdown(fd, unix.SHUT_RDWR)
	}
	p.open = nil
	err := p.listen(to)
	if err != nil {
		err = errors.Join(err, p.listen(from))
	}
	fresh := slices.Clone(p.open)
	first.post(func() {
		for number, fd := range p.fds {
			if fd >= 0 {
				unix.Close(fd)
				p.fds[number] = -1
			}
		}
		p.fds = append(p.fds, fresh...)
		if err := first.engine.listen(); err != nil {
			first.server.log.Warn("cannot listen", "error", err)
		}
	})
	return err
}

func (p *rawPorts) port() int { return int(p.bound.Load()) }

func (p *rawPorts) engine(l *loop) (engine, error) { return newEpoll(p, l) }

func (p *rawPorts) close() {
	for _, fd := range p.fds {
		if fd >= 0 && !slices.Contains(p.open, fd) { // the loop ended before it could close this old socket
			unix.Close(fd)
		}
	}
	for _, fd := range p.open {
		unix.Close(fd)
	}
	p.fds, p.open = nil, nil
}

// listenOne opens a listening socket. It returns the socket and its port.
func listenOne(ip net.IP, port, backlog int) (fd, bound int, err error) {
	family, address := unix.AF_INET6, unix.Sockaddr(&unix.SockaddrInet6{Port: port, Addr: [16]byte(ip)})
	if v4 := ip.To4(); v4 != nil {
		family, address = unix.AF_INET, &unix.SockaddrInet4{Port: port, Addr: [4]byte(v4)}
	}
	fd, err = unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return -1, 0, err
	}
	err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	if err == nil && family == unix.AF_INET6 {
		err = unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, 1)
	}
	if err == nil {
		err = unix.Bind(fd, address)
	}
	if err == nil {
		err = unix.Listen(fd, backlog)
	}
	if err == nil {
		address, err = unix.Getsockname(fd)
	}
	if err != nil {
		unix.Close(fd)
		return -1, 0, err
	}
	return fd, int(addrPort(address).Port()), nil
}

// rawSocket is a connection as a file descriptor. It can use raw system calls,
// which the Go scheduler does not notice, because its calls never block.
type rawSocket struct {
	fd     int
	remote netip.AddrPort
}

var (
	_ socket      = (*rawSocket)(nil)
	_ partsSender = (*rawSocket)(nil)
)

// acceptRaw accepts a pending connection on a listening socket. It returns nil
// if there is none.
func acceptRaw(listener int) (*rawSocket, error) {
	fd, peer, err := unix.Accept4(listener, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
	switch err {
	case nil:
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1)
		return &rawSocket{fd, addrPort(peer)}, nil
	case unix.EAGAIN, unix.ECONNABORTED, unix.EINTR:
		return nil, nil
	}
	return nil, err // for instance, too many files are open
}

func (k *rawSocket) receive(into []byte) int {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(k.fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(into))), uintptr(len(into)), 0, 0, 0)
		switch {
		case errno == 0 && n > 0:
			return int(n)
		case errno == unix.EAGAIN:
			return 0
		case errno != unix.EINTR:
			return connEnded
		}
	}
}

func (k *rawSocket) send(from []byte) int {
	for {
		n, _, errno := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(k.fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(from))), uintptr(len(from)), unix.MSG_NOSIGNAL, 0, 0)
		if errno != unix.EINTR {
			return sendResult(n, errno)
		}
	}
}

func (k *rawSocket) sendParts(parts bulkParts) int {
	var vectors [len(parts)]unix.Iovec
	for i, part := range parts {
		vectors[i].Base = unsafe.SliceData(part)
		vectors[i].SetLen(len(part))
	}
	message := unix.Msghdr{Iov: &vectors[0]}
	message.SetIovlen(len(vectors))
	for {
		n, _, errno := unix.RawSyscall(unix.SYS_SENDMSG, uintptr(k.fd), uintptr(unsafe.Pointer(&message)), unix.MSG_NOSIGNAL)
		if errno != unix.EINTR {
			return sendResult(n, errno)
		}
	}
}

// sendResult turns the results of a system call into that of socket.send.
func sendResult(n uintptr, errno unix.Errno) int {
	switch errno {
	case 0:
		return int(n)
	case unix.EAGAIN:
		return 0
	}
	return connEnded
}

func (k *rawSocket) close() { unix.Close(k.fd) }

func (k *rawSocket) rest() {}

func (k *rawSocket) names() (remote, local netip.AddrPort, number int) {
	if a, err := unix.Getsockname(k.fd); err == nil {
		local = addrPort(a)
	}
	return k.remote, local, k.fd
}

func (k *rawSocket) keepAlive(seconds int) {
	if seconds == 0 {
		return
	}
	_ = unix.SetsockoptInt(k.fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1)
	_ = unix.SetsockoptInt(k.fd, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, seconds)
	_ = unix.SetsockoptInt(k.fd, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, max(1, seconds/keepAliveProbes))
	_ = unix.SetsockoptInt(k.fd, unix.IPPROTO_TCP, unix.TCP_KEEPCNT, keepAliveProbes)
}

func addrPort(a unix.Sockaddr) netip.AddrPort {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr), uint16(a.Port))
	}
	return netip.AddrPort{}
}
