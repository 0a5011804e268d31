package keyset

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestTagSumsAreLowerBounds checks that a tag's sum is never too high, and
// never too low by more than Tags.Error. This must also hold for unlisted tags.
func TestTagSumsAreLowerBounds(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(5, 0))
	zipf := rand.NewZipf(random, 1.1, 5, 200_000)
	for _, shape := range []struct {
		name string
		tag  func(i int) string
	}{
		{"skewed", func(int) string { return fmt.Sprintf("user:%06d", zipf.Uint64()) }},
		{"even", func(int) string { return fmt.Sprintf("user:%06d", random.IntN(100_000)) }},
		{"one tag per key", func(i int) string { return fmt.Sprint(i) }},
		{"heavy tag appears late", func(i int) string { return fmt.Sprint(max(0, 100_000-i)) }},
		{"tags of every length", func(i int) string { return strings.Repeat("x", i%40) + fmt.Sprint(random.IntN(9_000)) }},
	} {
		var data strings.Builder
		sums := map[string][2]uint64{}
		for i := range 200_000 {
			tag := shape.tag(i)
			key := fmt.Sprintf("a{%s}%d", tag, i%1000)
			fmt.Fprintln(&data, key)
			sums[tag] = [2]uint64{sums[tag][Keys] + 1, sums[tag][Bytes] + uint64(len(key))}
		}
		for _, rank := range []Measure{Keys, Bytes} {
			t.Run(shape.name+" by "+rank.String(), func(t *testing.T) {
				s := readString(t, data.String(), Options{TagCounters: 64, Threads: 2, RankTags: rank})
				checkTags(t, s, sums, rank)
			})
		}
	}
}

func checkTags(t *testing.T, s *Summary, sums map[string][2]uint64, rank Measure) {
	t.Helper()
	var bins Bins
	for tag, sum := range sums {
		crc := slot.CRC16([]byte(tag))
		bins.Keys[crc] += sum[Keys]
		bins.Bytes[crc] += sum[Bytes]
	}
	if s.Bins != bins || s.TaggedKeys != s.Keys {
		t.Fatal("the bins or the number of tagged keys differ from the expected values")
	}
	listed := map[string][2]uint64{}
	for _, tag := range s.Tags.Top(s.Tags.Len()) {
		listed[tag.Text] = [2]uint64{tag.Keys, tag.Bytes}
	}
	for tag, sum := range sums {
		got := listed[tag]
		if got[Keys] > sum[Keys] || got[Bytes] > sum[Bytes] || got[rank]+s.Tags.Error() < sum[rank] {
			t.Fatalf("tag %q: got sums %v, true sums %v, error bound %d", tag, got, sum, s.Tags.Error())
		}
		delete(listed, tag)
	}
	if len(listed) > 0 {
		t.Fatalf("listed tags that do not occur: %v", listed)
	}
	total := [2]uint64{s.Keys, s.Bytes}[rank]
	if s.Tags.Error() == 0 || s.Tags.Error() > total/16 {
		t.Errorf("error bound is %d, want above 0 and at most 1/16 of %d", s.Tags.Error(), total)
	}
}

// braceText returns lines that consist mostly of braces.
func braceText(random *rand.Rand, size int) []byte {
	data := make([]byte, size)
	for i := range data {
		data[i] = "{}{}ab\nc"[random.IntN(8)]
	}
	return data
}

func checkBraces(t *testing.T, data []byte) {
	t.Helper()
	data = data[:min(len(data), stretchBytes)]
	w := newWorker(&Options{TagCounters: 2, lineBytes: MaxLineBytes})
	ends := slot.LineEnds(data, '\n', w.ends[:])
	b := w.tagsOf(data, ends)
	from := 0
	for i, end := range ends {
		line := data[from:end]
		if got := data[b.starts[i]:b.ends[i]]; len(line) <= w.shortBytes && !bytes.Equal(got, slot.Hashed(line)) {
			t.Fatalf("key %q: the hashed part is %q, which differs from slot.Hashed", line, got)
		}
		if _, tagged := slot.Tag(line); len(line) <= w.shortBytes && tagged == (b.ends[i] == end) {
			t.Fatalf("key %q: tagsOf disagrees with slot.Tag, which reports tagged = %v", line, tagged)
		}
		from = int(end) + 1
	}
}

func TestBraces(t *testing.T) {
	random := rand.New(rand.NewPCG(6, 0))
	for _, size := range []int{0, 1, 2, 3, 5, 40, 63, 64, 65, 1000, stretchBytes} {
		for range 50 {
			checkBraces(t, braceText(random, size))
		}
	}
	checkBraces(t, []byte(strings.Repeat("{", stretchBytes-1)+"\n"))
	// The braces of this line extend past the end of the stretch (the bytes
	// that are processed together). Its hash tag comes after them.
	long := strings.Repeat("}", maxPackedBytes-10) + "{tag}\n"
	data := strings.Repeat("}\n", stretchBytes/2-1) + long
	s := readString(t, data, Options{})
	if crc := slot.CRC16([]byte("tag")); s.Bins.Keys[crc] != 1 || s.TaggedKeys != 1 {
		t.Errorf("got %d keys in the tag's bin and %d tagged keys, want 1 and 1", s.Bins.Keys[crc], s.TaggedKeys)
	}
}

func FuzzBraces(f *testing.F) {
	f.Add([]byte("{a}\n{}b{c}\na}{b\n{\n}\n\n{{x}}y\n"))
	f.Fuzz(func(t *testing.T, data []byte) { checkBraces(t, data) })
}
