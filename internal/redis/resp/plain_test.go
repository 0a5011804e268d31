package resp

import (
	"bytes"
	"strings"
	"testing"
)

func TestPlainCommand(t *testing.T) {
	value := strings.Repeat("v", 300)
	for _, v := range []struct {
		text       string
		key, value string // an empty key means that the command is not plain
	}{
		{"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", "k", ""},
		{"*2\r\n$3\r\ngEt\r\n$12\r\nkey:{1}\r\n:23\r\n*1", "key:{1}\r\n:23", ""},
		{"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$300\r\n" + value + "\r\n", "k", value},
		{"*3\r\n$3\r\nset\r\n$1\r\nk\r\n$1\r\n*\r\nmore", "k", "*"},
		{"*3\r\n$3\r\nGET\r\n$1\r\nk\r\n$1\r\nv\r\n", "", ""},
		{"*2\r\n$3\r\nSET\r\n$1\r\nk\r\n", "", ""},
		{"*2\r\n$3\r\nGET\r\n$0\r\n\r\n      ", "", ""},
		{"*2\r\n$3\r\nGET\r\n$01\r\nk\r\n      ", "", ""},
		{"*2\r\n$3\r\nGET\r\n$-1\r\nk\r\n      ", "", ""},
		{"*2\r\n$3\r\nGE\x14\r\n$1\r\nk\r\n", "", ""},
		{"*4\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n$2\r\nNX\r\n", "", ""},
	} {
		key, valueAt, size := PlainCommand([]byte(v.text))
		if string(key) != v.key || (size > 0) != (v.key != "") || valueAt > 0 && v.text[valueAt:size-2] != v.value {
			t.Errorf("%.40q: key %q, value at %d, size %d", v.text, key, valueAt, size)
		}
		for end := range size { // an incomplete command must not be read
			if _, _, early := PlainCommand([]byte(v.text)[:end]); early != 0 {
				t.Errorf("%.40q: got size %d from only the first %d bytes, want 0", v.text, early, end)
			}
		}
	}
}

// A CommandReader must read the same command from every input that PlainCommand
// accepts.
func FuzzPlainCommand(f *testing.F) {
	f.Add([]byte("*2\r\n$3\r\nGET\r\n$1\r\nk\r\n"))
	f.Add([]byte("*3\r\n$3\r\nset\r\n$1\r\nk\r\n$12\r\nabcdefghijkl\r\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		key, valueAt, size := PlainCommand(text)
		if size == 0 {
			return
		}
		want := [][]byte{[]byte("get"), key}
		if valueAt > 0 {
			want = [][]byte{[]byte("set"), key, text[valueAt : size-2]}
		}
		args, read, err := new(CommandReader).Next(text, nil)
		if err != nil || read != size || len(args) != len(want) {
			t.Fatalf("%q: CommandReader read %q in %d bytes (error %v), but PlainCommand read %d bytes", text, args, read, err, size)
		}
		args[0] = bytes.ToLower(args[0])
		for i := range want {
			if !bytes.Equal(args[i], want[i]) {
				t.Fatalf("%q: argument %d is %q from CommandReader but %q from PlainCommand", text, i, args[i], want[i])
			}
		}
	})
}
