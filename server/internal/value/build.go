package value

import (
	"errors"

	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/store"
)

// Builder reads the values in an RDB file, and returns them as entries for the
// store. It can be used for many values, one after the other. If a collection
// is large, Builder does not first read all of its elements into memory.
type Builder struct {
	limits *Limits
	value  rdb.Value
	large  large
	stream *StreamBuilder // builds a stream; nil: the value is not a stream
}

// NewBuilder returns a Builder. Collections within the limits are packed.
func NewBuilder(l *Limits) *Builder {
	b := &Builder{limits: l}
	b.value.Large = func(kind rdb.Kind) rdb.Visitor {
		if kind == rdb.Stream {
			b.stream = NewStreamBuilder()
			return b.stream
		}
		b.large = newLarge(kind, l)
		return &b.large
	}
	return b
}

var errDuplicate = errors.New("an element occurs twice")

// Read reads the value of the key that r returned most recently. ok is false
// for an empty collection, which cannot be the value of a key. A
// String is valid until the next call of Read.
func (b *Builder) Read(r *rdb.Reader) (e store.Entry, ok bool, err error) {
	b.large, b.stream = large{}, nil
	if err := r.Read(&b.value); err != nil {
		return e, false, err
	}
	if b.stream != nil {
		s, err := b.stream.Stream()
		if err != nil {
			return e, false, r.Fail(err)
		}
		return store.Entry{Type: store.Stream, Object: s}, true, nil
	}
	if b.large.object != nil {
		if b.large.duplicate {
			return e, false, r.Fail(errDuplicate)
		}
		return store.Entry{Type: types[b.value.Kind], Object: b.large.object}, true, nil
	}
	if b.value.Len() == 0 {
		return e, false, nil
	}
	return Decode(&b.value, b.limits), true, nil
}

// large receives the elements of a large collection, and adds them to a new
// store.Object.
type large struct {
	object    store.Object
	text      []byte // the last member, whose score comes next, or the last field, whose value comes next
	inPair    bool   // g.text is a field whose value comes next
	duplicate bool   // a member or a field has occurred twice
}

func newLarge(kind rdb.Kind, l *Limits) (g large) {
	switch kind {
	case rdb.List:
		g.object = NewList(ListFill(l.ListSize))
	case rdb.Set:
		g.object = NewSet()
	case rdb.SortedSet:
		g.object = NewSortedSet()
	case rdb.Hash:
		g.object = NewHash()
	default:
		panic("value: not a collection: " + kind.String())
	}
	return g
}

// Text receives an element of a list, a member, a field, or the value of a
// field.
func (g *large) Text(text []byte) {
	added := true
	switch o := g.object.(type) {
	case *List:
		o.PushTail(text)
	case *Set:
		added = o.Add(text)
	case *SortedSet:
		g.text = append(g.text[:0], text...)
	case *Hash:
		if g.inPair {
			added = o.Set(g.text, text)
		} else {
			g.text = append(g.text[:0], text...)
		}
		g.inPair = !g.inPair
	}
	g.duplicate = g.duplicate || !added
}

// Score receives the score of the member that was last passed to Text.
func (g *large) Score(score float64) {
	added, _ := g.object.(*SortedSet).Put(g.text, score)
	g.duplicate = g.duplicate || !added
}
