package pairs

import "golang.org/x/sys/unix"

// limitFiles keeps the files of a process from growing beyond a size, until lift
// is called.
func limitFiles(pid int, bytes uint64) (lift func() error, err error) {
	var before unix.Rlimit
	if err := unix.Prlimit(pid, unix.RLIMIT_FSIZE, nil, &before); err != nil {
		return nil, err
	}
	lift = func() error { return unix.Prlimit(pid, unix.RLIMIT_FSIZE, &before, nil) }
	return lift, unix.Prlimit(pid, unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: bytes, Max: before.Max}, nil)
}
