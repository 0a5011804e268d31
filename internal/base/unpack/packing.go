package unpack

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/bzip2"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
)

// maxZstdWindow is the largest zstd window accepted. It bounds the decoder's
// memory.
const maxZstdWindow = 128 << 20

// packing is a compression format.
type packing struct {
	name, magic string
	open        func(r io.Reader, threads int) (_ io.Reader, stop func(), err error)
}

// These precede the frame in an RDB file that Valkey 9.2 has compressed as a whole.
const (
	valkeyLZ4  = "VCS\x01\x01\x00\x01"
	valkeyZstd = "VCS\x01\x02\x00\x01"
)

// envelopeBytes returns the length of what precedes the compressed data.
func envelopeBytes(head []byte) int {
	if bytes.HasPrefix(head, []byte(valkeyLZ4)) || bytes.HasPrefix(head, []byte(valkeyZstd)) {
		return len(valkeyLZ4)
	}
	return 0
}

var packings = []packing{
	{"gzip", "\x1f\x8b", func(r io.Reader, _ int) (io.Reader, func(), error) {
		unzip, err := gzip.NewReader(r)
		return unzip, nil, err
	}},
	{"zstd", "\x28\xb5\x2f\xfd", func(r io.Reader, threads int) (io.Reader, func(), error) {
		unzip, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(max(threads, 1)), zstd.WithDecoderMaxWindow(maxZstdWindow))
		if err != nil {
			return nil, nil, err
		}
		return unzip, unzip.Close, nil
	}},
	{"lz4", "\x04\x22\x4d\x18", func(r io.Reader, _ int) (io.Reader, func(), error) {
		return lz4.NewReader(r), nil, nil
	}},
	{"bzip2", "BZh", func(r io.Reader, _ int) (io.Reader, func(), error) {
		return bzip2.NewReader(r), nil, nil
	}},
}

// notUnpacked lists the formats that this package recognises but cannot
// decompress, each with its magic bytes and a command that can.
var notUnpacked = []struct{ magic, name, command string }{
	{"\xfd7zXZ\x00", "xz", "xz -dc"},
	{"7z\xbc\xaf\x27\x1c", "7-Zip", "7z x -so"},
	{"Rar!\x1a\x07", "RAR", "unrar p -inul"},
	{"LZIP\x01", "lzip", "lzip -dc"},
	{"\x89LZO\x00\r\n\x1a\n", "lzop", "lzop -dc"},
	{"\x1f\x9d", "compress", "uncompress -c"},
	{"\xff\x06\x00\x00sNaPpY", "snappy", "snzip -dc"},
}

// packingOf returns the compression format of a file that begins with head, or
// nil if it is not compressed.
func packingOf(head []byte) *packing {
	head = head[envelopeBytes(head):]
	for i, p := range packings {
		if bytes.HasPrefix(head, []byte(p.magic)) && (p.name != "bzip2" || isBzip2(head)) {
			return &packings[i]
		}
	}
	return nil
}

// isBzip2 reports whether the header is followed by the magic number of a block
// or of the end of the stream. The letters BZh alone could also begin a key.
func isBzip2(head []byte) bool {
	const marks = 4
	return len(head) >= marks+6 && head[3] >= '1' && head[3] <= '9' &&
		(string(head[marks:marks+6]) == "1AY&SY" || string(head[marks:marks+6]) == "\x17rE8P\x90")
}

// magicBytes is the number of bytes needed to recognise a format.
const magicBytes = 16

// unpack makes f read the data of r, which it decompresses if necessary.
func (in *Input) unpack(f *File, r *bufio.Reader) error {
	head, err := r.Peek(magicBytes)
	if len(head) == 0 && err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	for _, other := range notUnpacked {
		if bytes.HasPrefix(head, []byte(other.magic)) {
			return fmt.Errorf("compressed with %s, which is not supported: pipe it through %s and use - as the input", other.name, other.command)
		}
	}
	p := packingOf(head)
	if p == nil {
		f.Reader = r
		return nil
	}
	_, _ = r.Discard(envelopeBytes(head)) // Peek has read them
	unzip, stop, err := p.open(r, in.o.Threads)
	if err != nil {
		return fmt.Errorf("%s: %w", p.name, err)
	}
	if stop != nil {
		f.closers = append(f.closers, stop)
	}
	a := readAhead(in.bound(unzip, p.name))
	f.ahead = append(f.ahead, a)
	f.closers = append(f.closers, a.close)
	f.Packed = joined(f.Packed, p.name)
	f.Reader = bufio.NewReaderSize(a, PeekBytes)
	if head, _ := f.Peek(magicBytes); packingOf(head) != nil {
		return errors.New("compressed twice: unpack it once first")
	}
	return nil
}

func joined(packed, name string) string { return strings.TrimPrefix(packed+", "+name, ", ") }

// errBomb is the error for a file that was probably made to fill memory or
// disks.
var errBomb = fmt.Errorf("unpacks to more than %d times its size and %d GiB, as a decompression bomb does: unpack it yourself if you trust it", MaxRatio, RatioFreeBytes>>30)

// bounded reads decompressed data. It adds the name of the format to errors, and
// stops at a decompression bomb.
type bounded struct {
	io.Reader
	name     string
	packed   *atomic.Int64
	unpacked int64
	free     int64
}

func (in *Input) bound(r io.Reader, name string) *bounded {
	return &bounded{Reader: r, name: name, packed: &in.read, free: cmp.Or(in.o.freeBytes, RatioFreeBytes)}
}

// Read reads decompressed bytes.
func (b *bounded) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	b.unpacked += int64(n)
	if b.unpacked > b.free && b.unpacked/MaxRatio > b.packed.Load() {
		return 0, errBomb
	}
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, errBomb) && !strings.HasPrefix(err.Error(), b.name+": ") {
		err = fmt.Errorf("%s: %w", b.name, err)
	}
	return n, err
}
