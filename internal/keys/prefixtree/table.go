package prefixtree

import (
	"hash/maphash"
	"math"
	"math/rand/v2"
)

// The limits of the table of a Collector. They keep it at about 60 MB.
const (
	// MaxForms is the number of forms up to which all totals are exact.
	MaxForms     = 1 << 18
	maxTextBytes = 32 << 20
)

// form holds the sums of the keys that differ only in their ids.
type form struct {
	sums
	traits
	hash   uint64
	from   uint32 // where the text begins in table.text
	length uint16
	// sure is the length of the prefix that this form shares with all the forms
	// that it stands for in a sample, or allSure if it stands only for itself.
	sure uint16
}

const allSure = math.MaxUint16

// table holds forms. It knows a form by its hash alone: among MaxForms forms,
// two have the same one in one of 500 million tables.
type table struct {
	forms []form
	text  []byte
	// index uses open addressing. An entry is 0 if free. Otherwise its bits in t.mask are
	// 1 + the position in forms, and the others are from the hash, so that a search reads
	// hardly any form in vain.
	index []uint32

	maxForms, maxText int

	sorter      sorter
	touched     byte           // keeps the compiler from dropping touch
	hasRest     bool           // some form has a restMark
	hasPatterns bool           // some forms are the patterns of a summary file, which no longer tell their keys' names
	cursors     []cursor       // reused by thin, and at last by the Tree
	random      *rand.Rand     // for thin
	quantum     [loads]float64 // the most load that thin has given to one form
}

var hashSeed = maphash.MakeSeed()

func hashOf(text []byte, t traits) uint64 {
	const spread = 0x9e3779b97f4a7c15
	return maphash.Bytes(hashSeed, text) + uint64(t.number())*spread
}

// leastIndex is the length of the index of an empty table.
const leastIndex = 512

func newTable(maxForms, maxText int) *table {
	return &table{index: make([]uint32, leastIndex), maxForms: maxForms, maxText: maxText}
}

func (t *table) textOf(f *form) []byte { return t.text[f.from : f.from+uint32(f.length)] }

// full reports whether one more form might not fit.
func (t *table) full() bool {
	return len(t.forms) >= t.maxForms || len(t.text)+2*maxFormBytes > t.maxText
}

// find returns the position of a form, which it adds if necessary. The table
// must not be full.
func (t *table) find(text []byte, traits traits, hash uint64) int {
	entry := t.entry(hash)
	if *entry > 0 {
		return int(*entry&t.mask()) - 1
	}
	t.forms = append(withRoom(t.forms, 1, t.maxForms), form{
		traits: traits, hash: hash, from: uint32(len(t.text)), length: uint16(len(text)), sure: allSure,
	})
	t.text = append(withRoom(t.text, len(text), t.maxText), text...)
	*entry = t.tagOf(hash) | uint32(len(t.forms))
	if 2*len(t.forms) > len(t.index) {
		t.index = make([]uint32, 4*len(t.index))
		t.reindex()
	}
	return len(t.forms) - 1
}

// withRoom returns a list with room for more elements. A list that has grown
// large gets its final size at once: memory costs nothing until it is used,
// whereas the copies of a growing list stay until the next collection.
func withRoom[T any](list []T, more, limit int) []T {
	if len(list)+more <= cap(list) || len(list) < limit/32 {
		return list
	}
	return append(make([]T, 0, limit), list...)
}

// entry returns the entry of the index that has a hash, or the free one where it
// belongs.
func (t *table) entry(hash uint64) *uint32 {
	mask, tag := t.mask(), t.tagOf(hash)
	for at := uint32(hash) & mask; ; at = (at + 1) & mask {
		if entry := &t.index[at]; *entry == 0 || (*entry&^mask == tag && t.forms[*entry&mask-1].hash == hash) {
			return entry
		}
	}
}

func (t *table) mask() uint32 { return uint32(len(t.index) - 1) }

func (t *table) tagOf(hash uint64) uint32 { return uint32(hash>>32) &^ t.mask() }

// touchIndex is like touch, for the entries of the first of some forms.
func (t *table) touchIndex(forms []form) {
	sum := uint32(0)
	for i := range min(len(forms), touchedAtOnce) {
		sum += t.index[uint32(forms[i].hash)&t.mask()]
	}
	t.touched = byte(sum)
}

// fitIndex shortens the index of a table that has lost forms.
func (t *table) fitIndex() {
	length := leastIndex
	for length < 2*len(t.forms) {
		length *= 2
	}
	if length < len(t.index) {
		t.index = make([]uint32, length)
		t.reindex()
	}
}

func (t *table) reindex() {
	clear(t.index)
	for i := range t.forms {
		if i%touchedAtOnce == 0 {
			t.touchIndex(t.forms[i:])
		}
		hash := t.forms[i].hash
		*t.entry(hash) = t.tagOf(hash) | uint32(i+1)
	}
}

// add adds sums to a form, and returns it. It thins the table first if it is full.
func (t *table) add(text []byte, traits traits, hash uint64, s *sums) *form {
	if t.full() {
		t.thin()
	}
	at := t.find(text, traits, hash)
	t.forms[at].add(s)
	return &t.forms[at]
}

// moveTo adds all forms to another table, and empties this one.
func (t *table) moveTo(other *table) {
	for i := range t.forms {
		if i%touchedAtOnce == 0 {
			other.touchIndex(t.forms[i:])
		}
		f := &t.forms[i]
		other.add(t.textOf(f), f.traits, f.hash, &f.sums)
	}
	t.forms, t.text = t.forms[:0], t.text[:0]
	clear(t.index)
}

func (t *table) total() (all sums) {
	for i := range t.forms {
		all.add(&t.forms[i].sums)
	}
	return all
}
