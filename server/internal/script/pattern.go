package script

import "strings"

// The limits for Lua's patterns.
const (
	maxCaptures     = 32
	maxPatternDepth = 10_000 // maximum recursion depth of matcher.match
	commandSteps    = 256    // this many matcher steps cost as much budget as one Redis command
)

// Special values for the size of a capture. captureOpen marks a capture that
// has not been closed yet, and capturePosition marks a position capture, "()".
const (
	captureOpen     = -1
	capturePosition = -2
)

// matcher matches a Lua pattern against a string. Like Lua's own matcher, it
// works by backtracking. It aborts if the script must stop.
type matcher struct {
	f             frame
	text, pattern string
	level         int // number of captures that have begun
	captures      [maxCaptures]struct{ start, size int }
	depth, steps  int
}

// at matches the whole pattern against the text from position s. It returns the
// end of the match, or -1 if there is none.
func (m *matcher) at(s int) int {
	m.level = 0
	return m.match(s, 0)
}

// match matches the pattern from position p against the text from position s. It
// returns the end of the match, or -1 if there is none.
func (m *matcher) match(s, p int) int {
	m.depth++
	if m.depth > maxPatternDepth {
		m.f.fail("pattern too complex")
	}
	defer func() { m.depth-- }()
	for p < len(m.pattern) {
		m.step()
		switch c := m.pattern[p]; {
		case c == '(':
			if p+1 < len(m.pattern) && m.pattern[p+1] == ')' {
				return m.open(s, p+2, capturePosition)
			}
			return m.open(s, p+1, captureOpen)
		case c == ')':
			return m.close(s, p+1)
		case c == '$' && p+1 == len(m.pattern):
			if s == len(m.text) {
				return s
			}
			return -1
		case c == '%' && p+1 < len(m.pattern) && (m.pattern[p+1] == 'b' || m.pattern[p+1] == 'f' || isDigit(m.pattern[p+1])):
			if s, p = m.special(s, p+1); s < 0 {
				return -1
			}
			continue
		}
		end := m.classEnd(p)
		one := s < len(m.text) && m.single(m.text[s], p, end)
		repeat := byte(0)
		if end < len(m.pattern) {
			repeat = m.pattern[end]
		}
		switch repeat {
		case '?':
			if one {
				if e := m.match(s+1, end+1); e >= 0 {
					return e
				}
			}
			p = end + 1
		case '*':
			return m.greedy(s, p, end)
		case '+':
			if !one {
				return -1
			}
			return m.greedy(s+1, p, end)
		case '-':
			return m.lazy(s, p, end)
		default:
			if !one {
				return -1
			}
			s, p = s+1, end
		}
	}
	return s
}

// special matches one of the items %b, %f and %1 to %9. p is the position of
// the character after '%'. It returns the positions after the item, first in
// the text and then in the pattern. The first is -1 if the item does not match.
func (m *matcher) special(s, p int) (end, next int) {
	switch m.pattern[p] {
	case 'b':
		return m.balanced(s, p+1), p + 3
	case 'f':
		next, ok := m.frontier(s, p+1)
		if !ok {
			return -1, next
		}
		return s, next
	}
	return m.backReference(s, m.pattern[p]), p + 1
}

// step counts a step of the matcher. It aborts the match if the script must
// stop.
func (m *matcher) step() {
	m.steps++
	if m.steps%commandSteps == 0 {
		m.f.budget.spend(callInstructions)
		if why := m.f.budget.err; why != nil {
			m.f.fail("%s", why)
		}
	}
}

// greedy matches an item with '*' or '+'. The item is m.pattern[p:end]. greedy
// first tries as many repetitions as possible, and then fewer.
func (m *matcher) greedy(s, p, end int) int {
	n := 0
	for s+n < len(m.text) && m.single(m.text[s+n], p, end) {
		n++
		m.step()
	}
	for ; n >= 0; n-- {
		if e := m.match(s+n, end+1); e >= 0 {
			return e
		}
	}
	return -1
}

// lazy matches an item with '-'. The item is m.pattern[p:end]. lazy first tries
// no repetition, and then more.
func (m *matcher) lazy(s, p, end int) int {
	for {
		if e := m.match(s, end+1); e >= 0 {
			return e
		}
		if s >= len(m.text) || !m.single(m.text[s], p, end) {
			return -1
		}
		s++
		m.step()
	}
}

// open begins a capture at position s, and matches the rest of the pattern,
// from position p. kind is captureOpen or capturePosition.
func (m *matcher) open(s, p, kind int) int {
	if m.level >= maxCaptures {
		m.f.fail("too many captures")
	}
	m.captures[m.level].start, m.captures[m.level].size = s, kind
	m.level++
	e := m.match(s, p)
	if e < 0 {
		m.level--
	}
	return e
}

// close ends the last open capture at position s, and matches the rest of the
// pattern, from position p.
func (m *matcher) close(s, p int) int {
	at := m.level - 1
	for at >= 0 && m.captures[at].size != captureOpen {
		at--
	}
	if at < 0 {
		m.f.fail("invalid pattern capture")
	}
	m.captures[at].size = s - m.captures[at].start
	e := m.match(s, p)
	if e < 0 {
		m.captures[at].size = captureOpen
	}
	return e
}

// balanced matches %bxy, where x is at position p of the pattern. It returns
// the position after the match, or -1.
func (m *matcher) balanced(s, p int) int {
	if p+1 >= len(m.pattern) {
		m.f.fail("unbalanced pattern")
	}
	if s >= len(m.text) || m.text[s] != m.pattern[p] {
		return -1
	}
	opens := 1
	for i := s + 1; i < len(m.text); i++ {
		switch m.text[i] {
		case m.pattern[p+1]:
			opens--
			if opens == 0 {
				return i + 1
			}
		case m.pattern[p]:
			opens++
		}
	}
	return -1
}

// frontier matches %f[set], where the set begins at position p of the pattern.
// next is the position after the set, and ok reports whether the item matches.
func (m *matcher) frontier(s, p int) (next int, ok bool) {
	if p >= len(m.pattern) || m.pattern[p] != '[' {
		m.f.fail("missing '[' after '%%f' in pattern")
	}
	end := m.classEnd(p)
	before, here := byte(0), byte(0)
	if s > 0 {
		before = m.text[s-1]
	}
	if s < len(m.text) {
		here = m.text[s]
	}
	return end, !m.set(before, p, end-1) && m.set(here, p, end-1)
}

// backReference matches %1 to %9, which stand for the text of an earlier
// capture. It returns the position after the match, or -1.
func (m *matcher) backReference(s int, digit byte) int {
	at := int(digit) - '1'
	if at < 0 || at >= m.level || m.captures[at].size == captureOpen {
		m.f.fail("invalid capture index")
	}
	c := m.captures[at]
	if size := max(0, c.size); strings.HasPrefix(m.text[s:], m.text[c.start:c.start+size]) {
		return s + size
	}
	return -1
}

// classEnd returns the end of the item that begins at position p of the
// pattern. The item is a character, a class such as %a, or a set.
func (m *matcher) classEnd(p int) int {
	c := m.pattern[p]
	p++
	switch c {
	case '%':
		if p >= len(m.pattern) {
			m.f.fail("malformed pattern (ends with '%%')")
		}
		return p + 1
	case '[':
		if p < len(m.pattern) && m.pattern[p] == '^' {
			p++
		}
		for first := true; first || p >= len(m.pattern) || m.pattern[p] != ']'; first = false {
			if p >= len(m.pattern) {
				m.f.fail("malformed pattern (missing ']')")
			}
			if m.pattern[p] == '%' && p+1 < len(m.pattern) {
				p++
			}
			p++
		}
		return p + 1
	}
	return p
}

// single reports whether a character matches an item. The item is m.pattern[p:end].
func (m *matcher) single(c byte, p, end int) bool {
	switch m.pattern[p] {
	case '.':
		return true
	case '%':
		return inClass(c, m.pattern[p+1])
	case '[':
		return m.set(c, p, end-1)
	}
	return m.pattern[p] == c
}

// set reports whether a character matches a set. p is the position of the set's
// '[', and last is the position of its ']'.
func (m *matcher) set(c byte, p, last int) bool {
	in := true
	p++
	if m.pattern[p] == '^' {
		in = false
		p++
	}
	for ; p < last; p++ {
		switch {
		case m.pattern[p] == '%':
			p++
			if inClass(c, m.pattern[p]) {
				return in
			}
		case p+2 < last && m.pattern[p+1] == '-':
			if m.pattern[p] <= c && c <= m.pattern[p+2] {
				return in
			}
			p += 2
		case m.pattern[p] == c:
			return in
		}
	}
	return !in
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
func isLower(c byte) bool { return c >= 'a' && c <= 'z' }
func isUpper(c byte) bool { return c >= 'A' && c <= 'Z' }
func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }

// inClass reports whether the character c belongs to a class such as %a. class
// is the letter after '%'.
func inClass(c, class byte) bool {
	var in bool
	switch class | 0x20 {
	case 'a':
		in = isLower(c) || isUpper(c)
	case 'c':
		in = c < 0x20 || c == 0x7f
	case 'd':
		in = isDigit(c)
	case 'l':
		in = isLower(c)
	case 'p':
		in = c > 0x20 && c < 0x7f && !isDigit(c) && !isLower(c) && !isUpper(c)
	case 's':
		in = isSpace(c)
	case 'u':
		in = isUpper(c)
	case 'w':
		in = isDigit(c) || isLower(c) || isUpper(c)
	case 'x':
		in = isDigit(c) || c|0x20 >= 'a' && c|0x20 <= 'f'
	case 'z':
		in = c == 0
	default:
		return class == c
	}
	if !isLower(class) && !isUpper(class) {
		return class == c
	}
	return in != isUpper(class)
}
