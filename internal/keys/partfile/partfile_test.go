package partfile

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
)

type section struct {
	Numbers Numbers      `json:"numbers"`
	Texts   List[Text]   `json:"texts"`
	Rows    List[[2]int] `json:"rows"`
}

// packed writes a part and returns its JSON.
func packed(t testing.TB, f *File) string {
	t.Helper()
	var file bytes.Buffer
	if err := Write(&file, f); err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRoundTrip(t *testing.T) {
	wrote := section{
		Numbers: Numbers{0, 1, 1<<64 - 1, 1 << 63, 9999999999999999999},
		Texts:   List[Text]{"", "plain <&>\u2028", `"quoted"`, "\xff\x00", "a\nb", "ä"},
		Rows:    List[[2]int]{{1, 2}, {3, 4}},
	}
	encoded, err := Encode(wrote)
	if err != nil {
		t.Fatal(err)
	}
	text := packed(t, &File{Sums: encoded, Recipe: Recipe{Flags: "--match '<*>'"}})
	if !IsPart([]byte(text)) {
		t.Fatalf("IsPart does not recognize a written part: %.60s", text)
	}
	f, err := Read(strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	var read section
	if err := Decode(f.Sums, &read); err != nil || !reflect.DeepEqual(read, wrote) || f.Recipe.Flags != "--match '<*>'" {
		t.Errorf("%v: %#v, want %#v", err, read, wrote)
	}
}

func TestDeltas(t *testing.T) {
	for _, column := range [][]uint64{{}, {0}, {7}, {0, 1, 5, 1 << 63, 1<<64 - 1}} {
		if back, err := Deltas(column).Ascending(); err != nil || !reflect.DeepEqual(back, column) {
			t.Errorf("round trip of %v returned %v, %v", column, back, err)
		}
	}
	for _, steps := range []Numbers{{1, 0}, {1 << 63, 1 << 63}} {
		if _, err := steps.Ascending(); err == nil {
			t.Errorf("Ascending accepted the deltas %v; want an error", steps)
		}
	}
}

// TestRefused checks that files which are not parts are rejected before they
// take much memory.
func TestRefused(t *testing.T) {
	text := packed(t, &File{Sums: json.RawMessage(`{"numbers":[1,2]}`)})
	for _, test := range []struct{ text, want string }{
		{text[:len(text)/2], "cut off"},
		{strings.Replace(text, "[1,2]", "[1,3]", 1), "was changed"},
		{strings.Replace(text, `part":3`, `part":7`, 1), "version 7"},
		{strings.Replace(text, `part":3`, `part":-1`, 1), "no version"},
		{strings.Replace(text, `part":3`, `part":"1"`, 1), "no version"},
		{prefix + `1,"sums":` + strings.Repeat(" ", MaxBytes) + `{}}`, "longer than"},
	} {
		if _, err := Read(strings.NewReader(test.text)); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%.80s: %v, want %q", test.text, err, test.want)
		}
	}
	long := "[" + strings.Repeat("1,", MaxRows) + "1]"
	for _, text := range []string{`{"numbers":` + long + `}`, `{"texts":` + strings.ReplaceAll(long, "1", `"a"`) + `}`, `{"numbers":[1.5]}`, `{"numbers":["1"]}`, `{"numbers":[1,]}`, `{"texts":["\"a"]}`, `{"rows":{}}`} {
		var s section
		if err := Decode(json.RawMessage(text), &s); err == nil {
			t.Errorf("%.80s was decoded as %v; want an error", text, s)
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(packed(f, &File{Sums: json.RawMessage(`{"numbers":[1,2],"texts":["a"],"rows":[[1,2]]}`)})))
	f.Add([]byte(prefix + `1}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		file, err := Read(bytes.NewReader(text))
		if err != nil {
			return
		}
		var s section
		if Decode(file.Sums, &s) != nil {
			return
		}
		again, err := Encode(s)
		if err != nil {
			t.Fatal(err)
		}
		var same section
		if err := Decode(again, &same); err != nil || fmt.Sprintf("%#v", same) != fmt.Sprintf("%#v", s) {
			t.Fatalf("%v: %#v became %#v", err, s, same)
		}
	})
}
