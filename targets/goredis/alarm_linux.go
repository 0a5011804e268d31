package goredis

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// alarm lets one goroutine at a time sleep for an exact time. Go's own timers
// fire up to a millisecond late, because an idle runtime passes their deadline
// to epoll in milliseconds. A timerfd wakes the runtime as a socket does.
type alarm struct {
	fd   int
	file *os.File // the same descriptor, known to the runtime's poller
}

func newAlarm() (*alarm, error) {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("go-redis: timerfd: %w", err)
	}
	return &alarm{fd: fd, file: os.NewFile(uintptr(fd), "timerfd")}, nil
}

// sleep returns after d, which must be positive.
func (a *alarm) sleep(d time.Duration) {
	var expirations [8]byte
	err := unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil)
	if err == nil {
		_, err = a.file.Read(expirations[:])
	}
	if err != nil {
		panic("go-redis: timerfd: " + err.Error())
	}
}

func (a *alarm) close() { a.file.Close() }
