package rehearse

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/engine"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
	"slotbench/workloads"
	"slotbench/workloads/profile"
)

// silent is a run.Progress that shows nothing.
type silent struct{}

func (silent) Say(string, ...any)              {}
func (silent) Note(string)                     {}
func (silent) Notify(notice.Notice)            {}
func (silent) BeginRun(live.Series)            {}
func (silent) Watch(func() live.Status) func() { return func() {} }
func (silent) IsLog() bool                     { return false }
func (silent) InSeries() bool                  { return false }
func (silent) Show(engine.State)               {}
func (silent) End()                            {}

// plantedKey is a row of a table of keys.
type plantedKey struct {
	name, kind      string
	bytes, elements int
}

// readPlanted reads keys as the source of three nodes.
func readPlanted(t *testing.T, keys []plantedKey) *source {
	t.Helper()
	var table strings.Builder
	table.WriteString("key,type,bytes,elements\n")
	for _, k := range keys {
		fmt.Fprintf(&table, "%s,%s,%d,%d\n", k.name, k.kind, k.bytes, k.elements)
	}
	path := filepath.Join(t.TempDir(), "keys.csv")
	if err := os.WriteFile(path, []byte(table.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	from, err := (&Experiment{Inputs: []string{path}, From: 3, To: 4}).readSource(t.Context(), silent{})
	if err != nil {
		t.Fatal(err)
	}
	return from
}

func near(got, want, share float64) bool { return math.Abs(got-want) <= share*want }

// TestSampleIsAMiniature moves slots that differ from all others: only they hold hashes.
// It counts the plan's volume by brute force, and the sample's from the requests of its preload.
func TestSampleIsAMiniature(t *testing.T) {
	const movingSlots, budget = 2000, 300_000
	var keys []plantedKey
	for i := range 16_000 {
		keys = append(keys, plantedKey{fmt.Sprint("user:", i), "string", 100, 0})
		if cart := fmt.Sprint("cart:", i); slot.Of([]byte(cart)) < movingSlots {
			keys = append(keys, plantedKey{cart, "hash", 1000, 10})
		}
	}
	// The list is larger, but the hash blocks for longer. The largest key stays.
	feed, queue, archive := plantedKey{"{b}feed", "hash", 2 << 20, 30_000}, plantedKey{"{b}queue", "list", 3 << 20, 300}, plantedKey{"archive", "string", 50 << 20, 0}
	from := readPlanted(t, append(keys, feed, queue, archive))
	bigSlot := slot.Of([]byte(feed.name))
	if bigSlot < movingSlots || slot.Of([]byte(archive.name)) < movingSlots {
		t.Fatal("a big key lies among the usual slots")
	}
	moves := []rebalance.SlotMove{{Slot: bigSlot, To: 3}}
	for s := range slot.Slot(movingSlots) {
		moves = append(moves, rebalance.SlotMove{Slot: s, To: 3})
	}
	want := Volume{Slots: movingSlots}
	for _, k := range append(keys, queue) {
		if s := slot.Of([]byte(k.name)); s < movingSlots || s == bigSlot {
			want.add(Volume{Keys: 1, Bytes: float64(k.bytes)})
		}
	}

	s := newSample(from, moves, budget, math.Inf(1))
	if s.rest != want {
		t.Errorf("without the big key, the plan moves %+v; want %+v", s.rest, want)
	}
	if len(s.big) != 1 || s.big[0].Key != feed.name || s.big[0].Elements != 30_000 || s.big[0].Bytes != 2<<20 {
		t.Fatalf("big keys = %+v; want only %+v", s.big, feed)
	}
	built := s.built()
	share := built.Slots / want.Slots
	if built.Bytes > budget || built.Bytes < budget/2 || !near(built.Keys, share*want.Keys, 0.01) || !near(built.Bytes, share*want.Bytes, 0.01) {
		t.Errorf("the sample has %+v; want one share of each of %+v, within %d bytes", built, want, budget)
	}

	spec := profile.FitExcerpts(profile.Shape{Name: "sample"}, s.excerpts, 0)
	w, err := spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	sampled := func(at slot.Slot) bool {
		return slices.ContainsFunc(s.moves, func(m rebalance.SlotMove) bool { return m.Slot == at })
	}
	var written Volume
	for n := range w.Keys() {
		if sampled(slot.Of(w.Key(n))) {
			written.Keys++
		}
	}
	bigBytes := 0.0
	var r request.Request
	for preload := w.Preload(0, 1); preload.Next(&r); {
		if at := slot.Of(w.Key(int64(r.Seq) - 1)); at == bigSlot {
			bigBytes += float64(len(r.Frame))
		} else if sampled(at) {
			written.Bytes += float64(len(r.Frame))
		}
	}
	// Requests also hold the names of commands, keys and fields.
	if !near(written.Keys, built.Keys, 0.02) || written.Bytes < built.Bytes || written.Bytes > 1.3*built.Bytes {
		t.Errorf("the preload writes %+v into the sampled slots; want %+v", written, built)
	}
	if bigBytes < 2<<20 || bigBytes > 1.5*(2<<20) {
		t.Errorf("the preload writes %.0f bytes into the big key's slot; want those of %+v", bigBytes, feed)
	}
}

// TestOnlyBigKeys rehearses a plan whose only slot holds a string above the limit of workloads' values.
func TestOnlyBigKeys(t *testing.T) {
	const bytes = 100 << 20
	from := readPlanted(t, []plantedKey{{"bitmap", "string", bytes, 0}})
	moves := []rebalance.SlotMove{{Slot: slot.Of([]byte("bitmap")), To: 3}}
	s := newSample(from, moves, 1e6, math.Inf(1))
	spec := profile.FitExcerpts(profile.Shape{Name: "sample"}, s.excerpts, 0)
	if _, err := spec.Compile(workloads.Options{Streams: 1}); err != nil || !strings.Contains(spec.Families[0].Shapes, fmt.Sprint(bytes)) {
		t.Errorf("shapes %q, %v; want a string of %d bytes", spec.Families[0].Shapes, err, bytes)
	}
	if small := newSample(from, moves, 1e6, bytes/4); small.big[0].BuiltShare != 0.25 || small.big[0].built(rdb.NewEstimator(rdb.Info{}, true)).Bytes != bytes/4 {
		t.Errorf("with a quarter of the memory, the key is %+v", small.big[0])
	}
}

func TestNodesThatLeave(t *testing.T) {
	for from := 2; from <= 6; from++ {
		s := &source{owners: slot.Even(slot.DefaultCount, make([]slot.Node, from))}
		for to := 1; to < from; to++ {
			o, err := (&Experiment{To: to}).planOptions(s)
			if err != nil || len(o.Remove) != from-to || o.Add != 0 || slices.Min(o.Remove) != to {
				t.Errorf("from %d to %d: %+v, %v; want the last nodes to leave", from, to, o, err)
			}
		}
	}
	joined := slot.Even(slot.DefaultCount, make([]slot.Node, 3))
	joined.Nodes = append(joined.Nodes, slot.Node{})
	if o, err := (&Experiment{To: 5}).planOptions(&source{owners: joined}); err != nil || o.Add != 1 || len(o.Remove) != 0 {
		t.Errorf("to 5 with an empty fourth node: %+v, %v; want one more", o, err)
	}
}
