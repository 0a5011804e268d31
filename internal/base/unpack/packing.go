package unpack

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"
	"github.com/mholt/archives"
)

// maxZstdWindow is the largest zstd window accepted. It bounds the decoder's memory.
const maxZstdWindow = 128 << 20

// packings returns the compression formats by name. A list of keys may begin with any text, so
// each has a signature that no text has; archives.Identify would also try brotli and zlib, which
// have none. Each decoder notices a truncated stream, and limits its memory (xz to 64 MiB).
func packings(threads int) map[string]archives.Compression {
	options := []zstd.DOption{zstd.WithDecoderConcurrency(max(threads, 1)), zstd.WithDecoderMaxWindow(maxZstdWindow)}
	return map[string]archives.Compression{
		"gzip":  archives.Gz{},
		"zstd":  archives.Zstd{DecoderOptions: options},
		"lz4":   archives.Lz4{},
		"bzip2": archives.Bz2{},
		"xz":    archives.Xz{},
	}
}

// matches reports whether a file that begins with head has a format. It gives no file name,
// which the library would trust.
func matches(format archives.Format, head []byte) bool {
	result, _ := format.Match(context.Background(), "", bytes.NewReader(head)) // memory has no read errors
	return result.ByStream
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

// notUnpacked lists the formats that this package refuses, each with its magic bytes and a
// command that reads it. The library has decoders for some. But a header of a few bytes makes
// those of 7-Zip, RAR and lzip take gigabytes, and snappy does not mark the end of its stream.
var notUnpacked = []struct{ magic, name, command string }{
	{"7z\xbc\xaf\x27\x1c", "7-Zip", "7z x -so"},
	{"Rar!\x1a\x07", "RAR", "unrar p -inul"},
	{"LZIP\x01", "lzip", "lzip -dc"},
	{"\x89LZO\x00\r\n\x1a\n", "lzop", "lzop -dc"},
	{"\x1f\x9d", "compress", "uncompress -c"},
	{"\xff\x06\x00\x00sNaPpY", "snappy", "snzip -dc"},
	{"\x02\x21\x4c\x18", "the legacy format of lz4", "lz4 -dc"},
	{"\x50\x2a\x4d\x18", "pzstd", "zstd -dc"},
	{"\x5d\x00\x00", "lzma", "lzma -dc"},
}

// bzip2Start matches bzip2's header with the magic number of a block or of the stream's end. The
// library tests only the letters BZh, which could also begin a key.
var bzip2Start = regexp.MustCompile(`^BZh[1-9](1AY&SY|\x17rE8P)`)

// packingOf returns the compression format of a file that begins with head, or
// nil if it is not compressed.
func (in *Input) packingOf(head []byte) (name string, _ archives.Compression) {
	head = head[envelopeBytes(head):]
	for name, format := range packings(in.o.Threads) {
		if matches(format, head) && (name != "bzip2" || bzip2Start.Match(head)) {
			return name, format
		}
	}
	return "", nil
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
	name, format := in.packingOf(head)
	if format == nil {
		f.Reader = r
		return nil
	}
	_, _ = r.Discard(envelopeBytes(head)) // Peek has read them
	unzip, err := format.OpenReader(r)
	if err != nil {
		return named(name, err)
	}
	f.closers = append(f.closers, func() { unzip.Close() })
	a := readAhead(in.bound(unzip, name))
	f.ahead = append(f.ahead, a)
	f.closers = append(f.closers, a.close)
	f.Packed = joined(f.Packed, name)
	f.Reader = bufio.NewReaderSize(a, PeekBytes)
	head, _ = f.Peek(magicBytes)
	if _, inner := in.packingOf(head); inner != nil {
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
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, errBomb) {
		err = named(b.name, err)
	}
	return n, err
}

// named makes an error begin with the name of a format.
func named(format string, err error) error {
	if strings.HasPrefix(err.Error(), format+": ") {
		return err
	}
	return fmt.Errorf("%s: %w", format, err)
}
