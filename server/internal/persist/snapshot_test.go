package persist

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// traffic is a node whose clock changes keys whenever it is read. A snapshot
// reads the clock before each slot.
type traffic struct {
	*node
	random *rand.Rand
	steps  int
}

func (w *traffic) clock() int64 {
	w.steps++
	w.step()
	return nowMillis
}

// step changes up to three keys in one transaction.
func (w *traffic) step() {
	var keys []string
	for range 1 + w.random.IntN(3) {
		keys = append(keys, "key:"+strconv.Itoa(w.random.IntN(3000)))
	}
	text := strings.Repeat(strconv.Itoa(w.random.IntN(1000)), w.random.IntN(100))
	how := w.random.IntN(6)
	w.change(keys, func(t store.Table, key []byte) {
		e, _ := t.Peek(key)
		large, isHash := e.Object.(*value.Hash)
		switch {
		case how == 0:
			t.Delete(key)
		case how == 1:
			t.SetExpiry(key, nowMillis+1+int64(len(text)))
		case isHash: // change the hash in place
			large.Set([]byte(text), key)
			t.Changed(key)
		case how == 2:
			large = value.NewHash()
			large.Set(key, []byte(text))
			t.Set(key, store.Entry{Type: store.Hash, Object: large})
		default:
			t.Set(key, store.Entry{Type: store.String, Value: []byte(text)})
		}
	})
}

// TestSnapshotIsOfOneMoment changes data before nearly every slot is written,
// often in several slots at once. The snapshot must not contain these changes.
func TestSnapshotIsOfOneMoment(t *testing.T) {
	for seed := range uint64(2) {
		w := &traffic{node: newNode(), random: rand.New(rand.NewPCG(seed, 0))}
		for range 10_000 {
			w.step()
		}
		for _, queueBytes := range []int64{0, 1} { // first in memory, then in the temporary file
			want := w.contents()
			w.steps = 0
			s := w.snapshotter()
			var file bytes.Buffer
			begin := func() { s.config.NowMillis = w.clock }
			if err := s.Write(t.Context(), &file, SnapshotOptions{At: begin, QueueBytes: queueBytes}); err != nil {
				t.Fatal(err)
			}
			if got := load(t, &file).contents(); !maps.Equal(got, want) {
				t.Fatalf("seed %d: the file (%d keys) differs from the data when the snapshot began (%d keys)", seed, len(got), len(want))
			}
			if w.steps < 500 || maps.Equal(w.contents(), want) {
				t.Fatalf("seed %d: too few changes during the snapshot (%d steps)", seed, w.steps)
			}
		}
	}
}

// TestSnapshotAmongWriters is meant for the race detector. Several goroutines
// change keys in several slots during a snapshot.
func TestSnapshotAmongWriters(t *testing.T) {
	n := newNode()
	const writers, keys = 3, 200
	var keysOf [writers][]string
	var steps [writers]int // number of steps of each writer; guarded by the slots that the writer locks
	write := func(w int) {
		first := true
		n.change(keysOf[w], func(t store.Table, key []byte) {
			if first {
				steps[w]++
				first = false
			}
			t.Set(key, store.Entry{Type: store.String, Value: []byte(strconv.Itoa(steps[w]))})
		})
	}
	for w := range writers {
		for i := range keys {
			keysOf[w] = append(keysOf[w], fmt.Sprintf("{%d-%d}%d", w, i%5, i))
		}
		write(w)
	}
	done := make(chan struct{})
	var writing sync.WaitGroup
	for w := range writers {
		writing.Go(func() {
			for {
				select {
				case <-done:
					return
				default:
					write(w)
				}
			}
		})
	}
	s := n.snapshotter()
	for range 3 {
		var then [writers]int
		var file bytes.Buffer
		if err := s.Write(t.Context(), &file, SnapshotOptions{At: func() { then = steps }}); err != nil {
			t.Fatal(err)
		}
		got := load(t, &file)
		for w := range writers {
			got.change(keysOf[w], func(table store.Table, key []byte) {
				if e, _ := table.Peek(key); string(e.Value) != strconv.Itoa(then[w]) {
					t.Errorf("%s = %q, want %d, its value when the snapshot began", key, e.Value, then[w])
				}
			})
		}
	}
	close(done)
	writing.Wait()
}

// fullDisk is a writer that accepts a limited number of bytes. room is how many
// it still accepts.
type fullDisk struct{ room int }

var errFull = errors.New("no space left on device")

func (d *fullDisk) Write(p []byte) (int, error) {
	d.room -= len(p)
	if d.room < 0 {
		return 0, errFull
	}
	return len(p), nil
}

func TestSnapshotThatCannotBeWritten(t *testing.T) {
	n := newNode()
	for i := range 10_000 {
		n.change([]string{strconv.Itoa(i)}, func(t store.Table, key []byte) {
			t.Set(key, store.Entry{Type: store.String, Value: bytes.Repeat(key, 20)})
		})
	}
	s := n.snapshotter()
	if err := s.Write(t.Context(), &fullDisk{100_000}, SnapshotOptions{}); !errors.Is(err, errFull) {
		t.Errorf("Write to a full disk = %v, want errFull", err)
	}
	if n.preserver != nil {
		t.Error("commands still preserve old values for a snapshot that has failed")
	}
	var file bytes.Buffer
	if err := s.Write(t.Context(), &file, SnapshotOptions{}); err != nil || len(load(t, &file).contents()) != 10_000 {
		t.Errorf("the snapshot after the failed one also failed or is incomplete: %v", err)
	}
}
