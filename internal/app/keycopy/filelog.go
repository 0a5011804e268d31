// A FileLog loads an append-only file into a server by acting as the server's
// primary. It sends the dump at the start of the file as a full sync, and the
// commands after it as the replication stream. A replica handles these in the
// same way as a server that loads the file, even if keys have expired since.
// The file is only read: it need not be copied, and nothing truncates it or
// appends to it.
//
//	filelog.go  which files there are, and in which order
//	feed.go     the primary's side of replication

package keycopy

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/rdb"
)

// FileLog is an append-only file. It is either a single file, or several files
// that a manifest lists.
type FileLog struct {
	Name  string // name of the file or the manifest
	files []string
}

// magicBytes is the number of bytes that identify the type of a file.
const magicBytes = 9

// FindFileLog returns the append-only file at path, which names a manifest, a
// directory or a file of commands. A file of commands may begin with a dump.
// For a directory, the manifest may also be in an immediate subdirectory. The
// second result reports whether path is an append-only file; a plain dump
// without commands is not.
func FindFileLog(path string) (l *FileLog, is bool, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, false, nil
	}
	if info.IsDir() {
		var found []string
		for _, pattern := range []string{"*" + aof.ManifestSuffix, "*/*" + aof.ManifestSuffix} {
			names, _ := filepath.Glob(filepath.Join(path, pattern)) // the pattern is valid
			found = append(found, names...)
		}
		if len(found) != 1 {
			return nil, true, fmt.Errorf("%s: want a folder with a Dragonfly snapshot or exactly one append-only file manifest, found %d", path, len(found))
		}
		path = found[0]
	}
	if strings.HasSuffix(path, aof.ManifestSuffix) {
		l, err := readManifest(path)
		return l, true, err
	}
	is, err = holdsCommands(path)
	return &FileLog{Name: filepath.Base(path), files: []string{path}}, is, err
}

// readManifest returns the files that a manifest lists.
func readManifest(path string) (*FileLog, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, aof.MaxManifestBytes))
	if err != nil {
		return nil, err
	}
	m, err := aof.ParseManifest(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	l := &FileLog{Name: filepath.Base(path)}
	for _, f := range m.Live() {
		l.files = append(l.files, filepath.Join(filepath.Dir(path), f.Name))
	}
	if len(l.files) == 0 {
		return nil, fmt.Errorf("%s: it lists no file", path)
	}
	return l, nil
}

// holdsCommands reports whether a file begins like an append-only file. If the
// file begins with a dump, a field in the dump shows whether commands follow.
func holdsCommands(path string) (bool, error) {
	file, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer file.Close()
	head := make([]byte, 1<<10)
	n, err := io.ReadFull(file, head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return false, err
	}
	text := string(head[:n])
	return strings.HasPrefix(text, "*") || strings.HasPrefix(text, aof.Annotation) || strings.Contains(text, "aof-preamble\xc0\x01"), nil
}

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
