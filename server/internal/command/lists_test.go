package command

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/listpack"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

func TestPackedPushesAndPopsAllocateNothing(t *testing.T) {
	b := newTestContext(t, nil)
	for _, lines := range [][]string{
		{"RPUSH k a bb 123", "LPOP k", "LPOP k", "RPOP k"}, // the first command creates the key, and the last one deletes it
		{"LPUSH full x", "RPOP full"},
		{"RPUSH full x", "LPOP full"},
		{"RPUSH full 12ab", "LPOP full 1"},
		{"LMOVE full full LEFT RIGHT"},
		{"LMOVE full other{full} LEFT RIGHT", "LMOVE other{full} full RIGHT LEFT"},
		{"LINDEX full 5", "LRANGE full 0 -1", "LPOS full nope", "LLEN full", "LSET full 3 y", "LSET full 3 zz"},
	} {
		b.run("RPUSH full 1 2 3 4 5 6 7 8 9 ten eleven")
		b.expectNoAllocations(lines...)
		b.run("DEL full k")
	}
}

// TestListsGrowAndShrink checks that a list starts packed, becomes large as it
// grows, and is packed again as it shrinks.
func TestListsGrowAndShrink(t *testing.T) {
	const repackedListBytes = 512
	b := newTestContext(t, nil)
	entry := func() store.Entry {
		s := b.Store.Count().Of([]byte("k"))
		defer b.Store.Unlock(s)
		e, _ := b.Store.Lock(s, b.NowMillis).Peek([]byte("k"))
		return e
	}
	text := strings.Repeat("t", 100)
	for i := 1; ; i++ {
		b.run("RPUSH k " + text)
		e := entry()
		if large := e.Object != nil; large != (listpack.EmptyBytes+103*i > value.PackedListBytes) {
			t.Fatalf("%d elements: large is %v, want the opposite", i, large)
		} else if large {
			break
		}
	}
	b.run("PEXPIREAT k 2000000")
	for n := value.PackedListBytes/103 + 1; n > 0; n-- {
		b.run("LPOP k")
		e := entry()
		if large := e.Object != nil; large != (listpack.EmptyBytes+103*(n-1) > repackedListBytes) && n > 1 {
			t.Fatalf("%d elements left: large is %v, want the opposite", n-1, large)
		}
		if n > 1 && e.ExpireAtMillis != 2_000_000 {
			t.Fatalf("%d elements left: the key expires at %d, want 2000000", n-1, e.ExpireAtMillis)
		}
	}
	b.expect("EXISTS k", ":0\r\n")
}

func BenchmarkLists(b *testing.B) {
	for _, test := range []struct {
		name     string
		elements int
		lines    []string
	}{
		{"packed/LPUSH+RPOP", 10, []string{"LPUSH k elementelement", "RPOP k"}},
		{"packed1700/LPUSH+RPOP", 100, []string{"LPUSH k elementelement", "RPOP k"}},
		{"large/LPUSH+RPOP", 10000, []string{"LPUSH k elementelement", "RPOP k"}},
		{"packed/LRANGE", 100, []string{"LRANGE k 0 99"}},
		{"large/LRANGE", 10000, []string{"LRANGE k 5000 5099"}},
		{"large/LINDEX", 10000, []string{"LINDEX k 5000"}},
	} {
		b.Run(test.name, func(b *testing.B) {
			x := newTestContext(b, nil)
			for i := range test.elements {
				x.run(fmt.Sprintf("RPUSH k element-%06d", i))
			}
			x.benchmark(b, test.lines...)
		})
	}
}

// BenchmarkGoSliceQueue measures a Go slice that is used as a queue. The
// benchmarks of the list commands can be compared with it.
func BenchmarkGoSliceQueue(b *testing.B) {
	var queue [][]byte
	for range 100 {
		queue = append(queue, []byte("elementelement"))
	}
	b.ReportAllocs()
	for b.Loop() {
		queue = append(queue, []byte("elementelement"))
		queue = queue[1:]
	}
}
