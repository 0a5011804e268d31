package script

import (
	"slices"
	"strings"

	lua "github.com/yuin/gopher-lua"
)

var stringLibrary = library{name: "string", functions: map[string]function{
	"byte": stringByte, "char": stringChar, "dump": stringDump, "find": stringFind, "format": stringFormat,
	"gfind": stringGmatch, "gmatch": stringGmatch, "gsub": stringGsub, "len": stringLen, "lower": stringLower,
	"match": stringMatch, "rep": stringRep, "reverse": stringReverse, "sub": stringSub, "upper": stringUpper,
}}

// span converts the positions i and j of a Lua string to a range of a Go
// string. n is the string's length. Negative positions count from the end.
func span(i, j, n int) (from, to int) {
	if i < 0 {
		i += n + 1
	}
	if j < 0 {
		j += n + 1
	}
	i, j = max(i, 1), min(j, n)
	if i > j {
		return 0, 0
	}
	return i - 1, j
}

func stringByte(f frame) int {
	s := f.str(1)
	first := f.optInt(2, 1)
	from, to := span(first, f.optInt(3, first), len(s))
	f.checkStack(to-from, "string slice too long")
	for i := from; i < to; i++ {
		f.L.Push(small[s[i]])
	}
	return to - from
}

func stringChar(f frame) int {
	b := f.build[:0]
	for i := 1; i <= f.L.GetTop(); i++ {
		c := f.integer(i)
		if c < 0 || c > 255 {
			f.badArgument(i, "invalid value")
		}
		b = append(b, byte(c))
	}
	return f.pushBuilt(b)
}

func stringDump(f frame) int {
	f.fail("unable to dump given function")
	return 0
}

func stringLen(f frame) int { return f.pushNumber(float64(len(f.str(1)))) }

func stringLower(f frame) int { return f.switchCase(isUpper) }
func stringUpper(f frame) int { return f.switchCase(isLower) }

// switchCase pushes the first argument as a string. It changes the case of the
// letters for which applies returns true.
func (f frame) switchCase(applies func(byte) bool) int {
	s := f.str(1)
	b := append(f.build[:0], s...)
	for i, c := range b {
		if applies(c) {
			b[i] = c ^ ('a' - 'A')
		}
	}
	return f.pushBuilt(b)
}

func stringRep(f frame) int {
	s, n := f.str(1), f.integer(2)
	if n <= 0 || s == "" {
		return f.push(lua.LString(""))
	}
	if n > MaxStringBytes/len(s) {
		f.fail("not enough memory")
	}
	f.reserve(n * len(s))
	return f.push(lua.LString(strings.Repeat(s, n)))
}

func stringReverse(f frame) int {
	b := []byte(f.str(1))
	slices.Reverse(b)
	return f.pushBuilt(b)
}

func stringSub(f frame) int {
	s := f.str(1)
	from, to := span(clampInt(f.num(2)), f.optInt(3, -1), len(s))
	return f.push(lua.LString(s[from:to]))
}

func stringFind(f frame) int  { return f.search(true) }
func stringMatch(f frame) int { return f.search(false) }

// search implements string.find and string.match. If find is true, it acts as
// string.find, which also returns the positions of the match.
func (f frame) search(find bool) int {
	s, p := f.str(1), f.str(2)
	from := f.optInt(3, 1)
	if from < 0 {
		from = max(0, from+len(s))
	} else {
		from = min(max(from-1, 0), len(s))
	}
	if find && (lua.LVAsBool(f.L.Get(4)) || !strings.ContainsAny(p, "^$*+?.([%-")) {
		at := strings.Index(s[from:], p)
		if at < 0 {
			return f.push(lua.LNil)
		}
		return f.pushAll(number(float64(from+at+1)), number(float64(from+at+len(p))))
	}
	p, anchored := strings.CutPrefix(p, "^")
	m := matcher{f: f, text: s, pattern: p}
	for at := from; ; at++ {
		if end := m.at(at); end >= 0 {
			if !find {
				return m.push(at, end)
			}
			f.pushAll(number(float64(at+1)), number(float64(end)))
			return 2 + m.pushCaptures()
		}
		if at >= len(s) || anchored {
			return f.push(lua.LNil)
		}
	}
}

// capture returns the value of a capture, which is a string or a position.
func (m *matcher) capture(at int) lua.LValue {
	c := m.captures[at]
	switch c.size {
	case capturePosition:
		return number(float64(c.start + 1))
	case captureOpen:
		m.f.fail("unfinished capture")
	}
	return lua.LString(m.text[c.start : c.start+c.size])
}

func (m *matcher) pushCaptures() int {
	for i := range m.level {
		m.f.L.Push(m.capture(i))
	}
	return m.level
}

// push pushes the values of all captures. If the pattern has none, it pushes
// the whole match. It returns the number of values.
func (m *matcher) push(from, to int) int {
	if m.level == 0 {
		return m.f.push(lua.LString(m.text[from:to]))
	}
	return m.pushCaptures()
}

func stringGmatch(f frame) int {
	s, p := f.str(1), f.str(2)
	at := 0
	return f.push(f.builtin("gmatch", func(f frame) int {
		m := matcher{f: f, text: s, pattern: p}
		for ; at <= len(s); at++ {
			if end := m.at(at); end >= 0 {
				from := at
				at = end
				if end == from {
					at++
				}
				return m.push(from, end)
			}
		}
		return f.push(lua.LNil)
	}))
}

func stringGsub(f frame) int {
	s, p := f.str(1), f.str(2)
	with := f.L.Get(3)
	switch with.Type() {
	case lua.LTString, lua.LTNumber, lua.LTTable, lua.LTFunction:
	default:
		f.badArgument(3, "string/function/table expected")
	}
	limit := f.optInt(4, len(s)+1)
	p, anchored := strings.CutPrefix(p, "^")
	m := matcher{f: f, text: s, pattern: p}
	var b []byte
	n, at := 0, 0
	for n < limit {
		end := m.at(at)
		before := len(b)
		if end >= 0 {
			n++
			b = m.replace(b, with, at, end)
		}
		switch {
		case end > at:
			at = end
		case at < len(s):
			b = append(b, s[at])
			at++
		default:
			at = len(s) + 1
		}
		f.checkBytes(len(b))
		f.budget.grow(len(b) - before)
		if at > len(s) || anchored {
			break
		}
	}
	if at < len(s) {
		b = append(b, s[at:]...)
	}
	return f.pushAll(lua.LString(b), number(float64(n)))
}

// replace implements string.gsub for one match, m.text[from:to]. It appends the
// text that replaces the match. The second parameter is the replacement that
// the script passed to string.gsub.
func (m *matcher) replace(b []byte, with lua.LValue, from, to int) []byte {
	f := m.f
	var value lua.LValue
	switch with := with.(type) {
	case *lua.LFunction:
		f.L.Push(with)
		value = f.call(m.push(from, to))
	case *lua.LTable:
		key := lua.LValue(lua.LString(m.text[from:to]))
		if m.level > 0 {
			key = m.capture(0)
		}
		value = f.L.GetTable(with, key)
	default:
		return m.expand(b, f.text(with), from, to)
	}
	if b, ok := appendText(b, value); ok {
		return b
	}
	if lua.LVAsBool(value) {
		f.fail("invalid replacement value (a %s)", value.Type())
	}
	return append(b, m.text[from:to]...)
}

// expand appends a replacement string, in which %0 stands for the whole
// match, and %1 to %9 stand for the captures.
func (m *matcher) expand(b []byte, with string, from, to int) []byte {
	for i := 0; i < len(with); i++ {
		if with[i] != '%' {
			b = append(b, with[i])
			continue
		}
		i++
		switch {
		case i >= len(with):
			return append(b, 0)
		case !isDigit(with[i]):
			b = append(b, with[i])
		case with[i] == '0' || with[i] == '1' && m.level == 0:
			b = append(b, m.text[from:to]...)
		case int(with[i]-'0') > m.level:
			m.f.fail("invalid capture index")
		default:
			b = append(b, m.f.text(m.capture(int(with[i]-'1')))...)
		}
	}
	return b
}
