package backupfiles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"slotbench/internal/base/host"
	"slotbench/internal/base/scratch"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/text/human"
)

// An archive of several files is unpacked, since the choice among them needs all. One of a single
// file is read in place, as a compressed file is.

// maxNesting is how deep archives may lie in each other.
const maxNesting = 2

// listArchive returns the files in an archive.
func (v *Inventory) listArchive(ctx context.Context, path string, nesting int) ([]*file, error) {
	if nesting == maxNesting {
		return nil, errors.New("an archive within two others: unpack the outer one first")
	}
	folder, err := v.TempFolder()
	if err != nil {
		return nil, err
	}
	v.archives = append(v.archives, path)
	from, pipe := path, v.pipes[path]
	if pipe != nil {
		from = "-"
		delete(v.pipes, path)
	} else if only := v.linkOnlyFile(ctx, path, folder); only != nil {
		return []*file{only}, nil
	}
	in, err := unpack.Open(ctx, from, unpack.Options{Threads: v.o.Threads, Stdin: pipe, Progress: v.read, AsStored: true})
	if err != nil {
		return nil, err
	}
	v.closers = append(v.closers, in.Close)
	member, err := in.Next()
	if err != nil {
		return nil, err
	}
	if pipe != nil && !v.o.Plain && !fits(member) { // a pipe does not tell in time whether more files follow
		v.pipes[path] = io.MultiReader(member, archiveEnd{in, lacksRoomFor(member)})
		return []*file{{path: path}}, nil
	}
	defer in.Close()
	v.Alias(folder+"/", path+":", member.Packed)
	for ; err == nil; member, err = in.Next() {
		if !fits(member) {
			return nil, lacksRoomFor(member)
		}
		if err := scratch.Store(ctx, placeOf(member, path, folder), member, member.Modified); err != nil {
			return nil, fmt.Errorf("%s: %w", member.Name, err)
		}
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	return v.listFolder(ctx, folder, nesting+1)
}

// listMember adds a file of an archive, by the name that reports give it. The archive is unpacked once for all its members.
func (v *Inventory) listMember(ctx context.Context, name string) error {
	isNamed := func(f *file) bool { return v.Name(f.path) == name }
	if !slices.ContainsFunc(v.files, isNamed) {
		members, err := v.listArchive(ctx, unpack.ArchiveOf(name), 0)
		if err != nil || !slices.ContainsFunc(members, isNamed) {
			return fmt.Errorf("%s: %w", name, cmp.Or(err, os.ErrNotExist))
		}
		skipUnless(members, isNamed)
		v.files = append(v.files, members...)
	}
	f := v.files[slices.IndexFunc(v.files, isNamed)]
	f.fate = read
	f.named = true
	f.argument = name
	return nil
}

// placeOf returns the path that a file of an archive gets in a folder.
func placeOf(member *unpack.File, archive, folder string) string {
	return filepath.Join(folder, filepath.Clean("/"+cmp.Or(member.Name, filepath.Base(archive)))) // without any ..
}

// linkOnlyFile returns the only file of an archive, as a link to the archive that has the file's
// name. It returns nil if there are several, or if the file's reader needs it on the disk.
func (v *Inventory) linkOnlyFile(ctx context.Context, path, folder string) *file {
	in, err := unpack.Open(ctx, path, unpack.Options{Threads: v.o.Threads, Progress: v.read})
	if err != nil {
		return nil // unpacking reports that, and any other error
	}
	defer in.Close()
	member, err := in.Next()
	if err != nil || member.Name == "" || dfs.FileName.MatchString(withoutPacking(filepath.Base(member.Name))) {
		return nil
	}
	f := &file{path: placeOf(member, path, folder), size: member.Bytes, modified: member.Modified, linked: true}
	f.recogniseIn(&unpack.File{Reader: member.Reader, Packed: member.Packed})
	if !slices.Contains([]kind{dump, table, monitorLog, unknown}, f.kind) {
		return nil
	}
	if _, err := in.Next(); !errors.Is(err, io.EOF) {
		return nil
	}
	target, err := filepath.Abs(path)
	if errors.Join(err, os.MkdirAll(filepath.Dir(f.path), 0o700), os.Symlink(target, f.path)) != nil {
		return nil
	}
	v.Alias(folder+"/", path+":", "")
	return f
}

// IsLinked reports whether one of the Paths is an archive that stands for its only file.
func (v *Inventory) IsLinked(path string) bool {
	return slices.ContainsFunc(v.files, func(f *file) bool { return f.linked && f.path == path })
}

// archiveEnd is what follows the first file of an archive: the end, or an error if there is another.
type archiveEnd struct {
	in        *unpack.Input
	ifSeveral error
}

func (e archiveEnd) Read([]byte) (int, error) {
	_, err := e.in.Next()
	return 0, cmp.Or(err, e.ifSeveral)
}

var freeDiskBytes = host.FreeDiskBytes // tests replace it

// fits reports whether the folder for temporary files has room for a file, or does not tell.
func fits(member *unpack.File) bool {
	free, known := freeDiskBytes(os.TempDir())
	return !known || member.Bytes <= free
}

func lacksRoomFor(member *unpack.File) error {
	return scratch.LacksRoom(fmt.Errorf("%s has %s", member.Name, human.Bytes(member.Bytes)))
}

// makeReadable decompresses a save if its reader cannot: a log is read in several passes, and a
// manifest lists its files under their old names.
func (v *Inventory) makeReadable(ctx context.Context, s *Save) error {
	files := s.files()
	if (!v.o.Plain && !s.isLog()) || !slices.ContainsFunc(files, func(f *file) bool { return f.packed }) {
		return nil
	}
	folder, err := v.TempFolder()
	if err != nil {
		return err
	}
	for _, f := range files {
		plain := filepath.Join(folder, f.base())
		err := open(ctx, f.path, unpack.Options{Threads: v.o.Threads, Progress: v.read}, func(content *unpack.File) error {
			v.Alias(plain, f.path, content.Packed)
			return scratch.Store(ctx, plain, content, f.modified)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", f.path, err)
		}
		f.path = plain
	}
	return nil
}
