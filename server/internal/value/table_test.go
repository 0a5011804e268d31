package value

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"slotbench/internal/testkit"
)

// check fails the test if the parts of a table are not consistent. Each slot
// must refer to its entry, and all counters must be right. Each slab must be
// completely divided into chunks.
func (t *table) check(tb testing.TB) {
	tb.Helper()
	count, groups := 0, 0
	inUse := map[chunkRef]bool{}
	for number := range t.segments {
		s := &t.segments[number]
		groups += len(s.groups)
		entries := 0
		overflow := make([]int, len(s.groups))
		for at := range s.groups {
			used := 0
			for slot := range groupSlots {
				tag := s.groups[at].tag(slot)
				if tag == 0 {
					continue
				}
				used++
				r := s.groups[at].ref(slot)
				inUse[r] = true
				hash := hashOf(t.key(r))
				if tagOf(hash) != tag || t.segmentOf(hash) != number || hash>>(64-s.depth) != uint64(s.prefix) {
					tb.Fatal("an entry's tag or segment does not match its hash")
				}
				for home := s.home(hash); home != at; home = (home + 1) % len(s.groups) {
					overflow[home]++
				}
			}
			if used != int(s.groups[at].used) {
				tb.Fatalf("a group has %d entries, but its counter says %d", used, s.groups[at].used)
			}
			entries += used
		}
		for at := range overflow {
			if overflow[at] != int(s.groups[at].overflow) {
				tb.Fatalf("%d entries overflowed past a group, but its counter says %d", overflow[at], s.groups[at].overflow)
			}
		}
		if entries != int(s.count) {
			tb.Fatalf("a segment has %d entries, but its counter says %d", entries, s.count)
		}
		count += entries
	}
	if count != t.count || len(inUse) != count || groups != t.groups {
		tb.Fatalf("found %d entries and %d chunks, Len says %d; found %d groups, the counter says %d", count, len(inUse), t.count, groups, t.groups)
	}
	deepest := 0
	for i := range t.segments {
		if t.segments[i].depth == t.depth {
			deepest++
		}
	}
	if deepest != t.deepest || count > 0 && len(t.directory) != 1<<t.depth {
		tb.Fatalf("found %d segments at full depth, the counter says %d; if equal, the directory has the wrong length", deepest, t.deepest)
	}
	t.checkSlabs(tb, inUse)
}

func (t *table) checkSlabs(tb testing.TB, inUse map[chunkRef]bool) {
	tb.Helper()
	room, used, free := int64(0), int64(0), int64(0)
	listed := 0
	for number := range t.list {
		sl := &t.list[number]
		room += int64(cap(sl.data))
		used += int64(len(sl.data))
		own := 0
		for at := 0; at < len(sl.data); {
			r := chunkRef(number)<<granuleBits | chunkRef(at/granuleBytes)
			chunk := sl.data[at:]
			if chunk[0] == freeMark {
				own += freeChunkBytes(chunk)
				at += freeChunkBytes(chunk)
				if number != t.emptying {
					listed++
				}
				continue
			}
			if number == t.emptying && at < t.emptyingAt { // this entry has been moved, but its old bytes remain
				own += t.chunkSize(chunk)
			} else if !inUse[r] {
				tb.Fatal("no slot refers to a chunk that is in use")
			}
			at += t.chunkSize(chunk)
		}
		if own != sl.free {
			tb.Fatalf("a slab has %d free bytes, but its counter says %d", own, sl.free)
		}
		free += int64(own)
	}
	if room != t.bytes || used != t.usedBytes || free != t.freeBytes {
		tb.Fatalf("found %d bytes allocated, %d used, %d free; the counters say %d, %d, %d", room, used, free, t.bytes, t.usedBytes, t.freeBytes)
	}
	for class, r := range t.free {
		if (r != noChunk) != (t.filled[class/64]>>(class%64)&1 != 0) {
			tb.Fatal("the bitmap t.filled does not match the free lists")
		}
		for ; r != noChunk; r = getRef(t.at(r)[nextAt:]) {
			if min(freeChunkBytes(t.at(r))/granuleBytes, lastClass) != class {
				tb.Fatal("a free chunk is in the list for a different size")
			}
			listed--
		}
	}
	if listed != 0 {
		tb.Fatalf("%d free chunks are in no list", listed)
	}
}

// text returns the i-th key. The keys have different lengths.
func text(i int) []byte {
	const padding = ":xxxxxxxxxxxxxxxxxxxxxx"
	return append(strconv.AppendInt(make([]byte, 0, 32), int64(i), 10), padding[:1+i*7%len(padding)]...)
}

func TestHashAgainstModel(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 1))
	lengths := []int{0, 1, 5, 20, 60, 253, 254, 300, 1019, 1024, 2000, 5000}
	h, model := NewHash(), map[string][]byte{}
	for step := range 60_000 {
		// the table grows, shrinks and grows again
		keys := []int{50, 4000, 300, 8000}[step*4/60_000]
		field := text(random.IntN(keys))
		held, present := model[string(field)]
		switch op := random.IntN(10); {
		case op < 5 || op < 6 && len(model) < keys/2:
			value := bytes.Repeat([]byte{byte(random.Uint32())}, lengths[random.IntN(len(lengths)-random.IntN(len(lengths)))])
			if step%5000 == 0 {
				value = make([]byte, ownSlabBytes+random.IntN(3)*slabBytes)
			}
			if h.Set(field, value) == present {
				t.Fatalf("step %d: Set(%q) returned the wrong result, want %v", step, field, !present)
			}
			model[string(field)] = value
		case op < 9:
			if h.Delete(field) != present {
				t.Fatalf("step %d: Delete(%q) returned the wrong result, want %v", step, field, present)
			}
			delete(model, string(field))
		default:
			if got, ok := h.Get(field); ok != present || !bytes.Equal(got, held) {
				t.Fatalf("step %d: Get(%q) = %q, %v; the model disagrees", step, field, got, ok)
			}
		}
		if step%500 == 499 {
			h.check(t)
		}
		if step%5000 == 4999 {
			sameAs(t, h, model)
			c := h.Clone()
			c.check(t)
			sameAs(t, c, model)
			if step%10_000 == 9999 {
				h = c
			}
		}
	}
	for field := range model {
		if !h.Delete([]byte(field)) {
			t.Fatalf("Delete does not find %q", field)
		}
	}
	if h.Len() != 0 || h.Bytes() != NewHash().Bytes() {
		t.Errorf("after deleting all fields, the hash has length %d and %d bytes; want those of a new hash", h.Len(), h.Bytes())
	}
}

func sameAs(t *testing.T, h *Hash, model map[string][]byte) {
	t.Helper()
	seen := 0
	h.Each(func(field, value []byte) bool {
		seen++
		if want, ok := model[string(field)]; !ok || !bytes.Equal(value, want) {
			t.Fatalf("%q is %q, want %q", field, value, want)
		}
		return true
	})
	if seen != len(model) || h.Len() != seen {
		t.Fatalf("%d fields, Len %d, want %d", seen, h.Len(), len(model))
	}
}

// TestScanVisitsRemainingMembers changes a set during a scan: it grows from 300
// members to 30,000, or shrinks from 30,000 to 300. The scan must visit each of
// the 300 members that always exist.
func TestScanVisitsRemainingMembers(t *testing.T) {
	const stay, others = 300, 30_000
	for _, growing := range []bool{true, false} {
		t.Run(fmt.Sprintf("growing=%v", growing), func(t *testing.T) {
			s := NewSet()
			for i := range stay {
				s.Add(fmt.Appendf(nil, "stay%d", i))
			}
			other := func(i int) []byte { return fmt.Appendf(nil, "other%d", i) }
			for i := range others {
				if !growing {
					s.Add(other(i))
				}
			}
			seen := map[string]bool{}
			calls, changed := 0, 0
			for cursor := uint64(0); ; {
				n := 0
				cursor = s.Scan(cursor, 10, func(member []byte) { n++; seen[string(member)] = true })
				if n > 10+2*maxGroups {
					t.Fatalf("Scan visits %d members, want about 10", n)
				}
				calls++
				for ; changed < min(others, calls*others/30); changed++ {
					if growing {
						s.Add(other(changed))
					} else {
						s.Remove(other(changed))
					}
				}
				if cursor == 0 {
					break
				}
			}
			for i := range stay {
				if !seen[fmt.Sprintf("stay%d", i)] {
					t.Errorf("stay%d was not seen in %d calls", i, calls)
				}
			}
			s.check(t)
			if calls < 10 {
				t.Errorf("the scan takes only %d calls, want at least 10", calls)
			}
		})
	}
}

// TestScanOnce checks that a scan of an unchanged set visits each member
// exactly once, and that invalid cursors are harmless.
func TestScanOnce(t *testing.T) {
	s := NewSet()
	for i := range 10_000 {
		s.Add(text(i))
	}
	seen := map[string]int{}
	for cursor, begun := uint64(0), false; cursor != 0 || !begun; begun = true {
		cursor = s.Scan(cursor, 10, func(member []byte) { seen[string(member)]++ })
	}
	for i := range 10_000 {
		if n := seen[string(text(i))]; n != 1 {
			t.Fatalf("%q was seen %d times, want once", text(i), n)
		}
	}
	for shift := range 64 {
		s.Scan(1<<shift, 10, func([]byte) {})
		s.Scan(^uint64(0)>>shift, 10, func([]byte) {})
	}
}

// TestRandomIsUniform checks with a chi-squared test that Random returns all
// members equally often. It uses sets that have grown and shrunk.
func TestRandomIsUniform(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, size := range []int{1, 3, 30, 300, 2000} {
		for _, shrunk := range []bool{false, true} {
			s := NewSet()
			for i := range size * 8 {
				s.Add(text(i))
				if !shrunk && i == size-1 {
					break
				}
			}
			for i := size; shrunk && i < size*8; i++ {
				s.Remove(text(i))
			}
			const each = 200
			drawn := map[string]int{}
			for range size * each {
				drawn[string(s.Random(random.Uint64()))]++
			}
			sum := 0.0
			for i := range size {
				off := float64(drawn[string(text(i))] - each)
				sum += off * off / each
			}
			if limit := float64(size) + 8*float64(1+size)/float64(1+size/30); size > 1 && sum > max(limit, float64(size)*1.5) {
				t.Errorf("%d members, shrunk %v: chi-squared is %.0f, too high for a uniform distribution", size, shrunk, sum)
			}
		}
	}
}

// TestRoomIsReused makes many changes to a hash. Afterwards, the hash may use
// at most 20% more memory than a new one with the same content.
func TestRoomIsReused(t *testing.T) {
	testkit.Long(t)
	const fields, changes = 20_000, 200_000
	random := rand.New(rand.NewPCG(5, 6))
	fill := bytes.Repeat([]byte("v"), 200)
	for _, test := range []struct {
		name   string
		change func(h *Hash, i int)
	}{
		{"values that change length", func(h *Hash, _ int) {
			h.Set(text(random.IntN(fields)), fill[:random.IntN(100)])
		}},
		{"values that grow", func(h *Hash, i int) {
			h.Set(text(random.IntN(fields)), fill[:i*200/changes])
		}},
		{"fields that come and go", func(h *Hash, i int) {
			h.Delete(text(i))
			h.Set(text(i+fields), fill[:random.IntN(50)])
		}},
		{"half of the fields deleted", func(h *Hash, _ int) {
			if h.Len() > fields/2 {
				h.Delete(text(random.IntN(fields)))
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := NewHash()
			for i := range fields {
				h.Set(text(i), fill[:i%100])
			}
			for i := range changes {
				test.change(h, i)
			}
			h.check(t)
			fresh := NewHash()
			h.Each(func(field, value []byte) bool { return fresh.Set(field, value) })
			ratio := float64(h.Bytes()) / float64(fresh.Bytes())
			t.Logf("%d fields: %.3f times the size of a new hash", h.Len(), ratio)
			if ratio > 1.2 {
				t.Errorf("the hash uses %d bytes, %.2f times as much as a new one; want at most 1.2", h.Bytes(), ratio)
			}
		})
	}
}

// TestMemoryPerMember checks the memory overhead per member.
func TestMemoryPerMember(t *testing.T) {
	s, textBytes := NewSet(), 0
	for _, size := range []int{200, 1000, 10_000, 100_000, 140_000, 200_000} {
		for s.Len() < size {
			member := fmt.Appendf(nil, "member:%08d", s.Len())
			textBytes += len(member)
			s.Add(member)
		}
		over := float64(s.Bytes()-int64(textBytes)) / float64(size)
		t.Logf("%d members: %.1f bytes of overhead each", size, over)
		if over > 16 {
			t.Errorf("%d members: %.1f bytes of overhead each, want at most 16", size, over)
		}
	}
}

func TestLookupsAllocateNothing(t *testing.T) {
	h := NewHash()
	for i := range 1000 {
		h.Set(text(i), []byte("value"))
	}
	field, value := text(7), []byte("other")
	if n := testing.AllocsPerRun(100, func() {
		h.Set(field, value)
		if got, ok := h.Get(field); !ok || string(got) != "other" {
			t.Fatal("Get does not return the value that was set")
		}
		h.Scan(0, 10, func([]byte, []byte) {})
		h.Random(1)
		h.Delete(field)
		h.Set(field, value)
	}); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}
