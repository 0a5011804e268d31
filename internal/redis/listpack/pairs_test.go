package listpack

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func bytesOf(texts []string) (all [][]byte) {
	for _, text := range texts {
		all = append(all, []byte(text))
	}
	return all
}

func TestAppendAll(t *testing.T) {
	one, all := AppendNew(nil), AppendNew(nil)
	for _, text := range texts {
		one = Append(one, []byte(text))
	}
	all = AppendAll(AppendAll(all, bytesOf(texts[:7])), bytesOf(texts[7:]))
	if !bytes.Equal(one, all) {
		t.Error("AppendAll and Append give different lists")
	}
	many := AppendAll(AppendNew(nil), make([][]byte, manyElements+5))
	if Len(many) != manyElements+5 || Len(AppendAll(many, bytesOf(texts))) != manyElements+5+len(texts) {
		t.Error("wrong length for more elements than the header can count")
	}
}

// TestAppendUpdated replaces the values of random keys, using every encoding.
// It also checks that missing or out-of-order keys are rejected.
func TestAppendUpdated(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		lp, want := AppendNew(nil), AppendNew(nil)
		var pairs [][]byte
		for _, key := range texts {
			before, after := texts[random.IntN(len(texts))], texts[random.IntN(len(texts))]
			lp = AppendAll(lp, bytesOf([]string{key, before}))
			if random.IntN(3) == 0 {
				pairs = append(pairs, []byte(key), []byte(after))
				before = after
			}
			want = AppendAll(want, bytesOf([]string{key, before}))
		}
		got, ok := AppendUpdated(nil, lp, pairs)
		if !ok || !bytes.Equal(got, want) {
			t.Fatal("AppendUpdated failed, or its result differs from a list built with the new values")
		}
		if err := Validate(got); err != nil {
			t.Fatal(err)
		}
		if len(pairs) >= 4 {
			pairs[0], pairs[2] = pairs[2], pairs[0]
			if _, ok := AppendUpdated(nil, lp, pairs); ok {
				t.Fatal("AppendUpdated accepted keys out of order; want ok = false")
			}
		}
	}
	lp := AppendAll(AppendNew(nil), bytesOf([]string{"a", "b", "b", "c"}))
	for _, key := range []string{"c", "", "aa", "0", "-1"} {
		if _, ok := AppendUpdated(nil, lp, bytesOf([]string{key, "x"})); ok {
			t.Errorf("AppendUpdated accepted the missing key %q", key)
		}
	}
}
