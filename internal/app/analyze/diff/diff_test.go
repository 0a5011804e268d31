package diff

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/size"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

var monday = time.Date(2026, 3, 2, 3, 0, 0, 0, time.UTC)

// measured returns a key of a running server, whose size has a standard error.
func measured(name string, bytes uint64, deviation float64) keyset.Key {
	return keyset.Key{Text: []byte(name), Count: 1, Bytes: bytes, HasBytes: true, BytesVariance: deviation * deviation}
}

func jobs(n int) (keys []keyset.Key) {
	for i := range n {
		keys = append(keys, measured(fmt.Sprint("job:", i), 1000, 0))
	}
	return keys
}

// compare compares two readings of a server, which are a week apart.
func compare(t *testing.T, before, after []keyset.Key, o Options) *Report {
	t.Helper()
	read := func(r *Reading, keys []keyset.Key, at time.Time) *Reading {
		note := keyset.Note{Format: keyset.Live, Period: keyset.Period{FromMicros: at.UnixMicro(), ToMicros: at.UnixMicro()}}
		s := &keyset.Summary{HasBytes: true, Inputs: []keyset.Note{note}}
		visit := r.Visit()
		for i := range keys {
			k := &keys[i]
			visit(k)
			s.Keys++
			s.Bytes += k.Bytes
			s.BytesVariance += k.BytesVariance
			s.Bins.Keys[slot.CRC16(k.Text)]++
			s.Bins.Bytes[slot.CRC16(k.Text)] += k.Bytes
		}
		r.Summary = s
		return r
	}
	older := read(NewReading(), before, monday)
	r, err := New(older, read(older.Next(), after, monday.AddDate(0, 0, 7)), o)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTheErrorOfASampleIsNoGrowth(t *testing.T) {
	withBoard := func(jobCount int, bytes uint64) []keyset.Key {
		return append(jobs(jobCount), measured("board", bytes, 1e6))
	}
	for _, test := range []struct {
		name   string
		after  []keyset.Key
		growth float64
		kinds  int
	}{
		{"within the error", withBoard(100, 103e6), 0, 0},
		{"a small leak beside it", withBoard(130, 103e6), 30_000, 1},
		{"beyond the error", withBoard(100, 110e6), 10e6, 1},
	} {
		r := compare(t, withBoard(100, 100e6), test.after, Options{Owners: slot.Even(slot.DefaultCount, make([]slot.Node, 2))})
		if r.Growth != test.growth || len(r.Kinds) != test.kinds || r.Nodes[0].Growth+r.Nodes[1].Growth != test.growth {
			t.Errorf("%s: %+v", test.name, r)
		}
	}
}

// TestASampleOfNamesIsNoGrowth has more names than a collector holds, and reads them in
// two orders.
func TestASampleOfNamesIsNoGrowth(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(1, 46))
	var keys []keyset.Key
	for i := range prefixtree.MaxForms + 30_000 {
		name := []byte("user:")
		for range 8 {
			name = append(name, byte('g'+random.IntN(20)))
		}
		keys = append(keys, measured(string(name)+[]string{":cart", ":seen", ":feed"}[i%3], uint64(50+random.IntN(900)), 0))
	}
	reversed := slices.Clone(keys)
	slices.Reverse(reversed)
	if r := compare(t, keys, append(reversed, jobs(5)...), Options{}); r.Growth != 5000 || len(r.Kinds) != 1 || r.Kinds[0].Name != "job:*" {
		t.Errorf("growth %v in %+v", r.Growth, r.Kinds)
	}
}

func TestDates(t *testing.T) {
	o := Options{Node: &size.Node{MemoryBytes: 300_000, Reserve: 0.2}, Overhead: size.Overhead{From: size.Given}}
	text := compare(t, jobs(100), jobs(170), o).Document().Sections[0].Lead[1].Text
	if want := "headroom on 2026-03-16 (7 days after NEW), and is full on 2026-03-22"; !strings.Contains(text, want) {
		t.Errorf("want %q in: %s", want, text)
	}
}

func TestMaxmemoryStandsInForTheNodesMemory(t *testing.T) {
	o := Options{Node: &size.Node{Reserve: 0.3}, Overhead: size.Overhead{From: size.Given}}
	r := compare(t, jobs(100), jobs(170), Options{})
	s := &keyset.Summary{}
	r.New.Servers = []footprint.Server{{Used: 200_000}}
	if err := r.addNodes(s, s, o); err == nil || !strings.Contains(err.Error(), "add --node-memory") {
		t.Errorf("without a maxmemory: %v", err)
	}
	r.New.Servers[0].Limit = 300_000
	if err := r.addNodes(s, s, o); err != nil {
		t.Fatal(err)
	}
	if text, want := r.forecastLines()[0].Text, "(10 days after NEW)"; !strings.Contains(text, want) || strings.Contains(text, "headroom") {
		t.Errorf("want it full %s: %s", want, text)
	}
}

func TestKeysThatComeAndGoAreNoTrend(t *testing.T) {
	got := notableSlots([]float64{900, -900, 100, 0.5}, 100, 0)
	if want := []SlotGrowth{{0, 90}, {2, 10}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
