package record

import (
	"bufio"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// folder creates files that only their owner may read, and can take them back.
type folder struct {
	dir string

	mu      sync.Mutex
	created []string
}

func newFolder(dir string) (*folder, error) {
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: name a new folder with --out", dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return &folder{dir: dir}, os.Chmod(dir, 0o700)
}

// bufferBytes is the size of the buffer through which a file is written.
const bufferBytes = 256 << 10

// fill creates a file with what content writes. After an error, the file does not exist.
func (f *folder) fill(name string, content func(*bufio.Writer) error) error {
	path := filepath.Join(f.dir, name)
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	out := bufio.NewWriterSize(file, bufferBytes)
	if err := cmp.Or(content(out), out.Flush(), file.Close()); err != nil {
		_ = os.Remove(path)
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.created = append(f.created, path)
	return nil
}

func (f *folder) write(name, text string) error {
	return f.fill(name, func(out *bufio.Writer) error {
		_, err := out.WriteString(text)
		return err
	})
}

// remove deletes the created files, and the folder unless it has others.
func (f *folder) remove() {
	for _, path := range append(f.created, f.dir) {
		_ = os.Remove(path)
	}
}
