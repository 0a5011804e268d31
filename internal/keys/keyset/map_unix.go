//go:build unix

package keyset

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// mapFile maps the first size bytes of a regular file into memory. Call unmap to
// remove the mapping.
func mapFile(file *os.File, size int) (data []byte, unmap func(), err error) {
	data, err = unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return nil, nil, err
	}
	_ = unix.Madvise(data, unix.MADV_SEQUENTIAL) // this is only a hint for the system, so an error does not matter
	return data, func() { _ = unix.Munmap(data) }, nil
}

// release returns the memory of a part of a mapped file to the system. If the
// part is read again, the system loads it again.
func release(part []byte) {
	page := os.Getpagesize()
	begin := -int(uintptr(unsafe.Pointer(unsafe.SliceData(part)))) & (page - 1) // the bytes before the first whole page
	if whole := (len(part) - begin) &^ (page - 1); whole > 0 {
		_ = unix.Madvise(part[begin:begin+whole], unix.MADV_DONTNEED) // an error does not matter
	}
}
