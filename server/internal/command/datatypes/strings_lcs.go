package datatypes

import (
	"math"
	"math/bits"
	"slices"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// maxLCSCells is the largest permitted size of the table that LCS computes. A
// cell is one bit, and 64 cells are computed at a time. The limit bounds how
// long the slot stays locked.
const maxLCSCells = 4 << 30

// lcsOptions holds the options of LCS.
type lcsOptions struct {
	length, indexes, matchLengths bool
	minMatch                      int64
}

func lcs(c *handler.Call) {
	var texts [2][]byte
	for i := range texts {
		e, found := c.Lookup(c.Args[1+i])
		if found && e.Type != store.String {
			c.Error("ERR The specified keys must contain string values")
			return
		}
		texts[i] = e.Value
	}
	o, ok := parseLCSOptions(c)
	if !ok {
		return
	}
	if o.length && o.indexes {
		c.Error("ERR If you want both the length and indexes, please just use IDX.")
		return
	}
	a, b := texts[0], texts[1]
	if int64(len(a)+1)*int64(len(b)+1) > maxLCSCells {
		c.Error("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len")
		return
	}
	steps := newLCSSteps(a, b, !o.length)
	switch {
	case o.indexes:
		replyMatches(c, steps.matches(a, b), o, int64(steps.length))
	case o.length:
		c.Int(int64(steps.length))
	default:
		c.Bulk(steps.text(a, b))
	}
}

func parseLCSOptions(c *handler.Call) (o lcsOptions, ok bool) {
	for at := 3; at < len(c.Args); at++ {
		switch word := c.Args[at]; {
		case handler.IsWord(word, "len"):
			o.length = true
		case handler.IsWord(word, "idx"):
			o.indexes = true
		case handler.IsWord(word, "withmatchlen"):
			o.matchLengths = true
		case handler.IsWord(word, "minmatchlen") && at+1 < len(c.Args):
			at++
			if o.minMatch, ok = c.IntArg(at); !ok {
				return o, false
			}
		default:
			c.Error(handler.ErrSyntax)
			return o, false
		}
	}
	return o, true
}

// lcsSteps is the table that LCS computes for two strings a and b. The cell in
// row i and column j corresponds to the first i+1 bytes of a and the first j+1
// bytes of b. The cell is 0 if their longest common subsequence is one byte
// longer than that of the cell to the left, and otherwise 1.
//
// This is enough to find the subsequence. Begin at the last cell. If both bytes
// are equal, they belong to the subsequence, and the path continues diagonally.
// Otherwise, it continues upwards if the cell is 0, and to the left if it is 1.
type lcsSteps struct {
	rows   []uint64 // all rows of the table; nil if the caller needs only the length
	words  int      // number of 64-bit words in a row
	length int      // length of the longest common subsequence
}

// newLCSSteps computes the table. It computes 64 columns at a time, with the
// algorithm of Hyyrö, "Bit-parallel LCS-length computation revisited" (2004).
// If `keep` is false, only the length is kept.
func newLCSSteps(a, b []byte, keep bool) lcsSteps {
	s := lcsSteps{words: (len(b) + 63) / 64}
	var where [256][]uint64 // for each byte that a contains, a bit set of its positions in b
	for _, x := range a {
		if where[x] == nil {
			where[x] = make([]uint64, s.words)
		}
	}
	for j, x := range b {
		if where[x] != nil {
			where[x][j/64] |= 1 << (j % 64)
		}
	}
	above := slices.Repeat([]uint64{math.MaxUint64}, s.words)
	row := above
	if keep {
		s.rows = make([]uint64, len(a)*s.words)
	}
	for i, x := range a {
		if keep {
			row = s.rows[i*s.words : (i+1)*s.words]
		}
		carry := uint64(0)
		for w, places := range where[x] {
			v := above[w]
			sum, out := bits.Add64(v, v&places, carry)
			row[w], carry = sum|v&^places, out
		}
		above = row
	}
	for w, v := range above {
		if left := len(b) - w*64; left < 64 {
			v |= math.MaxUint64 << left
		}
		s.length += 64 - bits.OnesCount64(v)
	}
	return s
}

// up reports whether the path from a cell continues upwards. It requires that
// a[row] != b[column].
func (s lcsSteps) up(row, column int) bool {
	return s.rows[row*s.words+column/64]>>(column%64)&1 == 0
}

// walk calls visit for each pair of equal bytes in the subsequence. It begins
// with the last pair.
func (s lcsSteps) walk(a, b []byte, visit func(i, j int)) {
	for i, j := len(a)-1, len(b)-1; i >= 0 && j >= 0; {
		switch {
		case a[i] == b[j]:
			visit(i, j)
			i, j = i-1, j-1
		case s.up(i, j):
			i--
		default:
			j--
		}
	}
}

// text returns the longest common subsequence.
func (s lcsSteps) text(a, b []byte) []byte {
	text := make([]byte, s.length)
	at := len(text)
	s.walk(a, b, func(i, _ int) {
		at--
		text[at] = a[i]
	})
	return text
}

// lcsMatch is a run of bytes that are equal in both strings. It begins at
// position a in the first string, and at b in the second.
type lcsMatch struct{ a, b, length int }

// matches returns the runs of bytes in the subsequence. The last run comes
// first.
func (s lcsSteps) matches(a, b []byte) []lcsMatch {
	var matches []lcsMatch
	s.walk(a, b, func(i, j int) {
		if n := len(matches); n > 0 && matches[n-1].a == i+1 && matches[n-1].b == j+1 {
			matches[n-1] = lcsMatch{i, j, matches[n-1].length + 1}
			return
		}
		matches = append(matches, lcsMatch{i, j, 1})
	})
	return matches
}

func replyMatches(c *handler.Call, matches []lcsMatch, o lcsOptions, total int64) {
	matches = slices.DeleteFunc(matches, func(m lcsMatch) bool { return int64(m.length) < o.minMatch })
	c.Map(2)
	c.BulkString("matches")
	c.Array(len(matches))
	for _, m := range matches {
		c.Array(2 + handler.BoolToInt(o.matchLengths))
		c.Row(m.a, m.a+m.length-1)
		c.Row(m.b, m.b+m.length-1)
		if o.matchLengths {
			c.Int(int64(m.length))
		}
	}
	c.BulkString("len")
	c.Int(total)
}
