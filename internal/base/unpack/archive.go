package unpack

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
)

// IsArchive reports whether a file begins like a tar or zip archive.
func IsArchive(head []byte) bool { return isZip(head) || isTar(head) }

// isZip reports whether a file begins like a zip archive, which may be empty.
func isZip(head []byte) bool {
	return bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("PK\x05\x06"))
}

// The length of the header before each file in a tar archive, and the position
// of its checksum.
const (
	tarHeaderBytes = 512
	tarSumAt       = 148
	tarSumEnd      = 156
)

// isTar reports whether a file begins with a tar header. The checksum is the sum
// of the header's bytes, with spaces in place of the checksum itself.
func isTar(head []byte) bool {
	if len(head) < tarHeaderBytes || head[0] == 0 {
		return false
	}
	stored, err := strconv.ParseInt(strings.Trim(string(head[tarSumAt:tarSumEnd]), " \x00"), 8, 64)
	if err != nil {
		return false
	}
	sum := int64(0)
	for i, b := range head[:tarHeaderBytes] {
		if i >= tarSumAt && i < tarSumEnd {
			b = ' '
		}
		sum += int64(b)
	}
	return sum == stored
}

// metadata matches the files that describe an archive's others: those that macOS adds, and checksums.
var metadata = regexp.MustCompile(`^__MACOSX/|(^|/)(\._[^/]*|\.DS_Store|(?i:(md5|sha\d*|check)sums?(\.txt)?))$|\.(md5|sha\d+)$`)

var (
	errEmpty = errors.New("the archive holds no file")
	errMany  = fmt.Errorf("the archive holds more than %d files: unpack it and name the files to read", MaxFiles)
)

// tar returns a function that returns the next file of a tar archive.
func (in *Input) tar(whole *File) func() (*File, error) {
	archive, files := tar.NewReader(whole.Reader), 0
	return func() (*File, error) {
		for {
			header, err := archive.Next()
			switch {
			case errors.Is(err, io.EOF) && files == 0:
				return nil, errEmpty
			case errors.Is(err, io.EOF):
				// Read to the end, because decompressors report some errors
				// only at EOF.
				if _, err := io.Copy(io.Discard, whole); err != nil {
					return nil, err
				}
				return nil, io.EOF
			case err != nil:
				return nil, fmt.Errorf("tar: %w", err)
			case header.Typeflag != tar.TypeReg && header.Typeflag != tar.TypeGNUSparse || metadata.MatchString(header.Name):
				continue
			}
			files++
			if files > MaxFiles {
				return nil, errMany
			}
			return in.member(&File{Name: header.Name, Modified: header.ModTime, Bytes: header.Size}, "tar", archive, whole)
		}
	}
}

// zip returns a function that returns the next file of a zip archive.
func (in *Input) zip(whole *File) (func() (*File, error), error) {
	archive, err := in.openZip(whole)
	if err != nil {
		return nil, fmt.Errorf("zip: %w", err)
	}
	archive.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor(zstd.WithDecoderMaxWindow(maxZstdWindow)))
	archive.RegisterDecompressor(zipBzip2, func(r io.Reader) io.ReadCloser { return io.NopCloser(bzip2.NewReader(r)) })
	if err := refuseOffice(archive); err != nil {
		return nil, err
	}
	files := slices.DeleteFunc(archive.File, func(f *zip.File) bool { return !f.Mode().IsRegular() || metadata.MatchString(f.Name) })
	switch {
	case len(files) == 0:
		return nil, errEmpty
	case len(files) > MaxFiles:
		return nil, errMany
	}
	return func() (*File, error) {
		if len(files) == 0 {
			return nil, io.EOF
		}
		file := files[0]
		files = files[1:]
		if file.Flags&zipEncrypted != 0 {
			return nil, fmt.Errorf("zip: %s is encrypted: unpack it with its password", file.Name)
		}
		reader, err := file.Open()
		if err != nil {
			return nil, fmt.Errorf("zip: %s: %w", file.Name, err)
		}
		f, err := in.member(&File{Name: file.Name, Modified: zipTime(file), Bytes: file.FileInfo().Size()}, "zip", reader, whole)
		if err != nil {
			reader.Close()
			return nil, err
		}
		f.closers = append([]func(){func() { reader.Close() }}, f.closers...)
		return f, nil
	}, nil
}

// zipTime returns when a file was modified. Without a zone, which package zip shows as UTC, it
// assumes the local one, as unzip does, but never returns the future.
func zipTime(f *zip.File) time.Time {
	t := f.Modified
	if t.Location() == time.UTC {
		t = time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.Local)
	}
	return slices.MinFunc([]time.Time{t, time.Now()}, time.Time.Compare)
}

// Constants of the format that package zip does not export.
const (
	zipBzip2     = 12
	zipEncrypted = 1
)

// openZip reads the list of files in a zip archive. If the archive comes through
// a pipe or is itself compressed, openZip reads it into memory.
func (in *Input) openZip(whole *File) (*zip.Reader, error) {
	if in.file != nil && whole.Packed == "" {
		info, err := in.file.Stat()
		if err != nil {
			return nil, err
		}
		return zip.NewReader(&countedAt{in.file, in}, info.Size())
	}
	data, err := io.ReadAll(io.LimitReader(whole, MaxPipedZipBytes+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > MaxPipedZipBytes:
		return nil, fmt.Errorf("longer than %d MiB, the limit for reading from a pipe: save it and name the file", MaxPipedZipBytes>>20)
	}
	return zip.NewReader(bytes.NewReader(data), int64(len(data)))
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

// refuseOffice returns an error if a zip archive is an office document.
func refuseOffice(archive *zip.Reader) error {
	for _, f := range archive.File {
		switch {
		case strings.HasPrefix(f.Name, "xl/"), f.Name == "content.xml":
			return errors.New("a spreadsheet file: save the sheet as CSV (UTF-8)")
		case strings.HasPrefix(f.Name, "word/"), strings.HasPrefix(f.Name, "ppt/"):
			return errors.New("an office document: save its text as a plain file")
		}
	}
	return nil
}

// member opens a file of an archive. The file may itself be compressed.
func (in *Input) member(f *File, format string, r io.Reader, archive *File) (*File, error) {
	f.Packed = joined(archive.Packed, format)
	f.ahead = slices.Clone(archive.ahead)
	limited := in.bound(r, format)
	f.Reader = bufio.NewReaderSize(limited, PeekBytes)
	if in.o.AsStored {
		return f, nil
	}
	err := in.unpack(f, f.Reader)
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
