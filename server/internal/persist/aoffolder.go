package persist

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"slotbench/internal/redis/aof"
)

// The names of temporary files. If a rewrite is interrupted, its files remain.
const (
	temporaryBase      = "temp-rewriteaof-bg-%d.aof" // %d is the process ID
	temporaryBases     = "temp-rewriteaof-*.aof"
	temporaryIncrement = "temp-%s.incr" // %s is appendfilename
)

// aofFolder is the folder of an append-only file.
type aofFolder struct {
	dir  string // the parent folder; Redis 6 and older have their append-only file here
	path string // dir/appenddirname
	name string // appendfilename
	log  *slog.Logger
}

func (f aofFolder) file(name string) string { return filepath.Join(f.path, name) }

func (f aofFolder) manifestFile() string { return f.file(f.name + aof.ManifestSuffix) }

// read returns the manifest. If there is no append-only file, it returns the
// zero value.
func (f aofFolder) read() (m aof.Manifest, err error) {
	text, err := os.ReadFile(f.manifestFile())
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return m, err
	}
	if m, err = aof.ParseManifest(text); err != nil {
		return m, fmt.Errorf("%s: %w", f.manifestFile(), err)
	}
	return m, nil
}

// readUpgraded works like read, but also accepts the append-only file of Redis
// 6 or older. That is a single file in the parent folder. readUpgraded moves it
// to the folder, where it becomes the base. The new manifest is stored before
// the move. If the process ends between these steps, the next start completes
// them.
func (f aofFolder) readUpgraded() (aof.Manifest, error) {
	m, err := f.read()
	if err != nil || len(m.Live()) > 0 && !m.IsUpgrade(f.name) {
		return m, err
	}
	single := filepath.Join(f.dir, f.name)
	if info, err := os.Stat(single); err != nil || !info.Mode().IsRegular() {
		return m, nil
	}
	if _, err := os.Stat(f.file(f.name)); err == nil {
		return m, nil // an earlier start has moved the file, so the one in the parent folder is a different file
	}
	m = aof.Upgraded(f.name)
	if err := f.store(m); err != nil {
		return m, err
	}
	if err := os.Rename(single, f.file(f.name)); err != nil {
		return m, err
	}
	f.log.Info("the append-only file of an older server is now the base in its folder", "file", single, "folder", f.path)
	return m, errors.Join(syncFolder(f.path), syncFolder(f.dir))
}

// store replaces the manifest on disk.
func (f aofFolder) store(m aof.Manifest) error {
	if err := os.MkdirAll(f.path, folderPerm); err != nil {
		return err
	}
	return replaceFile(f.manifestFile(), partPerm, func(file *os.File) error {
		_, err := file.Write(m.Append(nil))
		return err
	})
}

// tidy deletes the files that the manifest lists as history, and returns the
// manifest without them. It only logs errors, since remaining files do no harm.
func (f aofFolder) tidy(m aof.Manifest) aof.Manifest {
	if len(m.History) == 0 {
		return m
	}
	for _, old := range m.History {
		f.remove(f.file(old.Name))
	}
	if err := f.store(m.WithoutHistory()); err != nil {
		f.log.Warn("the append-only file's manifest still lists deleted files", "error", err)
		return m
	}
	return m.WithoutHistory()
}

// removeTemporary deletes the files of interrupted rewrites.
func (f aofFolder) removeTemporary() {
	names, _ := fs.Glob(os.DirFS(f.path), temporaryBases) // the error can be ignored, since the pattern is valid
	for _, name := range append(names, fmt.Sprintf(temporaryIncrement, f.name)) {
		f.remove(f.file(name))
	}
	RemoveUnfinished(f.manifestFile())
}

func (f aofFolder) remove(name string) {
	if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.log.Warn("cannot delete a file that is no longer needed", "error", err)
	}
}

// bytes returns the size of a file, or 0 if it is missing.
func (f aofFolder) bytes(file aof.File) int64 {
	info, err := os.Stat(f.file(file.Name))
	if err != nil {
		return 0
	}
	return info.Size()
}

// openIncrement opens a file for appending, and creates it if necessary. If empty
// is true, it truncates an existing file.
func (f aofFolder) openIncrement(name string, empty bool) (*increment, error) {
	flags := os.O_WRONLY | os.O_APPEND | os.O_CREATE
	if empty {
		flags |= os.O_TRUNC
	}
	file, err := os.OpenFile(f.file(name), flags, partPerm)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		_ = file.Close() // keep the first error, which is more informative
		return nil, err
	}
	return &increment{file: diskFile{file}, bytes: info.Size()}, nil
}
