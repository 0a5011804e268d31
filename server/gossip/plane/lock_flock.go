//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package plane

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// lock locks a file as Redis does. Closing the file releases the lock.
func lock(file *os.File) error {
	err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return errTaken
	}
	return err
}
