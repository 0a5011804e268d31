// Package scratch keeps a private temporary folder for inputs that have to be unpacked. Messages name its files as the user
// knows them. It never leaves a copy of the user's data behind, even after a kill.
package scratch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"slotbench/internal/base/notice"
)

// Space is a temporary folder, which is made when it is first needed. The zero value is ready for use.
type Space struct {
	root    string
	folders int
	aliases []alias
	dismiss func() // ends the process that watches over root; may be nil
}

// alias gives the paths that begin with a prefix the name that the user knows.
type alias struct{ prefix, name, packed string }

// Alias gives the paths that begin with a prefix a name, and the formats from which they were unpacked.
func (s *Space) Alias(prefix, name, packed string) {
	s.aliases = append(s.aliases, alias{prefix, name, packed})
}

// TempFolder returns a new folder within the Space.
func (s *Space) TempFolder() (folder string, err error) {
	if s.root == "" {
		if s.root, err = os.MkdirTemp("", "slotbench-unpacked-"); err != nil {
			return "", LacksRoom(err)
		}
		s.dismiss = removeAtExit(s.root)
	}
	s.folders++
	folder = filepath.Join(s.root, strconv.Itoa(s.folders))
	return folder, os.Mkdir(folder, 0o700)
}

// removeAtExit has a shell remove a folder when this process ends, so that no copy of the user's data
// stays behind after a kill or a closed pipe. It returns nil if there is no shell.
func removeAtExit(folder string) (now func()) {
	cmd := exec.Command("/bin/sh", "-c", `read -r _; rm -rf -- "$0"`, folder)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // out of the reach of Ctrl-C
	alive, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return nil
	}
	return func() {
		_ = alive.Close()
		_ = cmd.Wait() // the folder is gone already
	}
}

// Remove deletes the Space with all its files.
func (s *Space) Remove() {
	_ = os.RemoveAll(s.root) // the result does not depend on it
	if s.dismiss != nil {
		s.dismiss()
		s.dismiss = nil
	}
}

// LacksRoom explains an error in writing temporary files.
func LacksRoom(err error) error {
	return fmt.Errorf("cannot unpack into %s: %w; set TMPDIR to a folder with enough room", os.TempDir(), cmp.Or(errors.Unwrap(err), err))
}

// Name replaces the temporary paths in a text by names such as backup.tar:data/dump.rdb.
func (s *Space) Name(text string) string {
	for _, a := range slices.Backward(s.aliases) { // a later one may lead to an earlier one
		text = strings.ReplaceAll(text, a.prefix, a.name)
	}
	return text
}

// Rename applies Name to notices.
func (s *Space) Rename(notices notice.List) {
	for i := range notices {
		notices[i].Text = s.Name(notices[i].Text)
		notices[i].Subject = s.Name(notices[i].Subject)
	}
}

// Error is like Name for an error, which may be nil.
func (s *Space) Error(err error) error {
	if err == nil || len(s.aliases) == 0 {
		return err
	}
	return renamedError{err, s.Name(err.Error())}
}

type renamedError struct {
	cause error
	text  string
}

func (e renamedError) Error() string { return e.text }
func (e renamedError) Unwrap() error { return e.cause }

// Packed returns the formats from which a path was unpacked, such as "gzip, tar", or "".
func (s *Space) Packed(path string) string {
	for _, a := range s.aliases {
		if strings.HasPrefix(path, a.prefix) {
			return a.packed
		}
	}
	return ""
}

// TempFile returns the path for a temporary file that stands for an input, and has its name.
func (s *Space) TempFile(input string) (string, error) {
	folder, err := s.TempFolder()
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, filepath.Base(input))
	s.Alias(path, input, "")
	return path, nil
}

// Store writes a new file. If an archive has a name twice, as dump.rdb of several servers, the
// later file gets a number in front.
func Store(ctx context.Context, path string, in io.Reader, modified time.Time) error {
	folder, name := filepath.Split(path)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return LacksRoom(err)
	}
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	out, err := os.OpenFile(path, flags, 0o600)
	for n := 2; errors.Is(err, os.ErrExist); n++ {
		out, err = os.OpenFile(fmt.Sprintf("%s(%d)%s", folder, n, name), flags, 0o600)
	}
	if err != nil {
		return LacksRoom(err)
	}
	const stepBytes = 8 << 20
	for err == nil {
		_, err = io.CopyN(out, in, stepBytes)
		err = cmp.Or(ctx.Err(), err)
	}
	if closed := out.Close(); errors.Is(err, io.EOF) {
		err = cmp.Or(closed, os.Chtimes(out.Name(), modified, modified)) // it dates the commands of a log
	}
	if failed, ok := errors.AsType[*os.PathError](err); ok && failed.Path == out.Name() {
		return LacksRoom(err)
	}
	return err
}
