// Package ancestry says which of two copies of a shard's data is newer.
//
// A replication history is a stream of changes with a random id. Equal ids mean
// equal bytes at equal offsets. A primary that restarts, and a replica that is
// promoted, continue their data under a new id:
//
//	id a  0 ────────── 100 ──── 120     the old primary, with 20 bytes that nobody copied
//	id b                ╰─────────── 300  its successor
//
// A Position names the id and offset of some data, and the ids before it. So two
// positions show whether one copy includes the other, or whether they have
// diverged. The package opens no file and reads no clock.
package ancestry

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// MaxEarlier is the number of earlier ids that a Position remembers. With that
// many, its text still fits into an annotation of an append-only file.
const MaxEarlier = 12

// Position is the place of a node's data in a replication history. The zero
// Position means that the place is not known. Methods never change Earlier.
type Position struct {
	ID     string `json:"id"`
	Offset int64  `json:"offset"`
	// Changed is at most Offset. The bytes between the two changed no key: they are
	// commands such as PING.
	Changed int64    `json:"changed"`
	Earlier []Branch `json:"earlier,omitempty"` // newest first
}

// Branch is an id under which the data were known up to an offset.
type Branch struct {
	ID  string `json:"id"`
	End int64  `json:"end"`
}

// Known reports whether the position has an id.
func (p Position) Known() bool { return p.ID != "" }

// At returns the position of the same history at another offset. Up to that
// offset, keys have changed no later than at p.
func (p Position) At(offset int64) Position {
	p.Offset = offset
	p.Changed = min(p.Changed, offset)
	return p
}

// Renamed returns the position of the same data under a new id.
func (p Position) Renamed(id string) Position {
	all := p.branches()
	earlier := make([]Branch, 0, len(all))
	for i, b := range all {
		// An id that has added no byte says nothing that its predecessor does not.
		// Without it, a node that restarts again and again forgets no ancestor.
		if i == len(all)-1 || b.End > all[i+1].End {
			earlier = append(earlier, b)
		}
	}
	p.ID = id
	p.Earlier = earlier[:min(len(earlier), MaxEarlier)]
	return p
}

// branches returns all ids of the data with the offsets that the data reach in
// them, newest first.
func (p Position) branches() []Branch {
	if !p.Known() {
		return nil
	}
	all := append(make([]Branch, 0, 1+len(p.Earlier)), Branch{p.ID, p.Offset})
	for _, b := range p.Earlier {
		all = append(all, Branch{b.ID, min(b.End, p.Offset)})
	}
	return all
}

// names returns the ids whose histories contain all changes of the data.
func (p Position) names() (ids []string) {
	for _, b := range p.branches() {
		if b.End >= p.Changed {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// Includes reports whether the data at p are known to result from the data at q,
// by no or more changes.
func (p Position) Includes(q Position) bool {
	names := q.names()
	return slices.ContainsFunc(p.branches(), func(b Branch) bool {
		return b.End >= q.Changed && slices.Contains(names, b.ID)
	})
}

// Succeeds reports whether p's history has branched off from q's. If neither
// includes the other, then p's primary came after q's.
func (p Position) Succeeds(q Position) bool {
	names := q.names()
	return slices.ContainsFunc(p.Earlier, func(b Branch) bool { return slices.Contains(names, b.ID) })
}

// String returns the text that Parse reads: the id, the offset, Changed, and the
// id and the end of each earlier branch, with spaces between them.
func (p Position) String() string {
	text := fmt.Appendf(nil, "%s %d %d", p.ID, p.Offset, p.Changed)
	for _, b := range p.Earlier {
		text = fmt.Appendf(text, " %s %d", b.ID, b.End)
	}
	return string(text)
}

// idLength is the length of a replication id.
const idLength = 40

// Parse reads the result of String. For any other text, it returns the zero
// Position: data at an unknown position are still good data.
func Parse(text string) Position {
	words := strings.Fields(text)
	if len(words) < 3 || len(words)%2 == 0 || len(words) > 3+2*MaxEarlier {
		return Position{}
	}
	valid := true
	id := func(word string) string {
		valid = valid && len(word) == idLength && strings.Trim(word, "0123456789abcdef") == ""
		return word
	}
	offset := func(word string) int64 {
		n, err := strconv.ParseInt(word, 10, 64)
		valid = valid && err == nil && n >= 0
		return n
	}
	p := Position{ID: id(words[0]), Offset: offset(words[1]), Changed: offset(words[2])}
	for pair := range slices.Chunk(words[3:], 2) {
		p.Earlier = append(p.Earlier, Branch{id(pair[0]), offset(pair[1])})
	}
	if !valid || p.Changed > p.Offset {
		return Position{}
	}
	return p
}
