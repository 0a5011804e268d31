package agentrpc

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// comparedBytes is how much of a file's beginning two machines compare, besides its size. That
// is all of a file of values, and takes little time for a trace of any length.
const comparedBytes = 256 << 20

// file identifies a file of the coordinator.
type file struct {
	Name  string // by which a run knows it
	Path  string // absolute
	Bytes int64
	Sum   uint32
}

// CheckFile returns an error if a file cannot be sent to agents.
func CheckFile(name string) error {
	info, err := os.Stat(name)
	if name == "-" || (err == nil && !info.Mode().IsRegular()) {
		return fmt.Errorf("%s can be read only once, but each agent needs it: save it in a file", name)
	}
	return err
}

func identify(name string) (f file, err error) {
	if err := CheckFile(name); err != nil {
		return f, err
	}
	in, err := os.Open(name)
	if err != nil {
		return f, err
	}
	defer in.Close()
	sum := crc32.NewIEEE()
	_, readErr := io.Copy(sum, io.LimitReader(in, comparedBytes))
	size, seekErr := in.Seek(0, io.SeekEnd)
	path, pathErr := filepath.Abs(name)
	return file{Name: name, Path: path, Bytes: size, Sum: sum.Sum32()}, errors.Join(readErr, seekErr, pathErr)
}

// isAt reports whether this machine has the same content at a path.
func (f file) isAt(path string) bool {
	own, err := identify(path)
	return err == nil && own.Bytes == f.Bytes && own.Sum == f.Sum
}

// SendFile gives the agents a file for the rest of the session. It is copied to those that do
// not have it at the same path, and show gets the share that is done.
func (c *Group) SendFile(ctx context.Context, name string, show func(share float64)) error {
	f, err := identify(name)
	if err != nil {
		return err
	}
	return c.sendFile(ctx, f, show)
}

func (c *Group) sendFile(ctx context.Context, f file, show func(share float64)) error {
	lacking, err := c.offer(ctx, f)
	if err != nil || len(lacking) == 0 {
		return err
	}
	in, err := os.Open(f.Name)
	if err != nil {
		return err
	}
	defer in.Close()
	buffer := make([]byte, chunkBytes)
	for sent := int64(0); sent < f.Bytes; sent += chunkBytes {
		show(float64(sent) / float64(f.Bytes))
		chunk := buffer[:min(chunkBytes, f.Bytes-sent)]
		if _, err := io.ReadFull(in, chunk); err != nil {
			return err
		}
		if err := tell(ctx, lacking, message{Kind: kindAppend}, chunk); err != nil {
			return err
		}
	}
	return nil
}

// offer names a file to the agents, and returns those that lack it.
func (c *Group) offer(ctx context.Context, f file) (lacking []*member, err error) {
	var mu sync.Mutex
	err = each(c.members, func(m *member) error {
		wanted, err := m.ask(ctx, message{Kind: kindOffer}, pack(f))
		if len(wanted) > 0 {
			mu.Lock()
			defer mu.Unlock()
			lacking = append(lacking, m)
		}
		return err
	})
	return lacking, err
}

// fileStore holds an agent's counterparts of the coordinator's files.
type fileStore struct {
	mu     sync.Mutex
	paths  map[string]string // by file.Name
	copies []string          // each in a temporary folder of its own, since formats are known by their names
}

// offer looks for a file. If there is none, it begins a copy, and returns its path.
func (s *fileStore) offer(text []byte) (wanted []byte, err error) {
	f, err := unpack[file](text)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.paths == nil {
		s.paths = map[string]string{}
	}
	for _, path := range []string{s.paths[f.Name], f.Path} {
		if f.isAt(path) {
			s.paths[f.Name] = path
			return nil, nil
		}
	}
	dir, err := os.MkdirTemp("", "slotbench-agent-")
	if err != nil {
		return nil, withRemedy(err)
	}
	path := filepath.Join(dir, "copy-"+filepath.Base(f.Path))
	s.copies = append(s.copies, path)
	s.paths[f.Name] = path
	return []byte(path), withRemedy(os.WriteFile(path, nil, 0o600))
}

// append continues the latest copy.
func (s *fileStore) append(chunk []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.copies) == 0 {
		return errors.New("no file was offered")
	}
	out, err := os.OpenFile(s.copies[len(s.copies)-1], os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return withRemedy(err)
	}
	_, err = out.Write(chunk)
	return withRemedy(errors.Join(err, out.Close()))
}

func withRemedy(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: give the agent a TMPDIR with room, or the file at the same path", err)
}

// locate returns the path of a file on this machine, or "" if it was not offered.
func (s *fileStore) locate(name string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.paths[name]
}

// clear deletes the copies.
func (s *fileStore) clear() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, path := range s.copies {
		err = errors.Join(err, os.RemoveAll(filepath.Dir(path)))
	}
	s.paths = nil
	s.copies = nil
	return err
}
