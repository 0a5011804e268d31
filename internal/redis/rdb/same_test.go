package rdb

import "testing"

// payloadOf returns a payload of type t that holds the element count, unless it
// is 0, followed by texts.
func payloadOf(t Type, elements int, texts ...string) []byte {
	d := BeginDump(nil, t)
	if elements > 0 {
		d.Count(elements)
	}
	for _, text := range texts {
		d.Text([]byte(text))
	}
	return d.End()
}

func TestSame(t *testing.T) {
	scored := func(first string, score float64) []byte {
		d := BeginDump(nil, TypeSortedSet)
		d.Count(2)
		d.Text([]byte(first))
		d.Score(score)
		d.Text([]byte("other"))
		d.Score(2)
		return d.End()
	}
	for _, test := range []struct {
		name string
		a, b []byte
		want bool
	}{
		{"equal strings", payloadOf(TypeString, 0, "a"), payloadOf(TypeString, 0, "a"), true},
		{"different strings", payloadOf(TypeString, 0, "a"), payloadOf(TypeString, 0, "b"), false},
		{"a string and a list", payloadOf(TypeString, 0, "a"), payloadOf(TypeList, 1, "a"), false},
		{"sets in different orders", payloadOf(TypeSet, 2, "a", "b"), payloadOf(TypeSet, 2, "b", "a"), true},
		{"the same set, unpacked and packed", payloadOf(TypeSet, 3, "a", "7", "b"), []byte(packedSet), true},
		{"sets with different members", payloadOf(TypeSet, 2, "a", "b"), payloadOf(TypeSet, 2, "a", "c"), false},
		{"lists in different orders", payloadOf(TypeList, 2, "a", "b"), payloadOf(TypeList, 2, "b", "a"), false},
		{"hashes in different orders", payloadOf(TypeHash, 2, "f", "1", "g", "2"), payloadOf(TypeHash, 2, "g", "2", "f", "1"), true},
		{"hashes with swapped values", payloadOf(TypeHash, 2, "f", "1", "g", "2"), payloadOf(TypeHash, 2, "f", "2", "g", "1"), false},
		{"sorted sets with different scores", scored("m", 1), scored("m", 1.5), false},
		{"the same stream in two layouts", []byte(newStream), Older([]byte(newStream)), true},
		{"a stream and a string", []byte(newStream), payloadOf(TypeString, 0, "a"), false},
	} {
		if got := Same(test.a, test.b); got != test.want {
			t.Errorf("%s: %v, want %v", test.name, got, test.want)
		}
	}
}

func FuzzSame(f *testing.F) {
	f.Add([]byte(dragonflySet), []byte(dragonflyHash))
	f.Add([]byte(packedSet), []byte(newStream))
	f.Fuzz(func(t *testing.T, a, b []byte) {
		if Same(a, b) != Same(b, a) {
			t.Fatal("Same(a, b) differs from Same(b, a)")
		}
	})
}
