package value

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/store"
)

// entry is a stream entry in the tests' slice-based model.
type entry struct {
	id    rdb.StreamID
	pairs string
}

// read returns the entries of a stream between two IDs.
func read(s *Stream, from, to rdb.StreamID, reverse bool) (all []entry) {
	for i := s.Between(from, to, reverse); i.Next(); {
		e := entry{id: i.ID}
		if i.ID.Seq%3 != 0 { // leave out the fields of some entries
			e.pairs = fields(&i)
		}
		all = append(all, e)
	}
	return all
}

func fields(i *StreamIterator) string {
	var b strings.Builder
	for i.Fields > 0 {
		name, text := i.Field()
		fmt.Fprintf(&b, "%s=%s ", name.Append(nil), text.Append(nil))
	}
	return b.String()
}

// within returns the entries of the model between two IDs.
func within(model []entry, from, to rdb.StreamID, reverse bool) (all []entry) {
	for _, e := range model {
		if e.id.Compare(from) >= 0 && e.id.Compare(to) <= 0 {
			if e.id.Seq%3 == 0 {
				e.pairs = ""
			}
			all = append(all, e)
		}
	}
	if reverse {
		slices.Reverse(all)
	}
	return all
}

// checkBytes checks the size that the stream reports.
func (s *Stream) checkBytes(t *testing.T) {
	t.Helper()
	sum := int64(0)
	for _, n := range s.nodes {
		sum += int64(cap(n.lp))
	}
	for _, g := range s.groups {
		sum += g.size()
	}
	if sum != s.bytes {
		t.Fatalf("the stream accounts for %d bytes, want %d", s.bytes, sum)
	}
}

// restored returns a copy of s, made by a round trip through DUMP and RESTORE.
func restored(t *testing.T, s *Stream) *Stream {
	t.Helper()
	e, err := ReadDump(AppendDump(nil, store.Entry{Type: store.Stream, Object: s}), new(Limits))
	if err != nil {
		t.Fatal(err)
	}
	return e.Object.(*Stream)
}

func TestStreamMatchesSliceModel(t *testing.T) {
	for seed := range uint64(6) {
		r := rand.New(rand.NewPCG(seed, 0))
		limits := &Limits{StreamNodeEntries: int(seed%3) * 70, StreamNodeBytes: int(seed%2) * 300}
		s, last := NewStream(), rdb.StreamID{}
		var model []entry
		some := func() rdb.StreamID {
			if len(model) == 0 || r.IntN(4) == 0 {
				return rdb.StreamID{Millis: r.Uint64N(last.Millis + 2), Seq: r.Uint64N(5)}
			}
			return model[r.IntN(len(model))].id
		}
		for step := range 6000 {
			switch r.IntN(12) {
			case 0:
				id := some()
				at := slices.IndexFunc(model, func(e entry) bool { return e.id == id })
				if s.Delete(id) != (at >= 0) {
					t.Fatalf("seed %d, step %d: Delete(%v) returns the wrong result", seed, step, id)
				}
				if at >= 0 {
					model = slices.Delete(model, at, at+1)
				}
			case 1:
				from, to, reverse := some(), some(), r.IntN(2) == 0
				if got, want := read(s, from, to, reverse), within(model, from, to, reverse); !slices.Equal(got, want) {
					t.Fatalf("seed %d, step %d: Between(%v, %v, %v) =\n%v, want\n%v", seed, step, from, to, reverse, got, want)
				}
			case 2:
				if r.IntN(20) > 0 {
					continue
				}
				trim := StreamTrim{ByID: r.IntN(2) == 0, Keep: r.Int64N(int64(len(model) + 1)), From: some()}
				before := len(model)
				if trim.ByID {
					model = slices.DeleteFunc(model, func(e entry) bool { return e.id.Compare(trim.From) < 0 })
				} else {
					model = model[before-int(trim.Keep):]
				}
				if removed := s.Trim(trim); removed != before-len(model) {
					t.Fatalf("seed %d, step %d: Trim(%+v) = %d, want %d", seed, step, trim, removed, before-len(model))
				}
			case 3:
				if r.IntN(50) == 0 {
					s = restored(t, s)
				} else if r.IntN(50) == 0 {
					s = s.Clone()
				}
			default:
				last.Seq += 1 + r.Uint64N(3)
				if r.IntN(3) == 0 {
					last = rdb.StreamID{Millis: last.Millis + 1 + r.Uint64N(300), Seq: r.Uint64N(3)}
				}
				e, pairs := entry{id: last}, [][]byte(nil)
				for field := range 1 + r.IntN(3) {
					name, text := fmt.Sprint("f", field+r.IntN(2)*r.IntN(2)), strings.Repeat("1", r.IntN(30))
					pairs = append(pairs, []byte(name), []byte(text))
					e.pairs += name + "=" + text + " "
				}
				s.Add(last, pairs, limits)
				model = append(model, e)
			}
			s.checkBytes(t)
			if s.Len() != len(model) {
				t.Fatalf("seed %d, step %d: %d entries, want %d", seed, step, s.Len(), len(model))
			}
			if len(model) > 0 && (s.First != model[0].id || s.LastEntry() != model[len(model)-1].id) {
				t.Fatalf("seed %d, step %d: IDs range from %v to %v, want %v to %v", seed, step, s.First, s.LastEntry(), model[0].id, model[len(model)-1].id)
			}
		}
	}
}

func TestStreamGroupMatchesMapModel(t *testing.T) {
	type delivery struct {
		to    string
		count uint64
	}
	r := rand.New(rand.NewPCG(1, 2))
	s := NewStream()
	g := s.AddGroup([]byte("g"), rdb.StreamID{}, 0)
	model := map[uint64]delivery{}
	for step := range 60_000 {
		seq, name := r.Uint64N(uint64(1+step/4)), fmt.Sprint("c", r.IntN(4))
		switch n := r.IntN(1000); {
		case n < 600:
			c := g.Consumer([]byte(name))
			if c == nil {
				c = g.AddConsumer([]byte(name), 1)
			}
			g.Deliver(rdb.StreamID{Seq: seq}, c, 5, uint64(n))
			model[seq] = delivery{name, uint64(n)}
		case n < 998:
			if _, there := model[seq]; g.Acknowledge(rdb.StreamID{Seq: seq}) != there {
				t.Fatalf("step %d: Acknowledge(%d) returns the wrong result", step, seq)
			}
			delete(model, seq)
		case n == 998:
			before := len(model)
			maps.DeleteFunc(model, func(_ uint64, d delivery) bool { return d.to == name })
			if removed := g.RemoveConsumer([]byte(name)); removed != before-len(model) {
				t.Fatalf("step %d: %d pending entries of %s, want %d", step, removed, name, before-len(model))
			}
		case n == 999:
			s = restored(t, s)
			if r.IntN(2) == 0 {
				s = s.Clone()
			}
			g = s.Group([]byte("g"))
		}
		s.checkBytes(t)
		if step%500 != 0 {
			continue
		}
		var seqs []uint64
		g.EachPending(rdb.StreamID{}, nil, func(d *Delivery) bool {
			seqs = append(seqs, d.ID.Seq)
			if want := model[d.ID.Seq]; want != (delivery{g.Owner(d).Name, d.Count}) {
				t.Fatalf("step %d: pending entry %d is %v, want %v", step, d.ID.Seq, d, want)
			}
			return true
		})
		if !slices.Equal(seqs, slices.Sorted(maps.Keys(model))) || g.Pending() != len(model) {
			t.Fatalf("step %d: %d pending entries, want %d in order", step, len(seqs), len(model))
		}
		owned := 0
		for _, c := range g.Consumers() {
			g.EachPending(rdb.StreamID{Seq: seq}, c, func(d *Delivery) bool {
				if g.Owner(d) != c || d.ID.Seq < seq {
					t.Fatalf("step %d: EachPending for %s visited %v, which has a different owner or too low an ID", step, c.Name, d)
				}
				return true
			})
			owned += c.Pending()
		}
		if owned != len(model) {
			t.Fatalf("step %d: the consumers have %d pending entries, want %d", step, owned, len(model))
		}
	}
}

// FuzzStream corrupts the DUMP payload of a stream. The payload must either be
// rejected or yield a consistent stream.
func FuzzStream(f *testing.F) {
	s := NewStream()
	for i := range uint64(5) {
		s.Add(rdb.StreamID{Millis: 1 + i/2, Seq: i}, [][]byte{[]byte("f"), []byte("v"), []byte("g"), []byte("17")}, &Limits{StreamNodeEntries: 3})
	}
	s.Delete(rdb.StreamID{Millis: 2, Seq: 2})
	g := s.AddGroup([]byte("g"), rdb.StreamID{Millis: 2, Seq: 3}, 3)
	g.Deliver(rdb.StreamID{Millis: 1, Seq: 1}, g.AddConsumer([]byte("c"), 7), 8, 9)
	d := rdb.BeginDump(nil, rdb.TypeStream2)
	encodeStream(&d.Encoder, s)
	f.Add(byte(rdb.TypeStream2), d.Data[1:])
	f.Fuzz(func(t *testing.T, kind byte, body []byte) {
		payload := rdb.AppendPayload(nil, rdb.Type(kind), 11, body)
		e, err := ReadDump(payload, new(Limits))
		s, ok := e.Object.(*Stream)
		if err != nil || !ok {
			return
		}
		s.checkBytes(t)
		all := read(s, rdb.StreamID{}, rdb.MaxStreamID, false)
		back := read(s, rdb.StreamID{}, rdb.MaxStreamID, true)
		slices.Reverse(back)
		if len(all) != s.Len() || !slices.Equal(all, back) {
			t.Fatalf("Len and iteration disagree: Len is %d, forwards gives %v, backwards %v", s.Len(), all, back)
		}
		s.Trim(StreamTrim{Keep: 1})
		s.Add(rdb.MaxStreamID, [][]byte{nil, nil}, new(Limits))
		for _, g := range s.Groups() {
			g.EachPending(rdb.StreamID{}, nil, func(d *Delivery) bool { return g.Owner(d) != nil })
		}
	})
}
