// Package outfile writes the files that a program leaves for its user. A write that fails
// leaves the old file as it was. The package never creates a folder.
package outfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/google/renameio/v2"
)

// Write is Replace for content that is in memory.
func Write(path string, content []byte, perm fs.FileMode) error {
	return Replace(path, perm, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// Replace gives a file the content that fill writes.
//
// A regular file is replaced atomically: even after a crash, it has the whole old content or
// the whole new one. It keeps its mode and, as far as the process may say so, its owner. A new
// file gets perm, less the umask. Symbolic links stay, and the file behind them changes.
//
// What cannot be replaced is written in place: a pipe, a device, an open descriptor such as
// /dev/stdout, and a file whose name is fixed, because it is a mount point or because the
// process may not change its folder.
func Replace(path string, perm fs.FileMode, fill func(io.Writer) error) error {
	err := replace(path, perm, fill)
	if err == nil {
		return nil
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err // its path may be that of the temporary file, which the user does not know
	}
	return fmt.Errorf("write %s: %w", path, err)
}

func replace(path string, perm fs.FileMode, fill func(io.Writer) error) (err error) {
	target, err := followLinks(path)
	if err != nil {
		return err
	}
	if descriptor, ok := ownDescriptor(target); ok {
		return writeDescriptor(descriptor, fill)
	}
	// A rename ignores the permissions of the file that it replaces. Opening the file first
	// makes sure that one without write permission stays.
	old, err := os.OpenFile(path, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return renameOver(target, nil, perm, fill)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, old.Close()) }()
	info, err := old.Stat()
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fill(old)
	}
	return renameOver(target, old, perm, fill)
}

// renameOver fills a temporary file next to path, and renames it. old is the regular file
// that has the name now, or nil.
func renameOver(path string, old *os.File, perm fs.FileMode, fill func(io.Writer) error) error {
	folder := filepath.Dir(path)
	pending, err := renameio.NewPendingFile(path,
		renameio.WithTempDir(folder), renameio.WithPermissions(perm), renameio.WithExistingPermissions())
	if old != nil && isNameFixed(err) {
		var content bytes.Buffer // fill may fail, or read the old file
		if err := fill(&content); err != nil {
			return err
		}
		return overwrite(old, &content)
	}
	if err != nil {
		return err
	}
	defer pending.Cleanup()
	if old != nil {
		copyOwner(pending.File, old)
	}
	if err := fill(pending); err != nil {
		return err
	}
	err = pending.CloseAtomicallyReplace()
	if old != nil && isNameFixed(err) {
		content, err := os.Open(pending.Name())
		if err != nil {
			return err
		}
		defer content.Close()
		return overwrite(old, content)
	}
	if err == nil {
		syncFolder(folder)
	}
	return err
}

// isNameFixed reports whether an error says that no other file can take a file's name. A file
// that is mounted into a container gives EBUSY, or EROFS if the folder around it is read-only.
func isNameFixed(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.EROFS)
}

// overwrite replaces the content of a regular file in place.
func overwrite(file *os.File, content io.Reader) error {
	if err := file.Truncate(0); err != nil {
		return err
	}
	if _, err := io.Copy(file, content); err != nil {
		return err
	}
	return file.Sync()
}

// copyOwner gives a file the group and the owner of another. Only root may give a file away,
// so it ignores a failure.
func copyOwner(to, from *os.File) {
	info, err := from.Stat()
	if err != nil {
		return
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok {
		_ = to.Chown(-1, int(owner.Gid))
		_ = to.Chown(int(owner.Uid), -1)
	}
}

// syncFolder writes a folder's entries to disk, so that a rename survives a crash. It ignores
// a failure: the file itself is complete, and some file systems cannot sync a folder.
func syncFolder(path string) {
	folder, err := os.Open(path)
	if err != nil {
		return
	}
	_ = folder.Sync()
	_ = folder.Close()
}
