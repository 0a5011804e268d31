// A FileLog loads an append-only file into a server by acting as the server's
// primary. It sends the dump at the start of the file as a full sync, and the
// commands after it as the replication stream. A replica handles these in the
// same way as a server that loads the file, even if keys have expired since.
// The file is only read: it need not be copied, and nothing truncates it or
// appends to it.
//
//	filelog.go  the files, and the dump at their start
//	feed.go     the primary's side of replication

package keycopy

import (
	"errors"
	"fmt"
	"io"
	"os"

	"slotbench/internal/redis/rdb"
)

// FileLog is an append-only file. It is either a single file, or several files
// that a manifest lists.
type FileLog struct {
	Name  string // name of the file or the manifest
	files []string
}

// NewFileLog returns the append-only file that consists of some files, in their order.
func NewFileLog(name string, files []string) *FileLog { return &FileLog{name, files} }

// magicBytes is the number of bytes that identify the type of a file.
const magicBytes = 9

// dumpBytes returns the length of the dump at the start of a file, or 0 if
// there is none. It reads the whole dump. A damaged dump therefore causes an
// error before anything is sent.
func dumpBytes(file *os.File) (int64, error) {
	head := make([]byte, magicBytes)
	n, err := file.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	if _, _, is := rdb.Magic(head[:n]); !is {
		return 0, nil
	}
	size, err := skimDump(file)
	if err != nil {
		return 0, fmt.Errorf("the dump at its head: %w", err)
	}
	return size, nil
}
