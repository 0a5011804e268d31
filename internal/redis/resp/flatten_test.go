package resp

import (
	"strings"
	"testing"
)

// Flatten must return the same words for each form of a reply.
func TestFlatten(t *testing.T) {
	const want = "0 key-count 5 cpu-usec 7 1 key-count 0"
	for name, text := range map[string]string{
		"protocol":        "*2\r\n*2\r\n:0\r\n*4\r\n$9\r\nkey-count\r\n:5\r\n$8\r\ncpu-usec\r\n:7\r\n*2\r\n:1\r\n%1\r\n+key-count\r\n:0\r\n",
		"terminal":        "1) 1) (integer) 0\n   2) 1) \"key-count\"\n      2) (integer) 5\n      3) \"cpu-usec\"\n      4) (integer) 7\n2) 1) (integer) 1\n   2) 1) \"key-count\"\n      2) (integer) 0\n",
		"terminal, RESP3": "   1) 1) (integer) 0\n      2) 1# \"key-count\" => (integer) 5\n         2# \"cpu-usec\" => (integer) 7\n   2) 1) (integer) 1\n      2) 1# \"key-count\" => (integer) 0\n",
		"pipe":            "0\nkey-count\n5\ncpu-usec\n7\n1\nkey-count\n0\n",
		"json":            `[[0,{"key-count":5,"cpu-usec":7}],[1,{"key-count":0}]]`,
	} {
		words, err := Flatten([]byte(text))
		if got := strings.Join(words, " "); err != nil || got != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
	for name, text := range map[string]string{
		"protocol": "*5\r\n$-1\r\n#f\r\n,1.5\r\n=5\r\ntxt:a\r\n_\r\n",
		"terminal": "1) (nil)\n2) (false)\n3) (double) 1.5\n4) \"a\"\n5) (nil)\n",
		"json":     `[null,false,1.5,"a",null]`,
	} {
		if words, err := Flatten([]byte(text)); err != nil || strings.Join(words, " ") != " false 1.5 a " {
			t.Errorf("scalars, %s: %q, %v", name, words, err)
		}
	}
	for _, text := range []string{"*1\r\n$5\r\nab", "*1\r\n:5", "*1\r\n\r\n", "*1\r\n?\r\n", "[1 x"} {
		if words, err := Flatten([]byte(text)); err == nil {
			t.Errorf("Flatten(%q) = %q, want an error", text, words)
		}
	}
	if words, err := Flatten(nil); words != nil || err != nil {
		t.Errorf("Flatten(nil) = %q, %v; want nil, nil", words, err)
	}
	if words, _ := Flatten([]byte("1) \"a\\\"b\\x00\"\n")); len(words) != 1 || words[0] != "a\"b\x00" {
		t.Errorf("quoted string with escapes: got %q, want one unescaped word", words)
	}
}

func FuzzFlatten(f *testing.F) {
	f.Add([]byte("*2\r\n:0\r\n$1\r\na\r\n"))
	f.Add([]byte("1) \"a\"\n2) (integer) 5\n"))
	f.Add([]byte(`[1,"a"]`))
	f.Fuzz(func(t *testing.T, data []byte) {
		words, _ := Flatten(data)
		size := 0
		for _, word := range words {
			size += len(word)
		}
		if size > 3*len(data) { // JSON writes 3 bytes for each byte that is not UTF-8
			t.Fatalf("got %d bytes of words from only %d bytes of input", size, len(data))
		}
	})
}
