package outfile

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// maxLinks limits a chain of symbolic links, as Linux does.
const maxLinks = 40

// followLinks returns the path at the end of a chain of symbolic links. Unlike
// filepath.EvalSymlinks, it needs no file there, and it stops at an open descriptor.
func followLinks(path string) (string, error) {
	for range maxLinks {
		folder, name := filepath.Split(path) // Dir would remove a "..", which is wrong behind a link
		folder, err := filepath.EvalSymlinks(cmp.Or(folder, "."))
		if err != nil {
			return "", err
		}
		path = filepath.Join(folder, name)
		if _, ok := ownDescriptor(path); ok {
			return path, nil
		}
		next, err := os.Readlink(path)
		if err != nil { // it is no link
			return path, nil
		}
		path = next
		if !filepath.IsAbs(next) {
			path = folder + string(filepath.Separator) + next
		}
	}
	return "", syscall.ELOOP
}

// ownDescriptor returns the descriptor of this process that a path stands for. The path's
// folder must be free of links.
func ownDescriptor(path string) (descriptor int, ok bool) {
	descriptor, err := strconv.Atoi(filepath.Base(path))
	if err != nil {
		return 0, false
	}
	descriptors, err := filepath.EvalSymlinks("/dev/fd")
	return descriptor, err == nil && filepath.Dir(path) == descriptors
}

// writeDescriptor writes to an open descriptor, and leaves it open. The shell may have
// redirected it to a regular file, to which others write before and after us. A rename would
// lose what comes after, and opening the file anew would overwrite what came before.
func writeDescriptor(descriptor int, fill func(io.Writer) error) error {
	syscall.ForkLock.RLock() // no child process may inherit the duplicate
	duplicate, err := syscall.Dup(descriptor)
	if err == nil {
		syscall.CloseOnExec(duplicate)
	}
	syscall.ForkLock.RUnlock()
	if err != nil {
		return err
	}
	file := os.NewFile(uintptr(duplicate), "descriptor "+strconv.Itoa(descriptor))
	return errors.Join(fill(file), file.Close())
}
