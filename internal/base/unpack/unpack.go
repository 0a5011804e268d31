// Package unpack opens files from users. These may be compressed, in an
// archive, or in an encoding other than UTF-8, or the user may have named the
// wrong file. It decompresses gzip, zstd, lz4, bzip2 and xz, and returns the files
// of tar and zip archives one after another, all by github.com/mholt/archives. It
// recognises the formats by their content, never by the file's name. It reads
// files as streams and writes nothing to disk.
package unpack

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/mholt/archives"
)

// The limits for decompressed data. Key lists, dumps and traces stay below them.
const (
	// PeekBytes is the number of bytes at the start of a file that Peek can
	// return.
	PeekBytes = 64 << 10
	// MaxRatio is the maximum compression ratio. It applies to files that
	// decompress to more than RatioFreeBytes. Gzip reaches 1,032 on a file of
	// zeros.
	MaxRatio       = 250
	RatioFreeBytes = 1 << 30
	// MaxFiles is the largest number of files in an archive.
	MaxFiles = 10_000
	// MaxPipedZipBytes is the largest zip archive that is read from a pipe. Its
	// list of files is at its end, so the whole archive must be in memory.
	MaxPipedZipBytes = 256 << 20
)

// Options configures Open. With the zero Options, Open can read files, but not
// standard input.
type Options struct {
	Threads int       // number of threads that decompress zstd; 0 means one
	Stdin   io.Reader // read if the name is "-"
	// Pipe, if not nil, wraps readers that can block: standard input, and files
	// that are not regular files.
	Pipe func(io.Reader) io.Reader
	// Progress, if not nil, is increased by the number of compressed bytes that
	// were read.
	Progress *atomic.Int64
	// AsStored returns the files of an archive as they are, even if they are compressed or archives.
	AsStored bool

	freeBytes int64 // replaces RatioFreeBytes in tests
}

// Input is an opened input: one file, or an archive of several.
type Input struct {
	o       Options
	file    *os.File // nil if it is not a regular file
	packed  *bufio.Reader
	read    atomic.Int64 // number of compressed bytes that were read
	next    func() (*File, error)
	current *File // the last returned file
	closers closers
}

// File is a decompressed file. It must be read before the next call of
// Input.Next.
type File struct {
	*bufio.Reader
	Name     string    // name within the archive, or ""
	Modified time.Time // as the archive has it
	Bytes    int64     // likewise
	Packed   string    // formats that were decompressed, such as "gzip" or "gzip, tar", or ""
	OnDisk   *os.File  // the file itself if it is neither compressed nor in an archive and can be read at any position, or nil

	ahead   []*prefetcher
	closers closers
}

// Open opens a file, or Options.Stdin if name is "-". When ctx ends, a blocked
// read of a named pipe returns an error.
func Open(ctx context.Context, name string, o Options) (*Input, error) {
	in := &Input{o: o}
	reader, err := in.open(ctx, name)
	if err != nil {
		in.Close()
		return nil, err
	}
	in.packed = bufio.NewReaderSize(&counted{reader, &in.read, o.Progress}, PeekBytes)
	return in, nil
}

// open opens the compressed data.
func (in *Input) open(ctx context.Context, name string) (io.Reader, error) {
	if name == "-" {
		if in.o.Stdin == nil {
			return nil, errors.New("there is no standard input to read, or it was read already")
		}
		return in.piped(in.o.Stdin), nil
	}
	file, err := os.Open(name)
	if path, ok := errors.AsType[*os.PathError](err); ok {
		err = path.Err // the caller names the file
	}
	if err != nil {
		return nil, err
	}
	in.closers = append(in.closers, func() { file.Close() })
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, errors.New("a directory: want files")
	case info.Mode().IsRegular():
		in.file = file
		return file, nil
	}
	release := context.AfterFunc(ctx, func() { _ = file.SetReadDeadline(time.Unix(1, 0)) })
	in.closers = append(in.closers, func() { release() })
	return in.piped(file), nil
}

func (in *Input) piped(r io.Reader) io.Reader {
	if in.o.Pipe != nil {
		return in.o.Pipe(r)
	}
	return r
}

// Next returns the next file, or io.EOF after the last one.
func (in *Input) Next() (*File, error) {
	if in.next == nil {
		if err := in.begin(); err != nil {
			return nil, err
		}
	}
	in.current.close()
	var err error
	in.current, err = in.next()
	return in.current, err
}

// begin recognises the format of the input and sets the function that finds its
// files.
func (in *Input) begin() error {
	whole := &File{}
	err := in.unpack(whole, in.packed)
	in.closers = append(in.closers, whole.close)
	if err != nil {
		return err
	}
	head, err := whole.Peek(tarHeaderBytes)
	if len(head) == 0 && err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	switch {
	case isZip(head):
		archive, err := in.openZip(whole)
		if err != nil {
			return named("zip", err)
		}
		if err := checkZip(archive); err != nil {
			return err
		}
		in.next = in.members("zip", archives.Zip{}, archive, whole)
		return nil
	case isTar(head):
		in.next = in.members("tar", archives.Tar{}, whole, whole)
		return nil
	}
	if whole.Packed == "" {
		whole.OnDisk = in.file
	}
	returned := false
	in.next = func() (*File, error) {
		if returned {
			return nil, io.EOF
		}
		returned = true
		return &File{Reader: whole.Reader, Packed: whole.Packed, OnDisk: whole.OnDisk, ahead: whole.ahead}, nil
	}
	return nil
}

// Close closes the input and all of its files.
func (in *Input) Close() {
	in.current.close()
	in.closers.run()
}

func (f *File) close() {
	if f != nil {
		f.closers.run()
	}
}

// closers holds the functions that release what was opened.
type closers []func()

// run calls the functions once, in reverse order.
func (c *closers) run() {
	for _, release := range slices.Backward(*c) {
		release()
	}
	*c = nil
}

// Waited returns the fraction of the elapsed time that the reader spent waiting
// for decompression.
func (f *File) Waited() (part float64) {
	for _, a := range f.ahead {
		part = max(part, a.waitShare())
	}
	return part
}

// counted counts the bytes that are read.
type counted struct {
	io.Reader
	read, progress *atomic.Int64
}

// Read reads compressed bytes.
func (c *counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.read.Add(int64(n))
	if c.progress != nil {
		c.progress.Add(int64(n))
	}
	return n, err
}
