package backupfiles

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/scratch"
	"slotbench/internal/base/unpack"
)

// list adds the files that an argument stands for.
func (v *Inventory) list(ctx context.Context, arg string, several bool) error {
	f := &file{path: arg}
	var found []*file
	info, err := os.Stat(arg)
	switch {
	case err != nil && unpack.ArchiveOf(arg) != "":
		return v.listMember(ctx, arg)
	case arg != "-" && err != nil: // a URL, or a mistake that its reader reports
		err = nil
	case arg != "-" && info.IsDir():
		f = nil
		found, err = v.listFolder(ctx, arg, 0)
	case arg != "-" && info.Mode().IsRegular():
		f = recognise(ctx, arg)
	default:
		f, err = v.listPipe(ctx, arg, several)
	}
	if err == nil && f != nil && f.kind == archive {
		found, err = v.listArchive(ctx, f.path, 0)
	} else if err == nil && f != nil {
		f.named = true
		f.argument = arg
		if v.o.Plain && f.kind == unknown && f.protocol {
			f.kind = commands
		}
		if v.o.Literal && !f.isTraffic() {
			f.kind = unknown
		}
		v.files = append(v.files, f)
		return nil
	}
	if err == nil {
		err = pick(found, f != nil)
	}
	if err != nil && (!several || !errors.Is(err, errNoInput)) {
		return fmt.Errorf("%s: %w", arg, err)
	}
	if err != nil { // as the folder of logs among the matches of a shell's pattern
		found = append(found, &file{path: arg, named: true, kind: clutter})
		v.doubts = append(v.doubts, fmt.Sprintf(holdsNoKeys, arg))
	}
	for _, f := range found {
		f.argument = arg
	}
	v.files = append(v.files, found...)
	return nil
}

// listFolder returns the files in a folder and below. It opens the archives among them.
func (v *Inventory) listFolder(ctx context.Context, folder string, nesting int) (found []*file, err error) {
	err = fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if own := entry.Name(); strings.HasPrefix(own, ".") || own == "lost+found" || own == "__MACOSX" {
			if entry.IsDir() {
				return fs.SkipDir
			}
			return nil
		}
		path := filepath.Join(folder, name)
		if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() {
			found = append(found, recognise(ctx, path))
		} else if !entry.IsDir() { // a socket, or a link to a folder
			found = append(found, &file{path: path, kind: clutter})
		}
		return ctx.Err()
	})
	if err != nil {
		return nil, err
	}
	for _, f := range found {
		if f.kind != archive {
			continue
		}
		members, err := v.listArchive(ctx, f.path, nesting)
		switch {
		case err == nil:
			f.fate = used
			found = append(found, members...)
		case slices.ContainsFunc(found, func(f *file) bool { return f.isSave() || f.kind == summary || f.kind == table }):
			v.doubts = append(v.doubts, fmt.Sprintf("%s is left out, and may hold a node or a later save: %v", f.path, err))
		default:
			return nil, fmt.Errorf("%s: %w", filepath.Base(f.path), err)
		}
	}
	return found, ctx.Err()
}

const holdsNoKeys = "%s holds no keys. If it is the backup of a server, that server is missing"

var errNoInput = errors.New("a directory or archive without RDB, append-only, summary or CSV files, and without lists of keys or logs of requests: name the files")

// pick skips what a folder or an archive holds besides its best kind of input. Any text can be a list
// of keys, so files of unknown kinds come last. Only in an archive, which was packed for a purpose, do they count next to logs.
func pick(found []*file, packed bool) error {
	for _, f := range found {
		if f.isSave() && unfinishedName.MatchString(f.base()) {
			f.fate = unfinished
		}
	}
	for _, best := range []func(*file) bool{
		(*file).isSave,
		func(f *file) bool { return f.kind == summary },
		func(f *file) bool { return f.kind == table },
		func(f *file) bool { return f.isTraffic() || (packed && f.kind == unknown) },
	} {
		if slices.ContainsFunc(found, func(f *file) bool { return f.fate == read && best(f) }) {
			skipUnless(found, best)
			return nil
		}
	}
	skipUnless(found, func(f *file) bool { return f.kind == unknown })
	for _, f := range found {
		f.loose = f.fate == read
	}
	if slices.ContainsFunc(found, func(f *file) bool { return f.loose }) {
		return nil
	}
	return errNoInput
}

func (v *Inventory) addLogsNextToKeys() {
	if !v.o.Traffic || slices.ContainsFunc(v.files, func(f *file) bool { return f.fate == read && f.isTraffic() }) {
		return
	}
	for _, f := range v.files {
		if f.kind == monitorLog {
			f.fate = read
		}
	}
}

func skipUnless(files []*file, wanted func(*file) bool) {
	for _, f := range files {
		if f.fate == read && !wanted(f) {
			f.fate = skipped
		}
	}
}

// listPipe looks at the beginning of a pipe. It stores a save that has to be read twice.
func (v *Inventory) listPipe(ctx context.Context, path string, several bool) (*file, error) {
	f := &file{path: path}
	if v.o.Stdin == nil || len(v.pipes) > 0 { // its writer may wait until an earlier pipe has been read
		return f, nil
	}
	in := v.o.Stdin
	if path != "-" {
		pipe, err := os.Open(path)
		if err != nil {
			return f, nil // its reader reports that
		}
		v.closers = append(v.closers, func() { _ = pipe.Close() }) // it was only read
		context.AfterFunc(ctx, func() { _ = pipe.SetReadDeadline(time.Unix(1, 0)) })
		in = pipe
	}
	f.kind, in = peek(ctx, in)
	if f.isSave() && (several || v.o.Plain) {
		stored, err := v.TempFile(path)
		if err == nil {
			err = scratch.Store(ctx, stored, in, time.Time{})
		}
		return recognise(ctx, stored), err
	}
	if f.kind != archive && !f.isTraffic() {
		f.kind = unknown
	}
	v.pipes[path] = in
	return f, nil
}

// A tar header shows what a pipe holds, but a decompressor may need a whole block to yield it.
const (
	plainPeekBytes  = 512
	packedPeekBytes = 5 << 20
)

// peek returns the kind of a stream, and a reader of all of it.
func peek(ctx context.Context, in io.Reader) (k kind, whole io.Reader) {
	var head bytes.Buffer
	for more := int64(plainPeekBytes); head.Len() < packedPeekBytes; more *= 2 {
		_, ended := io.CopyN(&head, in, more)
		if ended = cmp.Or(ended, ctx.Err()); ended != nil {
			in = failedReader{ended}
		}
		enough := false
		err := open(ctx, "-", unpack.Options{Stdin: bytes.NewReader(head.Bytes()), AsStored: true}, func(content *unpack.File) error {
			k = kindOf(content)
			enough = content.Buffered() >= plainPeekBytes
			return nil
		})
		if err != nil && unpack.IsArchive(head.Bytes()) {
			k = archive
		}
		if enough || ended != nil {
			break
		}
	}
	return k, io.MultiReader(&head, in)
}

// failedReader repeats the error that has ended a stream.
type failedReader struct{ err error }

func (r failedReader) Read([]byte) (int, error) { return 0, r.err }
