package keycopy

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
)

func TestLinesAreReadAsWritten(t *testing.T) {
	lines := []LogLine{
		{Event: EventBegin, Schema: LogSchema, Time: "2026-01-02T15:04:05Z", Source: []string{"dump.rdb"}, Target: []string{"10.0.0.1:6379"}},
		{Event: EventWrite, Batch: 7, Node: "10.0.0.1:6379", Keys: []LogKey{
			{Name: []byte("user:1"), Sum: 0x9f}, {Name: []byte("\x00\xff"), Sum: 1<<64 - 1},
			{Name: []byte(`"quoted" <ü>` + "\n"), Sum: 1}, {Name: []byte(""), Sum: 2},
		}},
		{Event: EventWritten, Batch: 7},
		{Event: EventReplaced, Keys: []LogKey{{Name: []byte("old"), Dump: []byte{0, 255}, ExpireMillis: 5}, {Name: []byte("older"), Dump: []byte{1}}}},
		{Event: EventRefused, Why: "no such type", Keys: []LogKey{{Name: []byte("module")}}},
	}
	var text []byte
	for i := range lines {
		text = lines[i].Append(text)
	}
	whole := len(text)
	text = append(text, `{"event":"write","bat`...) // the program was killed while it wrote this line
	var got []LogLine
	size, err := ReadLog(bytes.NewReader(text), func(l *LogLine) error {
		got = append(got, *l)
		return nil
	})
	if err != nil || size != int64(whole) || !reflect.DeepEqual(got, lines) {
		t.Errorf("ReadLog read %d bytes (want %d), error %v; lines:\n%+v, want\n%+v", size, whole, err, got, lines)
	}
}

func TestOtherFilesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"{\"event\":\"end\"}\n":                 "is not a log",
		"key,bytes\n":                           "is not a log",
		"a note":                                "is not a log",
		"{\"event\":\"begin\",\"schema\":99}\n": "newer than this program",
		"{\"event\":\"begin\",\"schema\":1}\nplain\n": "line 2",
	} {
		if _, err := ReadLog(strings.NewReader(text), func(*LogLine) error { return nil }); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte("{\"event\":\"begin\",\"schema\":1}\n{\"event\":\"write\",\"keys\":[{\"key\":\"a\",\"sum\":\"1\"}]}\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		var again []byte
		size, err := ReadLog(bytes.NewReader(text), func(l *LogLine) error {
			again = l.Append(again)
			return nil
		})
		if size > int64(len(text)) {
			t.Fatalf("size %d exceeds the input length %d", size, len(text))
		}
		if _, second := ReadLog(bytes.NewReader(again), func(*LogLine) error { return nil }); err == nil && second != nil {
			t.Fatalf("cannot read the re-encoded lines: %v", second)
		}
	})
}
