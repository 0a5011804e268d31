package server

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// eventsPerRound is the largest number of events that one wait returns.
const eventsPerRound = 128

// An epoll event carries the connection's index in loop.conns, or one of these
// values.
const (
	wakeEvent   = -1
	listenEvent = -2 // the first listening socket; the next ones have -3, -4 and so on
)

// epoll is the engine for Linux. It consists of an epoll instance, and of an
// eventfd that ends a wait.
type epoll struct {
	loop         *loop
	ports        *rawPorts
	epfd, wakefd int
	events       []unix.EpollEvent
	happened     int   // number of events in this round
	resting      []int // event values of listening sockets that are paused until the next call to tidy
}

func newEpoll(ports *rawPorts, l *loop) (engine, error) {
	epfd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("epoll_create1: %w", err)
	}
	wakefd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		unix.Close(epfd)
		return nil, fmt.Errorf("eventfd: %w", err)
	}
	e := &epoll{loop: l, ports: ports, epfd: epfd, wakefd: wakefd, events: make([]unix.EpollEvent, eventsPerRound)}
	if err := e.control(unix.EPOLL_CTL_ADD, wakefd, unix.EPOLLIN, wakeEvent); err != nil {
		e.close()
		return nil, err
	}
	return e, nil
}

func (e *epoll) close() {
	unix.Close(e.epfd)
	unix.Close(e.wakefd)
}

func (e *epoll) control(operation, fd int, events uint32, place int) error {
	if err := unix.EpollCtl(e.epfd, operation, fd, &unix.EpollEvent{Events: events, Fd: int32(place)}); err != nil {
		return fmt.Errorf("epoll_ctl: %w", err)
	}
	return nil
}

func (e *epoll) listen() error {
	for number, fd := range e.ports.fds {
		if fd < 0 {
			continue
		}
		if err := e.control(unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN, listenEvent-number); err != nil {
			return err
		}
	}
	return nil
}

func (e *epoll) adopt(c *conn) error {
	return e.control(unix.EPOLL_CTL_ADD, c.socket.(*rawSocket).fd, epollEvents(c.interest()), c.place)
}

// change ignores errors: the system call fails only if the kernel has no
// memory. The old interest then stays, and the connection's timeout closes it.
func (e *epoll) change(c *conn) {
	_ = e.control(unix.EPOLL_CTL_MOD, c.socket.(*rawSocket).fd, epollEvents(c.interest()), c.place)
}

func (e *epoll) forget(c *conn) {
	_ = unix.EpollCtl(e.epfd, unix.EPOLL_CTL_DEL, c.socket.(*rawSocket).fd, nil)
}

func (e *epoll) wake() {
	one := [8]byte{1}
	_, _ = unix.Write(e.wakefd, one[:]) // a write fails only if the counter is full; the loop is then awake already
}

func (e *epoll) wait(limit waitLimit) (n int, woken bool, err error) {
	if limit <= briefly {
		n = e.spin(int(limit))
	} else {
		n, err = e.block(int(limit))
	}
	e.happened = n
	for i := range e.events[:n] {
		if e.events[i].Fd == wakeEvent {
			var count [8]byte
			_, _ = unix.Read(e.wakefd, count[:]) // resets the eventfd's counter
			woken = true
		}
	}
	return n, woken, err
}

// spin waits in a raw system call, and returns the number of events. The Go
// scheduler does not notice the wait, so it leaves the processor to this
// goroutine, which can continue without a delay. The wait must be short. The
// garbage collector can interrupt it with a signal.
func (e *epoll) spin(timeoutMillis int) int {
	n, _, errno := unix.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(e.epfd),
		uintptr(unsafe.Pointer(&e.events[0])), uintptr(len(e.events)), uintptr(timeoutMillis), 0, 0)
	if errno != 0 {
		return 0 // EINTR, or a broken descriptor, for which block returns an error
	}
	return int(n)
}

// block waits in an ordinary system call, and returns the number of events.
func (e *epoll) block(timeoutMillis int) (int, error) {
	n, err := unix.EpollWait(e.epfd, e.events, timeoutMillis)
	if err == unix.EINTR {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("epoll_wait: %w", err)
	}
	return n, nil
}

func (e *epoll) report() {
	for i := range e.events[:e.happened] {
		switch place := int(e.events[i].Fd); {
		case place == wakeEvent:
		case place <= listenEvent:
			e.accept(e.ports.fds[listenEvent-place], place)
		default:
			if c := e.loop.conns[place]; c != nil { // nil if the connection was closed earlier in this round
				e.loop.event(c, epollSignals(e.events[i].Events))
			}
		}
	}
}

// accept accepts the connections that are pending on a listening socket.
func (e *epoll) accept(listener, event int) {
	for range acceptsPerRound {
		k, err := acceptRaw(listener)
		if err != nil { // stop listening; otherwise, epoll would report the socket again at once
			_ = unix.EpollCtl(e.epfd, unix.EPOLL_CTL_DEL, listener, nil)
			if err != unix.EINVAL && err != unix.EBADF { // these errors mean that the ports are being changed
				e.loop.server.cannotAccept(err)
				e.resting = append(e.resting, event)
			}
			return
		}
		if k == nil {
			return
		}
		e.loop.arrive(k)
	}
}

// tidy listens again on the sockets that were paused after an error.
func (e *epoll) tidy() {
	for _, event := range e.resting {
		if e.ports.fds[listenEvent-event] < 0 {
			continue
		}
		if err := e.control(unix.EPOLL_CTL_ADD, e.ports.fds[listenEvent-event], unix.EPOLLIN, event); err != nil {
			e.loop.server.log.Warn("cannot listen again", "error", err)
		}
	}
	e.resting = e.resting[:0]
}

func epollEvents(s signals) uint32 {
	events := uint32(0)
	if s&readable != 0 {
		events |= unix.EPOLLIN
	}
	if s&ended != 0 {
		events |= unix.EPOLLRDHUP
	}
	if s&writable != 0 {
		events |= unix.EPOLLOUT
	}
	return events
}

func epollSignals(events uint32) signals {
	if events == unix.EPOLLIN { // the usual case, handled first
		return readable
	}
	s := signals(0)
	if events&unix.EPOLLIN != 0 {
		s |= readable
	}
	if events&unix.EPOLLRDHUP != 0 {
		s |= ended
	}
	if events&unix.EPOLLOUT != 0 {
		s |= writable
	}
	if events&(unix.EPOLLHUP|unix.EPOLLERR) != 0 {
		s |= broken
	}
	return s
}

// systems holds the engines for this operating system. EngineAuto selects the
// first one that works.
var systems = []system{
	{"epoll", probeEpoll, openRaw},
	{"portable", probePortable, openPortable},
}

// probeEpoll creates an epoll engine, and returns an error if the system
// refuses it.
func probeEpoll() error {
	probe, err := newEpoll(nil, nil)
	if err == nil {
		probe.close()
	}
	return err
}
