package persist

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/renameio/v2"
)

// The data are their owner's alone, unless he opens them to others. For the append-only file,
// whose parts come and go, the permissions of its folder decide.
const (
	snapshotPerm = 0o600
	folderPerm   = 0o700
	partPerm     = 0o644
)

// randomSuffix matches the number of 63 bits that renameio appends to a temporary file. Its
// length tells such a file from a user's ".dump.rdb2", also if that ends with a date and a time.
var randomSuffix = regexp.MustCompile(`^\d{15,19}$`)

// RemoveUnfinished deletes the temporary files that crashes have left while the named file was being
// replaced. They are hidden and can be large, so nobody else would. The caller must own the named file.
func RemoveUnfinished(name string) {
	folder := filepath.Dir(name)
	entries, _ := os.ReadDir(folder) // a save will report a folder that cannot be read
	for _, entry := range entries {
		suffix, found := strings.CutPrefix(entry.Name(), "."+filepath.Base(name))
		if found && randomSuffix.MatchString(suffix) {
			_ = os.Remove(filepath.Join(folder, entry.Name())) // a file that stays only takes room
		}
	}
}

// replaceFile replaces the named file with the output of the write function.
// It writes to a temporary file first, so an error leaves the old file intact.
// The new file has the permissions of the old one, or else those given.
func replaceFile(name string, perm fs.FileMode, write func(*os.File) error) error {
	file, err := renameio.NewPendingFile(name, renameio.WithTempDir(filepath.Dir(name)), renameio.WithPermissions(perm))
	if err != nil {
		return err
	}
	defer file.Cleanup()
	if old, err := os.Stat(name); err == nil { // WithExistingPermissions does not follow a symbolic link
		_ = file.Chmod(old.Mode().Perm()) // some file systems have no permissions
	}
	if err := write(file.File); err != nil {
		return err
	}
	if err := file.CloseAtomicallyReplace(); err != nil {
		return err
	}
	return syncFolder(filepath.Dir(name))
}

// syncFolder stores a folder's list of files on disk.
func syncFolder(name string) error {
	folder, err := os.Open(name)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// syncBytes is the number of bytes that a syncingWriter writes between two
// syncs.
const syncBytes = 4 << 20

// syncingWriter writes a large file, and syncs it after each part. A single sync
// at the end would block the disk for a long time.
type syncingWriter struct {
	file          *os.File
	syncAtEnd     bool // no syncs between the parts; the caller syncs the file at the end
	bytes, synced int64
}

func (w *syncingWriter) Write(p []byte) (n int, err error) {
	n, err = w.file.Write(p)
	w.bytes += int64(n)
	if err == nil && !w.syncAtEnd && w.bytes-w.synced >= syncBytes {
		w.synced = w.bytes
		err = syncData(w.file)
	}
	return n, err
}
