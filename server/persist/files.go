package persist

import (
	"cmp"
	"os"
	"path/filepath"
)

// replaceFile replaces the named file with the output of the write function.
// It writes to a temporary file first, so an error leaves the old file intact.
func replaceFile(name, temporary string, write func(*os.File) error) error {
	file, err := os.Create(temporary)
	if err != nil {
		return err
	}
	err = write(file)
	if err == nil {
		err = file.Sync()
	}
	err = cmp.Or(err, file.Close())
	if err == nil {
		err = os.Rename(temporary, name)
	}
	if err != nil {
		_ = os.Remove(temporary) // keep the first error, which is more informative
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
