package resp

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"
)

const mark = "0123456789012345678901234567890123456789"

func TestPayload(t *testing.T) {
	for _, size := range []int{0, 1, 39, 40, 41, heldBytes - 41, heldBytes - 40, heldBytes, 3*heldBytes + 7} {
		data := make([]byte, size)
		rand.NewChaCha8([32]byte{byte(size)}).Read(data)
		for name, sent := range map[string]string{
			"length": fmt.Sprintf("\n\n$%d\r\n%s*1\r\n", size, data),
			"mark":   "\n$EOF:" + mark + "\r\n" + string(data) + mark,
		} {
			for pieces, slow := range map[string]func(io.Reader) io.Reader{
				"at once": func(r io.Reader) io.Reader { return r }, "in halves": iotest.HalfReader, "byte by byte": iotest.OneByteReader,
			} {
				r := bufio.NewReaderSize(slow(strings.NewReader(sent)), MaxSyncLineBytes)
				payload, announced, err := OpenSyncPayload(r)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(payload)
				if err != nil || !bytes.Equal(got, data) {
					t.Fatalf("%s, %s: %d bytes of %d, %v", name, pieces, len(got), size, err)
				}
				rest, _ := io.ReadAll(r)
				if want := map[string]string{"length": "*1\r\n"}[name]; string(rest) != want {
					t.Errorf("%s, %s: %q is left after the data, want %q", name, pieces, rest, want)
				}
				if want := map[string]int64{"length": int64(size), "mark": -1}[name]; announced != want {
					t.Errorf("%s: length %d is announced, want %d", name, announced, want)
				}
			}
		}
	}
}

func TestInvalidPayloads(t *testing.T) {
	for sent, want := range map[string]string{
		"-ERR bgsave failed\r\n":              "aborted the full sync",
		"$-1\r\n":                             "in place of its data",
		"$EOF:short\r\n":                      "in place of its data",
		"*1\r\n":                              "in place of its data",
		"$5\r\nabc":                           "unexpected EOF",
		"$EOF:" + mark + "\r\nabc" + mark[1:]: "unexpected EOF",
		"":                                    "EOF",
		strings.Repeat("x", 2*MaxSyncLineBytes) + "\n": "line of more than",
	} {
		data, _, err := OpenSyncPayload(bufio.NewReaderSize(strings.NewReader(sent), MaxSyncLineBytes))
		if err == nil {
			_, err = io.ReadAll(data)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: %v, want %q", sent, err, want)
		}
	}
}

// FuzzPayload checks that the reader returns exactly the bytes between the
// header and the announced length or mark, however they arrive.
func FuzzPayload(f *testing.F) {
	f.Add([]byte("\n$3\r\nabcd"))
	f.Add([]byte("$EOF:" + mark + "\r\nabc" + mark))
	f.Fuzz(func(t *testing.T, sent []byte) {
		for _, from := range []io.Reader{bytes.NewReader(sent), iotest.OneByteReader(bytes.NewReader(sent))} {
			payload, length, err := OpenSyncPayload(bufio.NewReaderSize(from, MaxSyncLineBytes))
			if err != nil {
				return
			}
			data, err := io.ReadAll(payload)
			if err != nil {
				return
			}
			head, body, _ := bytes.Cut(bytes.TrimLeft(sent, "\r\n"), []byte("\n"))
			if length < 0 {
				data = append(data, strings.TrimRight(string(head[len("$EOF:"):]), "\r")...)
			} else if length != int64(len(data)) {
				t.Fatalf("read %d bytes, but %d were announced", len(data), length)
			}
			if !bytes.HasPrefix(body, data) {
				t.Fatalf("read %q, which is not the payload in %q", data, sent)
			}
		}
	})
}
