package listpack

import (
	"bytes"
	"encoding/hex"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var texts = []string{
	"", "0", "127", "128", "-1", "-4096", "4095", "4096", "-4097", "32767", "-32768", "32768", "8388607", "8388608",
	"-8388608", "-8388609", "2147483647", "2147483648", "-9223372036854775808", "9223372036854775807",
	"9223372036854775808", "00", "-0", "+1", "1 ", "-", "a", strings.Repeat("b", 63), strings.Repeat("c", 64),
	strings.Repeat("d", 125), strings.Repeat("d", 126), strings.Repeat("d", 127), strings.Repeat("e", 4095),
	strings.Repeat("f", 4096), strings.Repeat("g", 16377), strings.Repeat("g", 16378), strings.Repeat("g", 16379), "\x00\xff\r\n",
}

// all returns the elements of a list. It checks that reading in both directions
// gives the same result.
func all(t *testing.T, lp []byte) []string {
	t.Helper()
	if err := Validate(lp); err != nil {
		t.Fatal(err)
	}
	var forward, backward []string
	for at := First; at < End(lp); {
		var v Value
		v, at = Read(lp, at)
		forward = append(forward, string(v.Append(nil)))
	}
	for at := Prev(lp, End(lp)); at >= 0; at = Prev(lp, at) {
		v, _ := Read(lp, at)
		backward = append(backward, string(v.Append(nil)))
	}
	slices.Reverse(backward)
	if !slices.Equal(forward, backward) {
		t.Fatal("reading backwards gives different elements than reading forwards")
	}
	if Len(lp) != len(forward) {
		t.Fatalf("Len = %d, but the list has %d elements", Len(lp), len(forward))
	}
	return forward
}

func TestEveryEncoding(t *testing.T) {
	lp := AppendNew(nil)
	for _, text := range texts {
		before := len(lp)
		lp = Append(lp, []byte(text))
		if got := len(lp) - before; got != ElementBytes([]byte(text)) {
			t.Errorf("%.20q takes %d bytes, ElementBytes says %d", text, got, ElementBytes([]byte(text)))
		}
		if first, last := TextAtEnd(lp, true, nil), TextAtEnd(lp, false, nil); string(first) != texts[0] || string(last) != text {
			t.Errorf("after appending %.20q, the ends are %.20q and %.20q", text, first, last)
		}
	}
	if got := all(t, lp); !slices.Equal(got, texts) {
		t.Error("the list's elements differ from the strings that were appended")
	}
	for i, text := range texts {
		if at := Find(lp, First, []byte(text), 1); at != Seek(lp, i) || at != Seek(lp, i-len(texts)) {
			t.Errorf("%.20q: Find = %d, Seek from the front = %d, Seek from the end = %d; want all equal", text, at, Seek(lp, i), Seek(lp, i-len(texts)))
		}
	}
	if Find(lp, First, []byte("nope"), 1) != -1 || Seek(lp, len(texts)) != -1 || Seek(lp, -len(texts)-1) != -1 {
		t.Error("Find of a missing string or Seek out of range returned a position; want -1")
	}
}

// The wanted bytes are those of redis-server 7.0 after RPUSH k hello 1024 -1 12.
func TestBytesMatchRedis(t *testing.T) {
	lp := AppendNew(nil)
	for _, text := range []string{"hello", "1024", "-1", "12"} {
		lp = Append(lp, []byte(text))
	}
	if got, want := hex.EncodeToString(lp), "160000000400"+"8568656c6c6f06"+"c40002"+"dfff02"+"0c01"+"ff"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The test makes the same edits on a slice of strings and compares the results.
func TestEditsMatchSliceModel(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	lp, model := AppendNew(nil), []string{}
	for step := range 5000 {
		index := rnd.IntN(len(model) + 1)
		count := min(rnd.IntN(3), len(model)-index)
		var add [][]byte
		for range rnd.IntN(3) {
			add = append(add, []byte(texts[rnd.IntN(len(texts)-8)]))
		}
		at := End(lp)
		if index < len(model) {
			at = Seek(lp, index)
		}
		e := Splice(lp, at, count, add...)
		before := len(lp)
		if e.Grow() > 0 {
			lp = append(lp, make([]byte, e.Grow())...)
		}
		e.Apply(lp, before)
		lp = lp[:before+e.Grow()]
		var added []string
		for _, text := range add {
			added = append(added, string(text))
		}
		model = slices.Replace(model, index, index+count, added...)
		if step%50 == 0 && !slices.Equal(all(t, lp), model) {
			t.Fatalf("step %d: the list differs from the model slice", step)
		}
	}
}

func TestElementCountOverflowsHeader(t *testing.T) {
	lp := AppendNew(nil)
	for range manyElements + 10 {
		lp = Append(lp, []byte("7"))
	}
	if n := Len(lp); n != manyElements+10 {
		t.Errorf("Len = %d, want %d", n, manyElements+10)
	}
	e := Splice(lp, First, 20)
	e.Apply(lp, len(lp))
	lp = lp[:len(lp)+e.Grow()]
	if n := Len(lp); n != manyElements-10 {
		t.Errorf("Len = %d after removing 20 elements, want %d", n, manyElements-10)
	}
}

func FuzzValidate(f *testing.F) {
	lp := AppendNew(nil)
	for _, text := range texts {
		lp = Append(lp, []byte(text))
	}
	f.Add(lp)
	f.Add(AppendNew(nil))
	f.Fuzz(func(t *testing.T, lp []byte) {
		if Validate(lp) != nil {
			return
		}
		n := 0
		for at := First; at < End(lp); n++ {
			var v Value
			v, at = Read(lp, at)
			if v.Len() != len(v.Append(nil)) {
				t.Fatal("Value.Len differs from the length of the element's text")
			}
		}
		if n != Len(lp) {
			t.Fatalf("read %d elements, but Len = %d", n, Len(lp))
		}
	})
}

func BenchmarkFind(b *testing.B) {
	lp := AppendNew(nil)
	for i := range 10 {
		lp = Append(lp, []byte("field"+string(rune('0'+i))))
		lp = Append(lp, []byte("some value"))
	}
	for b.Loop() {
		if Find(lp, First, []byte("field9"), 2) < 0 {
			b.Fatal("Find did not find field9")
		}
	}
}

func BenchmarkAppend(b *testing.B) {
	buf := make([]byte, 0, 1024)
	text := bytes.Repeat([]byte("x"), 20)
	for b.Loop() {
		lp := AppendNew(buf[:0])
		for range 10 {
			lp = Append(lp, text)
		}
	}
}

// FuzzElement checks that every way to read or skip an element agrees with what
// was written.
func FuzzElement(f *testing.F) {
	for i, text := range texts {
		f.Add(text, int64(-1)<<i)
	}
	f.Fuzz(func(t *testing.T, text string, number int64) {
		written := []string{text, strconv.FormatInt(number, 10), "last"}
		lp := AppendNew(nil)
		var starts []int
		for _, w := range written {
			starts = append(starts, End(lp))
			lp = Append(lp, []byte(w))
		}
		starts = append(starts, End(lp))
		for i, want := range written {
			at, end := starts[i], starts[i+1]
			if got, next := Text(lp, at, nil); string(got) != want || next != end || Next(lp, at) != end {
				t.Fatalf("Text = %q, %d, and Next = %d; want %q, %d", got, next, Next(lp, at), want, end)
			}
			parsed, _ := strconv.ParseInt(want, 10, 64)
			isInt := strconv.FormatInt(parsed, 10) == want
			if n, next, ok := Int(lp, at); ok != isInt || next != end || (ok && n != parsed) {
				t.Fatalf("Int of %q = %d, %d, %v", want, n, next, ok)
			}
			if got, first := Find(lp, First, []byte(want), 1), starts[slices.Index(written, want)]; got != first {
				t.Fatalf("Find(%q) = %d, want %d", want, got, first)
			}
		}
	})
}
