package backupfiles

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/base/host"
	"slotbench/internal/base/unpack"
)

func TestArchivesWithoutRoomToUnpack(t *testing.T) {
	freeDiskBytes = func(string) (int64, bool) { return 1, true }
	defer func() { freeDiskBytes = host.FreeDiskBytes }()
	const dump = "REDIS0010\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	for _, c := range []struct {
		files string
		piped bool
		read  bool
	}{
		{"dump.rdb", false, true},
		{"dump.rdb", true, true},
		{"SHA256SUMS dump.rdb dump.rdb.md5", false, true},
		{"dump.rdb.gz", false, true},
		{"1.rdb 2.rdb", false, false},
		{"1.rdb 2.rdb", true, false},
	} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		for name := range strings.FieldsSeq(c.files) {
			content := bytes.NewBufferString(dump)
			if strings.HasSuffix(name, ".gz") {
				content.Reset()
				packed := gzip.NewWriter(content)
				_, _ = io.WriteString(packed, dump) // writing to memory cannot fail
				_ = packed.Close()
			}
			_ = w.WriteHeader(&tar.Header{Name: name, Size: int64(content.Len())})
			_, _ = content.WriteTo(w)
		}
		path := filepath.Join(t.TempDir(), "backup.tar")
		if err := errors.Join(w.Close(), os.WriteFile(path, archive.Bytes(), 0o600)); err != nil {
			t.Fatal(err)
		}
		if c.piped {
			path = "-"
		}
		var content []byte
		v, err := Take(t.Context(), []string{path}, Options{Stdin: &archive})
		if err == nil {
			if pipe := v.Pipe(v.Paths[0]); pipe != nil {
				content, err = io.ReadAll(pipe)
			} else {
				err = open(t.Context(), v.Paths[0], unpack.Options{}, func(f *unpack.File) (err error) {
					content, err = io.ReadAll(f)
					return err
				})
			}
			v.Close()
		}
		if refused := err != nil && strings.Contains(err.Error(), "set TMPDIR"); refused == c.read || (c.read && string(content) != dump) {
			t.Errorf("%+v: read %q, %v", c, content, err)
		}
	}
}
