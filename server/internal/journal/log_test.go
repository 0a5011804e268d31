package journal

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
)

// drain reads all bytes that are available now.
func drain(r *Reader) (all []byte) {
	for p := r.Next(); len(p) > 0; p = r.Next() {
		all = append(all, p...)
	}
	return all
}

// pattern returns n bytes for the given offset. Each byte depends on its own
// offset, so that a wrong byte can be recognised.
func pattern(offset int64, n int) []byte {
	p := make([]byte, n)
	for i := range p {
		p[i] = byte((offset + int64(i)) * 31 >> 3)
	}
	return p
}

func TestReadersSeeEveryByteOnce(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const begin = 12345
	l := New(begin, 0)
	early := l.ReadOn()
	var read []byte
	for l.End() < begin+5*blockBytes {
		if end := l.Append(pattern(l.End(), random.IntN(3000))); end != l.End() {
			t.Fatalf("Append returned %d, but End returned %d", end, l.End())
		}
		if random.IntN(3) == 0 {
			read = append(read, drain(early)...)
		}
	}
	l.Append(pattern(l.End(), 3*blockBytes)) // longer than a block
	read = append(read, drain(early)...)
	if want := pattern(begin, int(l.End()-begin)); !bytes.Equal(read, want) {
		t.Fatalf("the %d bytes read differ from the %d bytes appended", len(read), len(want))
	}
	if early.Offset() != l.End() {
		t.Errorf("the reader is at %d, the log ends at %d", early.Offset(), l.End())
	}
}

func TestBacklogSize(t *testing.T) {
	const keep = 100_000
	l := New(0, keep)
	for range 50 {
		l.Append(pattern(l.End(), 10_007))
	}
	if got := l.End() - l.Start(); got != keep {
		t.Errorf("the backlog has %d bytes, want %d", got, keep)
	}
	for _, offset := range []int64{l.Start(), l.Start() + 1, l.End() - 1, l.End()} {
		r, ok := l.ReadFrom(offset)
		if !ok || r.Offset() != offset {
			t.Fatalf("offset %d cannot be read", offset)
		}
		if got := drain(r); !bytes.Equal(got, pattern(offset, int(l.End()-offset))) {
			t.Errorf("the bytes read from offset %d differ from those appended", offset)
		}
	}
	for _, offset := range []int64{l.Start() - 1, l.End() + 1} {
		if _, ok := l.ReadFrom(offset); ok {
			t.Errorf("offset %d can be read, although the log covers offsets %d to %d", offset, l.Start(), l.End())
		}
	}
	l.Keep(10)
	if got := l.End() - l.Start(); got != 10 {
		t.Errorf("the backlog has %d bytes, want 10", got)
	}
	l.Reset(7)
	if l.Start() != 7 || l.End() != 7 {
		t.Errorf("after Reset the log covers offsets %d to %d, want 7 to 7", l.Start(), l.End())
	}
}

func TestNextUntilStopsAtEnd(t *testing.T) {
	l := New(5, 0)
	r := l.ReadOn()
	l.Append(pattern(5, 2*blockBytes))
	var read []byte
	for _, end := range []int64{0, 5, 6, 100, 50, blockBytes, blockBytes + 5, blockBytes + 6, l.End(), l.End() + 1} {
		for p := r.NextUntil(end); len(p) > 0; p = r.NextUntil(end) {
			read = append(read, p...)
		}
		if want := min(l.End(), max(r.Offset(), end)); r.Offset() != want || int64(5+len(read)) != want {
			t.Fatalf("read until %d: the reader is at %d and has read %d bytes", end, r.Offset(), len(read))
		}
	}
	if !bytes.Equal(read, pattern(5, 2*blockBytes)) {
		t.Error("the bytes read differ from those appended")
	}
}

func TestWritersAndReadersAtOnce(t *testing.T) {
	l := New(0, 0)
	const writers, each = 4, 2000
	reader := l.ReadOn()
	var writing sync.WaitGroup
	for range writers {
		writing.Go(func() {
			for range each {
				l.Append([]byte("0123456789"))
			}
		})
	}
	var read []byte
	for len(read) < writers*each*10 {
		read = append(read, reader.Next()...)
	}
	writing.Wait()
	if !bytes.Equal(read, bytes.Repeat([]byte("0123456789"), writers*each)) {
		t.Error("the bytes of different writers are interleaved; want each Append to be atomic")
	}
}

// TestReadersWaitForCopies lets goroutines append records of many sizes, some
// longer than a block. Whenever a reader reads up to End, it must get whole
// records, each at the offset that Append has returned.
func TestReadersWaitForCopies(t *testing.T) {
	const writers, each = 8, 300
	l := New(0, 0)
	reader := l.ReadOn()
	var placed sync.Map // the writer of a record, by the offset of its end
	var writing sync.WaitGroup
	for i := range writers {
		random := rand.New(rand.NewPCG(uint64(i), 3))
		writing.Go(func() {
			for range each {
				record := append(bytes.Repeat([]byte{'a' + byte(i)}, 1+random.IntN(1<<random.IntN(18))), '\n')
				placed.Store(l.AppendIn(i/2, record), record[0]) // two goroutines want the same lane
			}
		})
	}
	read := make(map[int64]byte)
	for len(read) < writers*each {
		runtime.Gosched()
		at, end := reader.Offset(), l.End()
		var text []byte
		for p := reader.NextUntil(end); len(p) > 0; p = reader.NextUntil(end) {
			text = append(text, p...)
		}
		for record := range bytes.Lines(text) {
			if record[len(record)-1] != '\n' || bytes.Count(record, record[:1]) != len(record)-1 {
				t.Fatalf("the record at offset %d is incomplete", at)
			}
			at += int64(len(record))
			read[at] = record[0]
		}
	}
	writing.Wait()
	for end, got := range read {
		if want, _ := placed.Load(end); want != got {
			t.Fatalf("the record that ends at %d is of writer %v, want %v", end, got, want)
		}
	}
}
