package workloads

import "slotbench/internal/redis/slot"

// match parses a key of the family and returns the numbers of the key and of
// its tag. ok is false if the key is not of this family. The result is
// unambiguous: no two families make the same key, and the text after a number
// never starts with one of its digits.
func (f *family) match(key []byte) (n, tag int64, ok bool) {
	var id, member int64
	product := int64(1)
	at := 0 // position in the key
	for i := range f.parts {
		p := &f.parts[i]
		if p.kind == literalField {
			end := at + len(p.text)
			if end > len(key) || string(key[at:end]) != p.text {
				return 0, 0, false
			}
			at = end
			continue
		}
		end := at
		for end < len(key) && p.holds(key[end]) {
			end++
		}
		if end == at {
			return 0, 0, false
		}
		number := readNumber(key[at:end], p)
		at = end
		switch p.kind {
		case idField:
			id, product = number, max(p.div, 1)
		case tagField:
			tag = number
		case memberField:
			member = number
		case rangeField:
			n += number * p.div
		}
	}
	if at != len(key) {
		return 0, 0, false
	}
	n += id * product
	if f.tags == nil {
		return n, 0, true
	}
	if f.tags.slots != nil {
		return f.matchPlaced(key, n, tag, member)
	}
	return f.matchTag(n, tag, member)
}

// matchTag returns the number of the key with the given tag and member. If the
// key contains its own number instead, matchTag returns that number and the tag
// to which the key belongs.
func (f *family) matchTag(id, tag, member int64) (n, tagOfKey int64, ok bool) {
	if hasField(f.parts, idField) {
		if id >= f.keys {
			return id, 0, f.tags.equal > 0
		}
		tag, _ = f.tags.tagOf(id)
		return id, tag, true
	}
	if f.tags.equal > 0 {
		return tag*f.tags.equal + member, tag, true
	}
	if tag >= f.tags.tags {
		return 0, 0, false
	}
	return f.tags.first[tag] + member, tag, true
}

// matchPlaced returns the number and the tag of a key in a family whose spec
// assigns keys to slots.
func (f *family) matchPlaced(key []byte, id, rank, member int64) (n, tag int64, ok bool) {
	tag, ok = f.tags.placed(slot.Of(key), rank)
	if !ok {
		return 0, 0, false
	}
	first, size := f.tags.size(tag)
	if hasField(f.parts, idField) {
		return id, tag, id >= first && id < first+size
	}
	return first + member, tag, member < size
}

// readNumber parses the digits of a number. It returns 0 for a padding field.
func readNumber(digits []byte, p *part) (n int64) {
	if p.kind == padField {
		return 0
	}
	for _, d := range digits {
		switch {
		case p.hex && d >= 'a':
			n = n<<4 | int64(d-'a'+10)
		case p.hex:
			n = n<<4 | int64(d-'0')
		default:
			n = n*10 + int64(d-'0')
		}
	}
	return n
}
