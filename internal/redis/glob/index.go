package glob

import "bytes"

// maxIndexedBytes limits how much of a pattern's beginning an Index spells out, and so its memory.
const maxIndexedBytes = 128

// Index finds the first of many patterns that matches a text. Its zero value has no patterns.
// Several goroutines may call First once all are added.
//
// Trying one pattern after the other costs time for each of them. But most begin with plain bytes,
// such as "user:" in "user:*", and can match only a text that begins with those. So the
// patterns hang in a tree of their beginnings, and a text meets only those along its own path.
type Index struct {
	root     branch
	patterns int
}

// branch stands for the bytes on the path to it.
type branch struct {
	tails  []tail // of the patterns that begin with these bytes, by ascending number
	labels []byte // labels[i] leads to next[i]
	next   []*branch
}

// tail is what follows the plain beginning of a pattern.
type tail struct {
	number  int
	pattern []byte
}

// Add adds a pattern, which must not change afterwards. Patterns are numbered from 0.
func (x *Index) Add(pattern []byte) {
	plain := bytes.IndexAny(pattern, `*?[\`)
	if plain < 0 {
		plain = len(pattern)
	}
	plain = min(plain, maxIndexedBytes)
	b := &x.root
	for _, label := range pattern[:plain] {
		if b.follow(label) == nil {
			b.labels = append(b.labels, label)
			b.next = append(b.next, new(branch))
		}
		b = b.follow(label)
	}
	b.tails = append(b.tails, tail{number: x.patterns, pattern: pattern[plain:]})
	x.patterns++
}

// First returns the lowest number of a pattern that matches text, and reports whether there is one.
func (x *Index) First(text []byte) (number int, found bool) {
	number = x.patterns
	for b := &x.root; b != nil; text = text[1:] {
		for _, t := range b.tails {
			if t.number >= number {
				break
			}
			if Match(t.pattern, text) {
				number = t.number
			}
		}
		if len(text) == 0 {
			break
		}
		b = b.follow(text[0])
	}
	return number, number < x.patterns
}

// follow returns the branch that a byte leads to, or nil.
func (b *branch) follow(label byte) *branch {
	if i := bytes.IndexByte(b.labels, label); i >= 0 {
		return b.next[i]
	}
	return nil
}
