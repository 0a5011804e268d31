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

func TestSameStreamOfRedis6(t *testing.T) {
	// stream has one node and one group. counter is the value of all that Redis 7 has added.
	stream := func(layout Type, entries string, delivered, counter int) []byte {
		d := BeginDump(nil, layout)
		counts := func(all ...int) {
			for _, n := range all {
				d.Count(n)
			}
		}
		counts(1)
		d.Text(make([]byte, streamIDBytes))
		d.Text([]byte(entries))
		counts(3, 3, 0) // the length and the last id
		if layout == TypeStream2 {
			counts(counter, 0, counter, 0, counter)
		}
		counts(1)
		d.Text([]byte("workers"))
		counts(delivered, 0)
		if layout == TypeStream2 {
			counts(counter)
		}
		counts(0, 0) // pending entries and consumers
		return d.End()
	}
	old := stream(typeStream, "abc", 2, 0)
	loaded := stream(TypeStream2, "abc", 2, 1)
	for name, c := range map[string]struct {
		a, b []byte
		same bool
	}{
		"loaded by Redis 7":         {old, loaded, true},
		"other entries":             {old, stream(TypeStream2, "abd", 2, 1), false},
		"the group has read on":     {old, stream(TypeStream2, "abc", 3, 1), false},
		"other counters in Redis 7": {loaded, stream(TypeStream2, "abc", 2, 2), false},
	} {
		if Same(c.a, c.b) != c.same || Same(c.b, c.a) != c.same || SameButRead(c.a, c.b) {
			t.Errorf("%s: want the same: %t", name, c.same)
		}
	}
}
