package prefixtree

import (
	"iter"
	"math"
	"slices"

	"slotbench/internal/base/hash"
	"slotbench/internal/keys/keytoken"
)

// cursor is a position in the text of a form. It repeats what every step needs of
// the form, since the forms do not fit into the processor's cache.
type cursor struct {
	key    uint64 // what the cursors are being sorted by
	form   uint32 // position in table.forms
	text   uint32 // form.from
	weight uint32 // the form's keys, but at least 1: a log may have only later operations on a key
	length uint16
	sure   uint16
	at     uint16
	from   uint16 // where the last word began
	begin  uint16 // where the last wildcard began
	next   byte   // the delimiter after the last word, or 0 at the end of the text
	// values holds where the first and the last wildcard for values begin and end.
	values [2][2]uint16
}

// cursorOf returns a cursor at the beginning of a form.
func (t *table) cursorOf(i int) cursor {
	f := &t.forms[i]
	weight := uint32(min(max(f.amount[keys], 1), math.MaxUint32))
	return cursor{form: uint32(i), text: f.from, weight: weight, length: f.length, sure: f.sure}
}

// span returns a part of the text of a cursor's form.
func (t *table) span(c *cursor, from, to uint16) []byte {
	return t.text[c.text+uint32(from) : c.text+uint32(to)]
}

// rest returns the text after a cursor.
func (t *table) rest(c cursor) []byte { return t.span(&c, c.at, c.length) }

// passed returns the word that a cursor has just passed.
func (t *table) passed(c cursor) []byte { return t.span(&c, c.from, c.at) }

// byWord moves the cursors over the next word, and yields those with equal words
// together. If withDelimiter is set, or the words are empty, the delimiters after
// them are equal too.
func (t *table) byWord(list []cursor, withDelimiter bool) iter.Seq[[]cursor] {
	for chunk := range slices.Chunk(list, touchedAtOnce) {
		t.touch(chunk)
		for i := range chunk {
			c := &chunk[i]
			rest := t.span(c, c.at, c.length)
			n := keytoken.WordBytes(rest)
			c.from = c.at
			c.advance(rest, n)
			if (withDelimiter || n == 0) && n < len(rest) {
				n++
			}
			c.key = keyOf(rest[:n])
		}
	}
	return t.runs(list)
}

// advance moves a cursor over n bytes of its rest.
func (c *cursor) advance(rest []byte, n int) {
	c.at += uint16(n)
	c.next = 0
	if n < len(rest) {
		c.next = rest[n]
	}
}

// touchedAtOnce is the number of forms whose memory is fetched together.
const touchedAtOnce = 64

// formAt returns the form of list[i], to a loop over the list. It touches the next forms.
func (t *table) formAt(list []cursor, i int) *form {
	if i%touchedAtOnce == 0 {
		sum := uint64(0)
		for j := i; j < min(len(list), i+touchedAtOnce); j++ {
			f := &t.forms[list[j].form]
			sum += f.amount[keys] + uint64(f.sure) // in its first and last cache line
		}
		t.touched = byte(sum)
	}
	return &t.forms[list[i].form]
}

// touch reads a byte at each cursor. Nothing depends on these reads, so the
// processor fetches all the texts at once, which is several times faster than
// one after the other.
func (t *table) touch(list []cursor) {
	sum := byte(0)
	for i := range list {
		if at := int(list[i].text) + int(list[i].at); at < len(t.text) {
			sum += t.text[at]
		}
	}
	t.touched = sum
}

// keyOf returns the same key for equal texts. Different texts have the same one
// as rarely as different forms have the same hash.
func keyOf(text []byte) uint64 { return hash.Text(text) }

// partition moves the cursors that meet a condition to the front, and returns
// their number.
func partition(list []cursor, meets func(*cursor) bool) (n int) {
	for i := range list {
		if meets(&list[i]) {
			if n < i {
				list[n], list[i] = list[i], list[n]
			}
			n++
		}
	}
	return n
}

// stepOver moves the cursors over a delimiter.
func stepOver(list []cursor) {
	for i := range list {
		list[i].at++
	}
}

func (t *table) sumOf(list []cursor) (s sums) {
	for i := range list {
		s.add(&t.formAt(list, i).sums)
	}
	return s
}
