package unpack

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"unicode/utf16"
)

// utf16Of returns a text encoded in UTF-16.
func utf16Of(order binary.AppendByteOrder, text string) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		data = order.AppendUint16(data, unit)
	}
	return string(data)
}

func TestText(t *testing.T) {
	const text = "key,bytes\r\nuser:é𝄞,100\r\n"
	long := strings.Repeat("user:1\r\n", decodeHeadBytes)
	for name, test := range map[string]struct{ data, want string }{
		"plain":                    {text, text},
		"nothing":                  {"", ""},
		"marked":                   {"\ufeff" + text, text},
		"UTF-16, little-endian":    {"\xff\xfe" + utf16Of(binary.LittleEndian, text), text},
		"UTF-16, big-endian":       {"\xfe\xff" + utf16Of(binary.BigEndian, text), text},
		"UTF-16 without a mark":    {utf16Of(binary.LittleEndian, text), text},
		"UTF-16BE without a mark":  {utf16Of(binary.BigEndian, text), text},
		"UTF-32":                   {"\xff\xfe\x00\x00a\x00\x00\x00\n\x00\x00\x00", "a\n"},
		"carriage returns alone":   {"a\rb\tc\r", "a\nb\tc\n"},
		"returns alone, UTF-16":    {"\xff\xfe" + utf16Of(binary.LittleEndian, "a\rb\r"), "a\nb\n"},
		"colours and returns":      {"\x1b[1ma\x1b[0m\rb\r", "\x1b[1ma\x1b[0m\nb\n"},
		"one return in a line":     {"a\rb\n", "a\rb\n"},
		"one-letter keys and NULs": {"a\x00b\x00", "a\x00b\x00"},
		"keys and NULs":            {"user:1\x00user:\n\x00user:3\x00", "user:1\x00user:\n\x00user:3\x00"},
		"binary with a return":     {"REDIS0011\x00\x05a\rb", "REDIS0011\x00\x05a\rb"},
		"long":                     {long, long},
		"long, head ends in CR":    {"x" + strings.Repeat("y", decodeHeadBytes-2) + "\r\nz\r\n", "x" + strings.Repeat("y", decodeHeadBytes-2) + "\r\nz\r\n"},
	} {
		if got := string(DecodeText([]byte(test.data))); got != test.want {
			t.Errorf("%s: %.60q, want %.60q", name, got, test.want)
		}
		r, markBytes := TextReader(bufio.NewReaderSize(strings.NewReader(test.data), decodeHeadBytes), decodeHeadBytes)
		got, err := io.ReadAll(r)
		if string(got) != test.want || err != nil {
			t.Errorf("%s, read: %.60q, %v, want %.60q", name, got, err, test.want)
		}
		if want := name == "marked"; (markBytes == 3) != want {
			t.Errorf("%s: unexpected byte-order mark length %d", name, markBytes)
		}
	}
}

// DecodeText and TextReader must return the same text.
func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00\r\x00"))
	f.Add([]byte("\xef\xbb\xbfkey\rbytes\r"))
	f.Add([]byte(utf16Of(binary.BigEndian, "user:1\nuser:2\n")))
	f.Fuzz(func(t *testing.T, data []byte) {
		if len(data) >= decodeHeadBytes {
			return // TextReader only examines the beginning
		}
		text := DecodeText(bytes.Clone(data))
		r, _ := TextReader(bufio.NewReaderSize(bytes.NewReader(data), decodeHeadBytes), decodeHeadBytes)
		if read, err := io.ReadAll(r); err != nil || !bytes.Equal(read, text) {
			t.Fatalf("%q read as %q, %v, and decoded as %q", data, read, err, text)
		}
	})
}
