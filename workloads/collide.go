package workloads

// position is a point in a template, after offset bytes of the text
// parts[part]. In a number, offset is 1 after the first digit.
//
// An automaton that reads the template's keys has a position as its state. It
// is deterministic, because checkSeparated has accepted the template.
type position struct{ part, offset int }

// mayCollide reports whether two templates could make the same key. Both
// must have passed checkSeparated. mayCollide walks through the two templates
// at once. It may return true for templates that cannot collide, because it
// ignores how large their numbers get. If it returns false, they certainly
// cannot.
func mayCollide(a, b []part) bool {
	type state struct{ a, b position }
	seen := map[state]bool{{}: true}
	for queue := []state{{}}; len(queue) > 0; queue = queue[1:] {
		current := queue[0]
		if current.a.ends(a) && current.b.ends(b) {
			return true
		}
		for _, c := range append(current.a.probeBytes(a), current.b.probeBytes(b)...) {
			nextA, okA := current.a.step(a, c)
			nextB, okB := current.b.step(b, c)
			if next := (state{nextA, nextB}); okA && okB && !seen[next] {
				seen[next] = true
				queue = append(queue, next)
			}
		}
	}
	return false
}

// step returns the position after one more byte of a key. ok is false if the
// template does not allow this byte here.
func (at position) step(parts []part, c byte) (position, bool) {
	if at.part == len(parts) {
		return at, false
	}
	p := &parts[at.part]
	if p.kind != literalField {
		if p.holds(c) {
			return position{at.part, 1}, true
		}
		if at.offset == 0 {
			return at, false
		}
		return position{at.part + 1, 0}.step(parts, c) // the number has ended
	}
	if p.text[at.offset] != c {
		return at, false
	}
	if at.offset+1 == len(p.text) {
		return position{at.part + 1, 0}, true
	}
	return position{at.part, at.offset + 1}, true
}

// probeBytes returns a few bytes that together lead to every position which can
// follow this one. One digit stands for all digits of a number. If the other
// template has a text here, its own probeBytes add the digit of that text.
func (at position) probeBytes(parts []part) []byte {
	if at.part == len(parts) {
		return nil
	}
	p := &parts[at.part]
	if p.kind == literalField {
		return []byte{p.text[at.offset]}
	}
	bytes := []byte{p.begin()}
	if p.hex {
		bytes = append(bytes, 'a')
	}
	if at.offset == 1 && at.part+1 < len(parts) {
		bytes = append(bytes, parts[at.part+1].begin())
	}
	return bytes
}

// begin returns a byte that a part can begin with.
func (p *part) begin() byte {
	switch p.kind {
	case literalField:
		return p.text[0]
	case padField:
		return p.filler()
	}
	return '0'
}

// ends reports whether a key may end here.
func (at position) ends(parts []part) bool {
	return at.part == len(parts) ||
		at.part == len(parts)-1 && parts[at.part].kind != literalField && at.offset == 1
}
