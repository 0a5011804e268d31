package unpack

import (
	"archive/tar"
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zip"
	"github.com/mholt/archives"
)

// IsArchive reports whether a file begins like a tar or zip archive.
func IsArchive(head []byte) bool { return isZip(head) || isTar(head) }

// isZip reports whether a file begins like a zip archive. The library's test misses an empty one.
func isZip(head []byte) bool {
	return matches(archives.Zip{}, head) || bytes.HasPrefix(head, []byte("PK\x05\x06"))
}

// tarHeaderBytes is the length of the header before each file in a tar archive.
const tarHeaderBytes = 512

// isTar reports whether a file begins with a tar header. The library's test also wants the
// extended headers that may follow, so it would take an archive that ends among them for keys.
func isTar(head []byte) bool {
	if len(head) < tarHeaderBytes {
		return false
	}
	_, err := tar.NewReader(bytes.NewReader(head[:tarHeaderBytes])).Next()
	return err == nil || errors.Is(err, io.ErrUnexpectedEOF)
}

// metadata matches the files that describe an archive's others: those that macOS adds, and checksums.
var metadata = regexp.MustCompile(`^__MACOSX/|(^|/)(\._[^/]*|\.DS_Store|(?i:(md5|sha\d*|check)sums?(\.txt)?))$|\.(md5|sha\d+)$`)

var (
	errEmpty = errors.New("the archive holds no file")
	errMany  = fmt.Errorf("the archive holds more than %d files: unpack it and name the files to read", MaxFiles)
)

// entries yields the entries of an archive. An entry can be opened until the next is asked for.
func entries(format archives.Extractor, r io.Reader) iter.Seq2[archives.FileInfo, error] {
	return func(yield func(archives.FileInfo, error) bool) {
		err := format.Extract(context.Background(), r, func(_ context.Context, entry archives.FileInfo) error {
			if !yield(entry, nil) {
				return fs.SkipAll
			}
			return nil
		})
		if err != nil {
			yield(archives.FileInfo{}, err)
		}
	}
}

// holdsData reports whether an entry is a file to read. In a tar archive, hard links and
// volume labels have the mode of a regular file too.
func holdsData(entry archives.FileInfo) bool {
	if header, ok := entry.Header.(*tar.Header); ok && header.Typeflag != tar.TypeReg && header.Typeflag != tar.TypeGNUSparse {
		return false
	}
	return entry.Mode().IsRegular() && !metadata.MatchString(entry.NameInArchive)
}

// members returns a function that returns the next file of the archive in r.
func (in *Input) members(name string, format archives.Extractor, r io.Reader, whole *File) func() (*File, error) {
	next, stop := iter.Pull2(entries(format, r))
	in.closers = append(in.closers, stop)
	files := 0
	return func() (*File, error) {
		for entry, err, more := next(); more; entry, err, more = next() {
			if err != nil {
				return nil, named(name, err)
			}
			if !holdsData(entry) {
				continue
			}
			files++
			if files > MaxFiles {
				return nil, errMany
			}
			return in.member(entry, name, whole)
		}
		if files == 0 {
			return nil, errEmpty
		}
		if r == whole { // decompressors report some errors only at the end of the stream
			if _, err := io.Copy(io.Discard, whole); err != nil {
				return nil, err
			}
		}
		return nil, io.EOF
	}
}

// member opens a file of an archive. The file may itself be compressed.
func (in *Input) member(entry archives.FileInfo, format string, archive *File) (*File, error) {
	content, err := entry.Open()
	if err != nil {
		return nil, fmt.Errorf("%s: %s: %w", format, entry.NameInArchive, err)
	}
	f := &File{
		Reader:   bufio.NewReaderSize(in.bound(content, format), PeekBytes),
		Name:     entry.NameInArchive,
		Modified: entry.ModTime(),
		Bytes:    entry.Size(),
		Packed:   joined(archive.Packed, format),
		ahead:    slices.Clone(archive.ahead),
		closers:  closers{func() { content.Close() }},
	}
	if header, ok := entry.Header.(zip.FileHeader); ok {
		f.Modified = zipTime(header.Modified)
	}
	if in.o.AsStored {
		return f, nil
	}
	err = in.unpack(f, f.Reader)
	if err == nil {
		if head, _ := f.Peek(tarHeaderBytes); IsArchive(head) {
			err = errors.New("an archive within the archive: unpack the outer one first")
		}
	}
	if err != nil {
		f.close()
		return nil, fmt.Errorf("%s: %w", f.Name, err)
	}
	return f, nil
}

// zipTime returns when a file was modified. Without a zone, which package zip shows as UTC, it
// assumes the local one, as unzip does, but never returns the future.
func zipTime(t time.Time) time.Time {
	if t.Location() == time.UTC {
		t = time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.Local)
	}
	return slices.MinFunc([]time.Time{t, time.Now()}, time.Time.Compare)
}

// openZip returns a zip archive that can be read at any position. If the archive comes through
// a pipe or is itself compressed, openZip reads it into memory.
func (in *Input) openZip(whole *File) (io.Reader, error) {
	if in.file != nil && whole.Packed == "" {
		info, err := in.file.Stat()
		if err != nil {
			return nil, err
		}
		return io.NewSectionReader(&countedAt{in.file, in}, 0, info.Size()), nil
	}
	data, err := io.ReadAll(io.LimitReader(whole, MaxPipedZipBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > MaxPipedZipBytes:
		return nil, fmt.Errorf("longer than %d MiB, the limit for reading from a pipe: save it and name the file", MaxPipedZipBytes>>20)
	}
	return bytes.NewReader(data), nil
}

// countedAt counts the bytes that are read from an archive, to detect
// decompression bombs.
type countedAt struct {
	io.ReaderAt
	in *Input
}

// ReadAt reads compressed bytes.
func (c *countedAt) ReadAt(p []byte, at int64) (int, error) {
	n, err := c.ReaderAt.ReadAt(p, at)
	c.in.read.Add(int64(n))
	return n, err
}

// zipEncrypted is the flag of an encrypted file.
const zipEncrypted = 1

// checkZip returns an error if a zip archive is an office document, or has a file that cannot be read.
func checkZip(archive io.Reader) error {
	for entry, err := range entries(archives.Zip{}, archive) {
		header, _ := entry.Header.(zip.FileHeader)
		switch name := header.Name; {
		case err != nil:
			return named("zip", err)
		case strings.HasPrefix(name, "xl/"), name == "content.xml":
			return errors.New("a spreadsheet file: save the sheet as CSV (UTF-8)")
		case strings.HasPrefix(name, "word/"), strings.HasPrefix(name, "ppt/"):
			return errors.New("an office document: save its text as a plain file")
		case !holdsData(entry): // it will not be opened
		case header.Flags&zipEncrypted != 0:
			return fmt.Errorf("zip: %s is encrypted: unpack it with its password", name)
		case header.Method == archives.ZipMethodXz: // this decoder takes as much memory as its header asks for
			return fmt.Errorf("zip: %s is compressed with xz, which is not supported within zip: unpack it first", name)
		}
	}
	return nil
}
