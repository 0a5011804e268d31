// TextReader and DecodeText convert text files to the form that parsers expect:
// UTF-8 without a byte-order mark, with lines that end in LF or CRLF. They
// support the encodings in which Windows and spreadsheets save Unicode, but do
// not guess code pages.

package unpack

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// decodeHeadBytes is the number of bytes that DecodeText examines to find the
// encoding.
const decodeHeadBytes = 64 << 10

// marks lists the byte-order marks. UTF-32 comes before UTF-16, because its
// mark begins with the same bytes.
var marks = []struct {
	mark     string
	encoding encoding.Encoding // nil for UTF-8
}{
	{"\xef\xbb\xbf", nil},
	{"\xff\xfe\x00\x00", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xfe\xff", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xff\xfe", littleEndian},
	{"\xfe\xff", bigEndian},
}

var (
	littleEndian = unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	bigEndian    = unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
)

// detect returns the encoding of a text that begins with head, and the length of
// its byte-order mark.
func detect(head []byte) (_ encoding.Encoding, markBytes int) {
	for _, m := range marks {
		if bytes.HasPrefix(head, []byte(m.mark)) {
			return m.encoding, len(m.mark)
		}
	}
	return unmarked(head), 0
}

// fewestUnits is the number of two-byte units that a text without a byte-order mark needs
// in order to count as UTF-16. A shorter text may be a list of one-letter keys,
// each with a zero byte after it.
const fewestUnits = 8

// unmarked recognises UTF-16 without a byte-order mark. The text must contain
// line endings and be mostly Latin, so that every other byte is zero.
func unmarked(head []byte) encoding.Encoding {
	units := len(head) / 2
	if units < fewestUnits || bytes.IndexByte(head, 0) < 0 {
		return nil
	}
	var zeros, lineEnds [2]int // for the first and the second byte of a unit
	for i := range 2 * units {
		if head[i] != 0 {
			continue
		}
		zeros[i&1]++
		if other := head[i^1]; other == '\n' || other == '\r' {
			lineEnds[i&1]++
		}
	}
	switch most := units - units/4; {
	case zeros[1] >= most && zeros[0] == 0 && lineEnds[1] > 0:
		return littleEndian
	case zeros[0] >= most && zeros[1] == 0 && lineEnds[0] > 0:
		return bigEndian
	}
	return nil
}

// escape begins the codes that colour text on a terminal.
const escape = 0x1B

// bareReturns reports whether the lines of a text end in carriage returns alone.
// Unless head is the whole text, its last byte does not count, because a line
// feed may follow.
func bareReturns(head []byte, whole bool) bool {
	if !whole && len(head) > 0 {
		head = head[:len(head)-1]
	}
	if bytes.IndexByte(head, '\r') < 0 {
		return false
	}
	for _, b := range head {
		if b < ' ' && b != '\r' && b != '\t' && b != escape {
			return false // the text has line feeds or is binary
		}
	}
	return true
}

// TextReader returns the text of r in UTF-8. If r is UTF-8 already and has the
// usual line endings, it returns r itself, without the byte-order mark;
// markBytes is the length of the mark. TextReader examines the first headBytes
// bytes, which must fit into the buffer of r.
func TextReader(r *bufio.Reader, headBytes int) (text *bufio.Reader, markBytes int) {
	head, _ := r.Peek(headBytes) // the next read returns the error
	encoding, markBytes := detect(head)
	_, _ = r.Discard(markBytes) // cannot fail after Peek
	text = r
	if encoding != nil {
		text = bufio.NewReaderSize(encoding.NewDecoder().Reader(r), r.Size())
	}
	head, _ = text.Peek(headBytes)
	if bareReturns(head, len(head) < headBytes) {
		text = bufio.NewReaderSize(lineEndReader{text}, r.Size())
	}
	return text, markBytes
}

// DecodeText returns a whole text in UTF-8. The result may be data itself.
func DecodeText(data []byte) []byte {
	encoding, markBytes := detect(data[:min(len(data), decodeHeadBytes)])
	data = data[markBytes:]
	if encoding != nil {
		// The decoder replaces invalid characters and never fails.
		data, _ = encoding.NewDecoder().Bytes(data)
	}
	if bareReturns(data, true) {
		data = bytes.ReplaceAll(data, []byte{'\r'}, []byte{'\n'})
	}
	return data
}

// lineEndReader is a reader that replaces carriage returns with line feeds.
type lineEndReader struct{ io.Reader }

// Read implements io.Reader.
func (r lineEndReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	for i, b := range p[:n] {
		if b == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}
