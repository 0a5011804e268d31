package hyperloglog

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"
)

// add adds an element as PFADD does.
func add(t testing.TB, s, element []byte, maxSparseBytes int) []byte {
	t.Helper()
	spot, lacks, err := Lacks(s, MarkOf(element))
	if err == nil && lacks {
		s, err = Put(s, spot, maxSparseBytes)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestCount adds numbers to a sketch that stays sparse as long as possible and
// to a dense one. Both must give the same estimate, which must be close to the
// true count.
func TestCount(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	sparseSketch := AppendNew(nil)
	denseSketch, err := Densify(AppendNew(nil))
	if err != nil {
		t.Fatal(err)
	}
	var all Registers
	checkpoint := 1
	for n := 1; n <= 100_000; n++ {
		element := binary.LittleEndian.AppendUint64(nil, random.Uint64())
		sparseSketch, denseSketch = add(t, sparseSketch, element, denseBytes), add(t, denseSketch, element, 0)
		if n != checkpoint {
			continue
		}
		checkpoint *= 10
		a, errA := Count(sparseSketch)
		b, errB := Count(denseSketch)
		all = Registers{}
		if err := all.Merge(sparseSketch); err != nil {
			t.Fatal(err)
		}
		if c := all.Count(); errA != nil || errB != nil || a != b || a != c {
			t.Fatalf("%d elements: sparse %d (%v), dense %d (%v), merged %d", n, a, errA, b, errB, c)
		}
		if deviation := 1.04 / math.Sqrt(registers); math.Abs(float64(a)-float64(n)) > 5*deviation*float64(n) {
			t.Errorf("%d elements are counted as %d", n, a)
		}
	}
	if !IsDense(sparseSketch) {
		t.Error("the sketch is still sparse after 100,000 elements; want dense")
	}
}

// TestAbsorb compares a union of sketches with a sketch of all elements.
func TestAbsorb(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for _, size := range []int{0, 1, 10, 300, 20_000} {
		both, a, b := AppendNew(nil), AppendNew(nil), AppendNew(nil)
		for range size {
			element := binary.LittleEndian.AppendUint64(nil, random.Uint64())
			both = add(t, both, element, 3000)
			if random.IntN(2) == 0 {
				a = add(t, a, element, 3000)
			} else {
				b = add(t, b, element, 3000)
			}
		}
		var all Registers
		if all.Merge(a) != nil || all.Merge(b) != nil {
			t.Fatal("Merge rejected a valid sketch as corrupt")
		}
		union, err := Absorb(a, &all, IsDense(b), 3000)
		if err != nil {
			t.Fatal(err)
		}
		want, _ := Count(both)
		if got, err := Count(union); err != nil || got != want {
			t.Errorf("%d elements: the union has %d (%v), want %d", size, got, err, want)
		}
		if _, cached := Cached(union); cached {
			t.Error("the union still has the cached count of one of its inputs")
		}
	}
}

// FuzzSketch counts, merges and adds to sparse sketches with arbitrary runs.
func FuzzSketch(f *testing.F) {
	s := AppendNew(nil)
	f.Add(s[headerBytes:], []byte("element"))
	for n := range byte(200) {
		s = add(f, s, []byte{n}, 3000)
	}
	f.Add(s[headerBytes:], []byte("element"))
	f.Add([]byte{longZeros}, []byte("x"))
	f.Fuzz(func(t *testing.T, runs, element []byte) {
		s := append(AppendNew(nil)[:headerBytes], runs...)
		if !IsSketch(s) {
			t.Fatal("IsSketch = false for a valid sparse header, want true")
		}
		_ = Runs(s)
		_, errCount := Count(s)
		var all Registers
		errMerge := all.Merge(s)
		if errCount == nil && errMerge != nil {
			t.Errorf("Count succeeded, but Merge failed: %v", errMerge)
		}
		spot, lacks, err := Lacks(s, MarkOf(element))
		if err != nil || !lacks {
			return
		}
		if s, err = Put(s, spot, 3000); err == nil && errCount == nil {
			if _, err := Count(s); err != nil {
				t.Errorf("valid sketch %x became corrupt when %x was added: %v", runs, element, err)
			}
			if _, lacks, err := Lacks(s, MarkOf(element)); lacks || err != nil {
				t.Errorf("%x lacks %x after it was added: %v", s, element, err)
			}
		}
	})
}

func BenchmarkLacksSparse(b *testing.B) {
	s := AppendNew(nil)
	for n := uint32(0); len(s) < 2900; n++ {
		s = add(b, s, binary.LittleEndian.AppendUint32(nil, n), 3000)
	}
	element := []byte("element:000000")
	for n := 0; b.Loop(); n++ {
		binary.LittleEndian.PutUint32(element[8:], uint32(n))
		if _, _, err := Lacks(s, MarkOf(element)); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkCountDense(b *testing.B) {
	s, _ := Densify(AppendNew(nil))
	for n := range uint32(100_000) {
		s = add(b, s, binary.LittleEndian.AppendUint32(nil, n), 3000)
	}
	for b.Loop() {
		if _, err := Count(s); err != nil {
			b.Fatal(err)
		}
	}
}

// TestRunsBeyondTheLastRegister appends runs to a sparse sketch, as a user can
// do with APPEND. Since the fix for CVE-2025-32023, Redis refuses to convert
// such a sketch.
func TestRunsBeyondTheLastRegister(t *testing.T) {
	for _, more := range []string{"\x80", "\x00", "\x40\x00"} {
		if _, err := Densify(append(AppendNew(nil), more...)); err != ErrCorrupt {
			t.Errorf("Densify of a sketch with %q appended: got %v, want %v", more, err, ErrCorrupt)
		}
	}
}
