package unpack

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zip"
	"github.com/klauspost/compress/zstd"
	"github.com/mholt/archives"
	"github.com/pierrec/lz4/v4"

	"slotbench/internal/testkit"
)

// bzipped is "user:1\nuser:2\n" compressed by the program bzip2.
const bzipped = "BZh91AY&SY\xbbJ\xee<\x00\x00\x06I\x80\x00\x100\x10\x02\x00\x1a\x00 \x001\x0c\x08\x12\x8d\x0c\x89a\xc3\x19\x08x\xbb\x92)\xc2\x84\x85\xdaWq\xe0"

func packed(t testing.TB, data string, open func(io.Writer) io.WriteCloser) string {
	t.Helper()
	var out bytes.Buffer
	w := open(&out)
	if _, err := io.WriteString(w, data); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func gzipped(t testing.TB, data string) string {
	return packed(t, data, func(w io.Writer) io.WriteCloser { return gzip.NewWriter(w) })
}

// compressed returns data in one of the packings.
func compressed(t testing.TB, format, data string) string {
	return packed(t, data, func(w io.Writer) io.WriteCloser {
		z, err := packings(1)[format].OpenWriter(w)
		if err != nil {
			t.Fatal(err)
		}
		return z
	})
}

// greedyXz returns the headers of an xz stream and of a block that asks for a dictionary of 3 GiB.
func greedyXz() string {
	summed := func(s string) string {
		return string(binary.LittleEndian.AppendUint32([]byte(s), crc32.ChecksumIEEE([]byte(s))))
	}
	const block = "\x01\x00\x00a\x00"
	return "\xfd7zXZ\x00" + summed("\x00\x00") + summed("\x02\x00\x21\x01\x27\x00\x00\x00") + block
}

// tarredAs returns a tar archive of one empty entry.
func tarredAs(t testing.TB, header *tar.Header) string {
	return packed(t, "", func(w io.Writer) io.WriteCloser {
		archive := tar.NewWriter(w)
		if err := archive.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		return archive
	})
}

// zippedBy returns a zip archive of one file, which is compressed by a method.
func zippedBy(t testing.TB, method uint16, data string) string {
	return packed(t, data, func(w io.Writer) io.WriteCloser {
		archive := zip.NewWriter(w)
		create := archive.CreateHeader
		if method == archives.ZipMethodXz { // its writer would put its own header first
			create = archive.CreateRaw
		}
		file, err := create(&zip.FileHeader{Name: "a", Method: method})
		if err != nil {
			t.Fatal(err)
		}
		return struct {
			io.Writer
			io.Closer
		}{file, archive}
	})
}

// tarred returns a tar archive that holds a directory, a macOS metadata file,
// and then the given files.
func tarred(t testing.TB, files ...string) string {
	t.Helper()
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	add := func(header *tar.Header, data string) {
		header.Size = int64(len(data))
		if err := w.WriteHeader(header); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, data); err != nil {
			t.Fatal(err)
		}
	}
	add(&tar.Header{Name: "dumps/", Typeflag: tar.TypeDir}, "")
	add(&tar.Header{Name: "dumps/._1", Typeflag: tar.TypeReg}, "Mac OS X")
	for i, data := range files {
		add(&tar.Header{Name: "dumps/" + string(rune('1'+i)), Typeflag: tar.TypeReg}, data)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func zipped(t testing.TB, files map[string]string) string {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f, err := w.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(f, files[name]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// readAll reads all files of an input. For each, it returns "packed name=data".
func readAll(name string, o Options) (files []string, err error) {
	in, err := Open(context.Background(), name, o)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	for {
		f, err := in.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return files, err
		}
		data, err := io.ReadAll(f)
		if err != nil {
			return files, err
		}
		files = append(files, strings.TrimSpace(f.Packed+" "+f.Name)+"="+string(data))
	}
}

func write(t testing.TB, data string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "in")
	if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPackings(t *testing.T) {
	const keys = "user:1\nuser:2\n"
	for name, test := range map[string]struct {
		data string
		want []string
	}{
		"plain": {keys, []string{"=" + keys}},
		"empty": {"", []string{"="}},
		"gzip":  {gzipped(t, keys), []string{"gzip=" + keys}},
		"zstd": {packed(t, keys, func(w io.Writer) io.WriteCloser {
			z, _ := zstd.NewWriter(w)
			return z
		}), []string{"zstd=" + keys}},
		"lz4":          {packed(t, keys, func(w io.Writer) io.WriteCloser { return lz4.NewWriter(w) }), []string{"lz4=" + keys}},
		"Valkey's lz4": {valkeyLZ4 + packed(t, keys, func(w io.Writer) io.WriteCloser { return lz4.NewWriter(w) }), []string{"lz4=" + keys}},
		"Valkey's zstd": {valkeyZstd + packed(t, keys, func(w io.Writer) io.WriteCloser {
			z, _ := zstd.NewWriter(w)
			return z
		}), []string{"zstd=" + keys}},
		"bzip2":            {bzipped, []string{"bzip2=" + keys}},
		"xz":               {compressed(t, "xz", keys), []string{"xz=" + keys}},
		"tar.xz":           {compressed(t, "xz", tarred(t, keys)), []string{"xz, tar dumps/1=" + keys}},
		"zstd within zip":  {zippedBy(t, archives.ZipMethodZstd, keys), []string{"zip a=" + keys}},
		"bzip2 within zip": {zippedBy(t, archives.ZipMethodBzip2, keys), []string{"zip a=" + keys}},
		"extended header":  {tarredAs(t, &tar.Header{Name: "é"}), []string{"tar é="}},
		"tar":              {tarred(t, keys, "b\n"), []string{"tar dumps/1=" + keys, "tar dumps/2=b\n"}},
		"tar.gz":           {gzipped(t, tarred(t, keys)), []string{"gzip, tar dumps/1=" + keys}},
		"tar of gzips":     {tarred(t, gzipped(t, keys), "b\n"), []string{"tar, gzip dumps/1=" + keys, "tar dumps/2=b\n"}},
		"zip":              {zipped(t, map[string]string{"a": keys, "b": "b\n", "d/": "", "__MACOSX/._a": "x"}), []string{"zip a=" + keys, "zip b=b\n"}},
		"zip of gzips":     {zipped(t, map[string]string{"a": gzipped(t, keys)}), []string{"zip, gzip a=" + keys}},
	} {
		path := write(t, test.data)
		got, err := readAll(path, Options{})
		if err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: %q, %v, want %q", name, got, err, test.want)
		}
		var progress atomic.Int64
		got, err = readAll("-", Options{Stdin: strings.NewReader(test.data), Progress: &progress})
		if err != nil || !slices.Equal(got, test.want) || progress.Load() != int64(len(test.data)) {
			t.Errorf("%s, piped: %q, %v, want %q; %d bytes of %d", name, got, err, test.want, progress.Load(), len(test.data))
		}
	}
}

// Neither a key that begins like a signature nor the file's name makes a list a compressed stream.
func TestKeysThatLookCompressed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "keys.tar.gz.zip.br")
	for _, begin := range []string{
		"x^", "x\x9c", "x\x01", "BZh", "BZh9", "PK", "Rar!", "LZIP", "7z", "ustar", "VCS", "REDIS0011", "key,bytes\n",
		"\x0b\x02\x80", "\x1b", strings.Repeat("\x00", 2*tarHeaderBytes),
	} {
		for _, keys := range []string{begin, begin + strings.Repeat(":user:1\n", 200)} {
			if err := os.WriteFile(path, []byte(keys), 0o600); err != nil {
				t.Fatal(err)
			}
			if got, err := readAll(path, Options{}); err != nil || !slices.Equal(got, []string{"=" + keys}) {
				t.Errorf("%.20q: got %.40q, %v, want the keys as they are", keys, got, err)
			}
		}
	}
}

func TestStreamsAreReadWholeOrFail(t *testing.T) {
	keys := strings.Repeat("user:1\nuser:2\n", 20)
	read := func(data string) ([]string, error) { return readAll("-", Options{Stdin: strings.NewReader(data)}) }
	for format := range packings(1) {
		stream := compressed(t, format, keys)
		if got, err := read(stream + stream); err != nil || !slices.Equal(got, []string{format + "=" + keys + keys}) {
			t.Errorf("two streams of %s: got %.40q, %v, want both", format, got, err)
		}
		for length := 10; length < len(stream); length++ {
			if got, err := read(stream[:length]); err == nil && !slices.Equal(got, []string{format + "=" + keys}) {
				t.Errorf("%d of %d bytes of %s: got %.40q, want an error", length, len(stream), format, got)
			}
		}
		damaged := []byte(stream)
		damaged[len(damaged)/2] ^= 0x10
		if got, err := read(string(damaged)); err == nil {
			t.Errorf("damaged %s: got %.40q, want an error", format, got)
		}
	}
}

func TestRefused(t *testing.T) {
	for name, test := range map[string]struct{ data, want string }{
		"legacy lz4":                    {"\x02\x21\x4c\x18xxxx", "lz4 -dc"},
		"pzstd":                         {"\x50\x2a\x4d\x18\x04\x00\x00\x00", "zstd -dc"},
		"lzma":                          {"\x5d\x00\x00\x80\x00", "lzma -dc"},
		"7-Zip":                         {"7z\xbc\xaf\x27\x1cxxxx", "7z x -so"},
		"RAR":                           {"Rar!\x1a\x07\x01\x00xxxx", "unrar p"},
		"xz within zip":                 {zippedBy(t, archives.ZipMethodXz, "a"), "not supported within zip"},
		"xz with a dictionary of 3 GiB": {greedyXz(), "dictionary size exceeds max"},
		"zstd with a window of 256 MiB": {"\x28\xb5\x2f\xfd\x00\x90\x09\x00\x00a", "window size exceeded"},
		"half an extended header":       {tarredAs(t, &tar.Header{Name: strings.Repeat("é", 200)})[:600], "tar: "},
		"only a link":                   {tarredAs(t, &tar.Header{Name: "a", Typeflag: tar.TypeLink, Linkname: "b"}), "holds no file"},
		"compressed twice":              {gzipped(t, gzipped(t, "a")), "compressed twice"},
		"archive of archive":            {tarred(t, tarred(t, "a")), "dumps/1: an archive within"},
		"zip of an archive":             {zipped(t, map[string]string{"a": gzipped(t, tarred(t, "a"))}), "a: an archive within"},
		"workbook":                      {zipped(t, map[string]string{"[Content_Types].xml": "", "xl/workbook.xml": ""}), "save the sheet as CSV"},
		"Word document":                 {zipped(t, map[string]string{"word/document.xml": ""}), "an office document"},
		"no files":                      {zipped(t, nil), "holds no file"},
		"half a zip":                    {zipped(t, map[string]string{"a": "a"})[:40], "zip: "},
		"half a gzip":                   {gzipped(t, strings.Repeat("user:1\n", 100))[:30], "gzip: unexpected EOF"},
		"half a tar":                    {tarred(t, strings.Repeat("user:1\n", 1000))[:4000], "tar: "},
	} {
		if got, err := readAll(write(t, test.data), Options{}); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %q, %v, want %q", name, got, err, test.want)
		}
	}
	if _, err := readAll(t.TempDir(), Options{}); err == nil || !strings.Contains(err.Error(), "a directory") {
		t.Errorf("reading a directory: got error %v, want one that mentions a directory", err)
	}
	if _, err := readAll("-", Options{}); err == nil {
		t.Error("reading - succeeded without standard input; want an error")
	}
}

// A decompression bomb must be rejected in every format, but the same data must
// be accepted if it is below the size threshold.
func TestBombs(t *testing.T) {
	testkit.Long(t)
	const free = 1 << 20
	zeros := strings.Repeat("\x00", 16*free)
	for name, data := range map[string]string{
		"gzip": gzipped(t, zeros), "zip": zipped(t, map[string]string{"a": zeros}), "tar.gz": gzipped(t, tarred(t, zeros)),
		"zstd": compressed(t, "zstd", zeros), "bzip2": compressed(t, "bzip2", zeros), "xz": compressed(t, "xz", zeros),
		"skipped in tar.gz": gzipped(t, tarred(t, "a", zeros)),
	} {
		if _, err := readAll(write(t, data), Options{freeBytes: free}); !errors.Is(err, errBomb) {
			t.Errorf("%s: got error %v, want errBomb", name, err)
		}
		if _, err := readAll(write(t, data), Options{}); err != nil {
			t.Errorf("%s, below the limit: %v", name, err)
		}
	}
}

// Reading must terminate for every input.
func FuzzOpen(f *testing.F) {
	f.Add([]byte(gzipped(f, tarred(f, "user:1\n"))))
	f.Add([]byte(zipped(f, map[string]string{"a": "user:1\n"})))
	for _, format := range slices.Sorted(maps.Keys(packings(1))) {
		f.Add([]byte(compressed(f, format, "user:1\n")))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = readAll("-", Options{Stdin: bytes.NewReader(data), freeBytes: 1 << 20})
	})
}
