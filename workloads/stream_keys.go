package workloads

import (
	"slices"
	"sync"

	"slotbench/internal/redis/slot"
)

// The two syntaxes choose keys in different ways. An operation draws one key of a
// family before its first request, and all its other keys are related to that one.
// A command line draws a key wherever it has {key}.

// drawn is a drawn key of a family. Its shared field links it to related keys in
// other families: it is the number of the key's tag if the family has tags, and
// otherwise the key's own number.
type drawn struct {
	family         *family
	n, tag, member int64
	shared         int64
}

// drawFor draws the key of an operation. For a command line, it forgets the keys
// of the previous request instead.
func (s *stream) drawFor(p *pick) {
	r, f := p.request, p.family
	if r.keyDraw != nil {
		s.beginLine(r)
		return
	}
	d := &s.drawnKey
	if r.insert {
		d.set(f, s.cursors[f.index].insert(f.keys, s.index, s.program.streams))
	} else {
		d.set(f, s.drawKey(f, r.write))
	}
	if f.tags != nil {
		d.findTag()
	}
	if r.shared > 0 && d.shared >= r.shared {
		d.shared %= r.shared
		s.drawRelated(d, f)
	}
}

// drawsOnlyByPopularity reports whether all that drawFor does for a pick on a family is
// to ask the family's popularity.
func (p *pick) drawsOnlyByPopularity() bool {
	r, f := p.request, p.family
	return !p.tracked && !r.insert && f.hot == nil && f.tags == nil && r.shared == 0
}

// set makes d key n of a family. If the family has tags, findTag must follow.
func (d *drawn) set(f *family, n int64) {
	d.family = f
	d.n, d.shared = n, n
	d.tag, d.member = 0, 0
}

func (d *drawn) findTag() {
	d.tag, d.member = d.family.tags.tagOf(d.n)
	d.shared = d.tag
}

// drawRelated sets d to the key of f with the shared number. If f has tags, it
// chooses a random key of the tag with this number.
func (s *stream) drawRelated(d *drawn, f *family) {
	d.family = f
	if f.tags == nil {
		if d.n = d.shared; d.n >= f.keys { // rare, and a division is slow
			d.n %= f.keys
		}
		d.tag, d.member = 0, 0
		return
	}
	d.tag = d.shared % f.tags.tags
	first, size := f.tags.size(d.tag)
	d.member = int64(s.random.below(uint64(size)))
	d.n = first + d.member
}

// relatedKey returns the key of a family that is related to the drawn key. For nil,
// it returns the drawn key.
func (s *stream) relatedKey(f *family) drawn {
	d := s.drawnKey
	if f != nil && f != d.family {
		s.drawRelated(&d, f)
	}
	return d
}

// keyspace is what {key} and {value} stand for in command lines: a family without a
// type, whose keys have the numbers from first on.
type keyspace struct {
	family
	template string   // as in the file
	keyName  keyName  // without the prefix
	text     content  // for values that are joined to a text
	dataset  *dataset // for {column:NAME}; may be nil
}

// keyDraw says how a command line draws the numbers of its keys.
type keyDraw struct {
	popularity keyPopularity
	walks      bool
	ranked     *zipf // draws the key's number itself; nil: popularity does
	cursor     int   // index of the line's cursor for label 0; those of the other labels follow
}

// lineKeys holds the keys of a stream of command lines.
type lineKeys struct {
	first, count int64 // the numbers of this stream's keys
	fixed        int64 // the key that every {key} stands for; -1: keys are drawn

	request *requestProgram // the current one
	drawn   uint16          // a bit for each label that has a key
	numbers [maxKeyLabel + 1]int64
	last    int64 // number of the key that was drawn last
	slot    int   // of {slot}; -1: not drawn yet
}

// newLineKeys returns the keys of a client: all, or its own block.
func newLineKeys(p *program, client int64) lineKeys {
	all := p.keyspace
	k := lineKeys{first: all.first, count: all.keys, fixed: -1, slot: -1}
	if p.blocks {
		k.count = blockKeys(all.keys, p.streams)
		k.first += client * k.count
		if client == p.streams-1 {
			k.count = max(1, all.first+all.keys-k.first)
		}
	}
	return k
}

// beginLine forgets the keys and the slot that do not last for another request.
func (s *stream) beginLine(r *requestProgram) {
	k := &s.lineKeys
	k.request = r
	if s.program.inTurn && s.own == nil && k.fixed < 0 {
		k.drawn &^= 1 // keys with a label last until the next round
	} else {
		k.drawn = 0
	}
	if every := s.program.slotEvery; every <= 1 || s.seq%every == 0 {
		k.slot = -1
	}
	s.call.keyLen = 0
}

// lineKey returns the number of the key with a label. Label 0 is drawn anew each time.
func (s *stream) lineKey(label int) int64 {
	k := &s.lineKeys
	if label == 0 || k.drawn&(1<<label) == 0 {
		k.numbers[label] = s.drawLineKey(k.request.keyDraw, label)
		k.drawn |= 1 << label
	}
	k.last = k.numbers[label]
	return k.last
}

func (s *stream) drawLineKey(d *keyDraw, label int) int64 {
	k, at := &s.lineKeys, &s.cursors[d.cursor+label]
	switch {
	case k.fixed >= 0:
		return k.fixed
	case s.program.counters != nil && d.popularity.isSequential():
		return k.first + s.program.counters.next(&s.counted, label)%k.count
	case d.walks:
		at.next++
		return k.first + (at.next-1)%k.count
	case d.ranked != nil:
		return d.ranked.draw(&s.random)
	case d.popularity.isUniform():
		return k.first + int64(s.below(uint64(k.count)))
	}
	if g, isGaussian := d.popularity.distribution.(*gaussian); isGaussian && s.memtier != nil {
		return k.first + s.memtier.gaussian(g)%k.count
	}
	if s.program.blocks {
		return k.first + d.popularity.draw(&s.random, at, 0, 1)%k.count // the last block may be shorter
	}
	return k.first + d.popularity.draw(&s.random, at, s.index, s.program.streams)
}

// below returns a uniform number in 0 … n-1.
func (s *stream) below(n uint64) uint64 {
	if s.memtier != nil {
		return s.memtier.below(n)
	}
	return s.random.below(n)
}

// shortTags returns a hash tag of three characters for each slot.
var shortTags = sync.OnceValue(func() [][3]byte {
	tags := make([][3]byte, slot.DefaultCount)
	letters := slices.Concat([]byte(textLetters), []byte("+-.=@^_~"))
	for _, alphabet := range [][]byte{letters[:len(textLetters)], letters} {
		for i := range len(alphabet) * len(alphabet) * len(alphabet) {
			n := len(alphabet)
			tag := [3]byte{alphabet[i/n/n], alphabet[i/n%n], alphabet[i%n]}
			if at := &tags[slot.Of(tag[:])]; at[0] == 0 {
				*at = tag
			}
		}
	}
	return tags
})
