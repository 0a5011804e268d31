package inventory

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
	"slotbench/internal/base/unpack"
)

// scratch is a private temporary folder. Archives are unpacked into it.
type scratch struct {
	root    string
	folders int
	aliases []alias
	dismiss func() // ends the process that watches over root; may be nil
}

// alias gives the paths that begin with a prefix the name that the user knows.
type alias struct{ prefix, name, packed string }

// tempFolder returns a new folder that Close removes.
func (v *Inventory) tempFolder() (folder string, err error) {
	s := &v.scratch
	if s.root == "" {
		if s.root, err = os.MkdirTemp("", "slotbench-unpacked-"); err != nil {
			return "", lacksRoom(err)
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

func (s *scratch) remove() {
	_ = os.RemoveAll(s.root) // the result does not depend on it
	if s.dismiss != nil {
		s.dismiss()
		s.dismiss = nil
	}
}

func lacksRoom(err error) error {
	return fmt.Errorf("cannot unpack into %s: %w; set TMPDIR to a folder with enough room", os.TempDir(), cmp.Or(errors.Unwrap(err), err))
}

// Name replaces the temporary paths in a text by names such as backup.tar:data/dump.rdb.
func (v *Inventory) Name(text string) string {
	for _, a := range slices.Backward(v.scratch.aliases) { // a later one may lead to an earlier one
		text = strings.ReplaceAll(text, a.prefix, a.name)
	}
	return text
}

// Rename applies Name to notices.
func (v *Inventory) Rename(notices notice.List) {
	for i := range notices {
		notices[i].Text = v.Name(notices[i].Text)
		notices[i].Subject = v.Name(notices[i].Subject)
	}
}

// Error is like Name for an error, which may be nil.
func (v *Inventory) Error(err error) error {
	if err == nil || len(v.scratch.aliases) == 0 {
		return err
	}
	return renamedError{err, v.Name(err.Error())}
}

type renamedError struct {
	cause error
	text  string
}

func (e renamedError) Error() string { return e.text }
func (e renamedError) Unwrap() error { return e.cause }

// Packed returns the formats from which a path was unpacked, such as "gzip, tar", or "".
func (v *Inventory) Packed(path string) string {
	for _, a := range v.scratch.aliases {
		if strings.HasPrefix(path, a.prefix) {
			return a.packed
		}
	}
	return ""
}

// TempFile returns the path for a temporary file that stands for an input, and has its name.
func (v *Inventory) TempFile(input string) (string, error) {
	folder, err := v.tempFolder()
	if err != nil {
		return "", err
	}
	path := filepath.Join(folder, filepath.Base(input))
	v.scratch.aliases = append(v.scratch.aliases, alias{prefix: path, name: input})
	return path, nil
}

// makeReadable decompresses a save if its reader cannot: a log is read in several passes, and a
// manifest lists its files under their old names.
func (v *Inventory) makeReadable(ctx context.Context, s *Save) error {
	files := s.files()
	if (!v.o.Plain && !s.isLog()) || !slices.ContainsFunc(files, func(f *file) bool { return f.packed }) {
		return nil
	}
	folder, err := v.tempFolder()
	if err != nil {
		return err
	}
	for _, f := range files {
		plain := filepath.Join(folder, f.base())
		err := open(ctx, f.path, unpack.Options{Threads: v.o.Threads, Progress: v.o.Progress}, func(content *unpack.File) error {
			v.scratch.aliases = append(v.scratch.aliases, alias{plain, f.path, content.Packed})
			return store(ctx, plain, content, f.modified)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
		f.path = plain
	}
	return nil
}

// store writes a new file. If an archive has a name twice, as dump.rdb of several servers, the
// later file gets a number in front.
func store(ctx context.Context, path string, in io.Reader, modified time.Time) error {
	folder, name := filepath.Split(path)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return lacksRoom(err)
	}
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	out, err := os.OpenFile(path, flags, 0o600)
	for n := 2; errors.Is(err, os.ErrExist); n++ {
		out, err = os.OpenFile(fmt.Sprintf("%s(%d)%s", folder, n, name), flags, 0o600)
	}
	if err != nil {
		return lacksRoom(err)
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
		return lacksRoom(err)
	}
	return err
}
