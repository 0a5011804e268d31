package script

import (
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	lua "github.com/yuin/gopher-lua"
)

// tokenKind is the kind of a JSON token. Its value is the name that cjson's
// error messages use.
type tokenKind string

// The kinds of token.
const (
	objectBegin tokenKind = "T_OBJ_BEGIN"
	objectEnd   tokenKind = "T_OBJ_END"
	arrayBegin  tokenKind = "T_ARR_BEGIN"
	arrayEnd    tokenKind = "T_ARR_END"
	stringToken tokenKind = "T_STRING"
	numberToken tokenKind = "T_NUMBER"
	boolToken   tokenKind = "T_BOOLEAN"
	nullToken   tokenKind = "T_NULL"
	colonToken  tokenKind = "T_COLON"
	commaToken  tokenKind = "T_COMMA"
	endToken    tokenKind = "T_END"
	errorToken  tokenKind = "T_ERROR"
)

// token is a JSON token. For a string, text is its value. For a errorToken,
// text describes the error.
type token struct {
	kind  tokenKind
	at    int
	text  string
	value lua.LValue
}

// jsonParser parses JSON with the same extensions and errors as cjson.
type jsonParser struct {
	f     frame
	text  string
	at    int
	depth int
}

func jsonDecode(f frame) int {
	if f.L.GetTop() != 1 {
		f.badArgument(1, "expected 1 argument")
	}
	p := &jsonParser{f: f, text: f.str(1)}
	if len(p.text) >= 2 && (p.text[0] == 0 || p.text[1] == 0) {
		f.fail("JSON parser does not support UTF-16 or UTF-32")
	}
	v := p.value(p.next())
	if t := p.next(); t.kind != endToken {
		p.expected("the end", t)
	}
	return f.push(v)
}

// expected raises the error for a token that is not allowed at its position.
// The first argument describes the allowed tokens.
func (p *jsonParser) expected(what string, t token) {
	found := string(t.kind)
	if t.kind == errorToken {
		found = t.text
	}
	p.f.fail("Expected %s but found %s at character %d", what, found, t.at+1)
}

// value parses the value whose first token is t.
func (p *jsonParser) value(t token) lua.LValue {
	p.f.budget.spend(1)
	switch t.kind {
	case stringToken:
		p.f.budget.grow(len(t.text))
		return lua.LString(t.text)
	case numberToken, boolToken:
		return t.value
	case nullToken:
		return p.f.null
	case objectBegin:
		return p.object()
	case arrayBegin:
		return p.array()
	}
	p.expected("value", t)
	return lua.LNil
}

// descend is called at the beginning of an array or object. It raises an error
// if too many are nested.
func (p *jsonParser) descend() {
	p.depth++
	if p.depth > p.f.json.decodeDepth {
		p.f.fail("Found too many nested data structures (%d) at character %d", p.depth, p.at)
	}
}

func (p *jsonParser) object() lua.LValue {
	p.descend()
	table := p.f.L.CreateTable(0, 0)
	t := p.next()
	for more := t.kind != objectEnd; more; more = p.more(objectEnd, "object", &t) {
		if t.kind != stringToken {
			p.expected("object key string", t)
		}
		key := t.text
		if t = p.next(); t.kind != colonToken {
			p.expected("colon", t)
		}
		table.RawSetString(key, p.value(p.next()))
	}
	p.depth--
	return table
}

func (p *jsonParser) array() lua.LValue {
	p.descend()
	table := p.f.L.CreateTable(4, 0)
	t := p.next()
	for n, more := 1, t.kind != arrayEnd; more; n, more = n+1, p.more(arrayEnd, "array", &t) {
		table.RawSetInt(n, p.value(t))
	}
	p.depth--
	return table
}

// more reads the token after an element of an array or object. If the token is
// a comma, more reads the next token into t and returns true. If it is the
// closing token, more returns false.
func (p *jsonParser) more(end tokenKind, name string, t *token) bool {
	switch *t = p.next(); t.kind {
	case end:
		return false
	case commaToken:
		*t = p.next()
		return true
	}
	p.expected("comma or "+name+" end", *t)
	return false
}

// marks holds the kinds of the tokens that are a single character.
var marks = [256]tokenKind{'{': objectBegin, '}': objectEnd, '[': arrayBegin, ']': arrayEnd, ':': colonToken, ',': commaToken}

// next returns the next token.
func (p *jsonParser) next() token {
	for p.at < len(p.text) && strings.IndexByte(" \t\n\r", p.text[p.at]) >= 0 {
		p.at++
	}
	t := token{at: p.at}
	if p.at >= len(p.text) {
		t.kind = endToken
		return t
	}
	c := p.text[p.at]
	rest := p.text[p.at:]
	switch {
	case marks[c] != "":
		t.kind = marks[c]
		p.at++
	case c == '"':
		p.string(&t)
	case c == '-' || isDigit(c):
		if !p.f.json.decodeInvalid && isInvalidNumber(rest) {
			t.kind, t.text = errorToken, "invalid number"
			return t
		}
		p.number(&t)
	case strings.HasPrefix(rest, "true"):
		t.kind, t.value = boolToken, lua.LTrue
		p.at += len("true")
	case strings.HasPrefix(rest, "false"):
		t.kind, t.value = boolToken, lua.LFalse
		p.at += len("false")
	case strings.HasPrefix(rest, "null"):
		t.kind = nullToken
		p.at += len("null")
	case p.f.json.decodeInvalid && isInvalidNumber(rest):
		p.number(&t)
	default:
		t.kind, t.text = errorToken, "invalid token"
	}
	return t
}

// isInvalidNumber reports whether text begins with a number that C accepts
// and JSON does not, such as 0x1 or nan.
func isInvalidNumber(text string) bool {
	if text[0] == '+' {
		return true
	}
	text = strings.TrimPrefix(text, "-")
	if text == "" {
		return false
	}
	if text[0] == '0' {
		return len(text) > 1 && (text[1]|0x20 == 'x' || isDigit(text[1]))
	}
	if text[0] <= '9' {
		return false
	}
	begin := strings.ToLower(text[:min(3, len(text))])
	return begin == "inf" || begin == "nan"
}

// number parses a number at the current position. Like C's strtod, it stops at
// the first character that cannot belong to the number.
func (p *jsonParser) number(t *token) {
	end := p.at + numberPrefix(p.text[p.at:])
	n, ok := parseNumber(p.text[p.at:end])
	if !ok {
		t.kind, t.text = errorToken, "invalid number"
		return
	}
	t.kind, t.value = numberToken, number(n)
	p.at = end
}

// numberPrefix returns the length of the prefix of text that may be a number.
// parseNumber checks whether it is one.
func numberPrefix(text string) int {
	const decimal = "0123456789"
	rest := withoutSign(text)
	begin := strings.ToLower(rest[:min(len(rest), len("infinity"))])
	for _, word := range []string{"infinity", "inf", "nan"} {
		if strings.HasPrefix(begin, word) {
			return len(text) - len(rest) + len(word)
		}
	}
	digits, mark := decimal, byte('e')
	if strings.HasPrefix(begin, "0x") {
		rest, digits, mark = rest[2:], decimal+"abcdefABCDEF", 'p'
	}
	rest = strings.TrimLeft(rest, digits)
	if fraction, found := strings.CutPrefix(rest, "."); found {
		rest = strings.TrimLeft(fraction, digits)
	}
	if rest != "" && rest[0]|0x20 == mark {
		if exponent := withoutSign(rest[1:]); exponent != "" && isDigit(exponent[0]) {
			rest = strings.TrimLeft(exponent, decimal)
		}
	}
	return len(text) - len(rest)
}

func withoutSign(text string) string {
	if text != "" && (text[0] == '-' || text[0] == '+') {
		return text[1:]
	}
	return text
}

// string parses a string, and stores it in t. The parser must be at the opening
// quote.
func (p *jsonParser) string(t *token) {
	p.at++
	t.kind = stringToken
	rest := p.text[p.at:]
	if end := strings.IndexAny(rest, "\"\\\x00"); end >= 0 && rest[end] == '"' {
		t.text = rest[:end]
		p.at += end + 1
		return
	}
	var b []byte
	for p.at < len(p.text) {
		switch rest = p.text[p.at:]; {
		case rest[0] == '"':
			p.at++
			t.text = string(b)
			return
		case rest[0] != '\\':
			b = append(b, rest[0])
			p.at++
		case strings.HasPrefix(rest, `\u`):
			code, size := unicodeEscape(rest)
			if size == 0 {
				*t = token{kind: errorToken, at: p.at, text: "invalid unicode escape code"}
				return
			}
			b = utf8.AppendRune(b, code)
			p.at += size
		case len(rest) > 1 && strings.IndexByte(escapeLetters, rest[1]) >= 0:
			b = append(b, escaped[strings.IndexByte(escapeLetters, rest[1])])
			p.at += 2
		default:
			*t = token{kind: errorToken, at: p.at, text: "invalid escape code"}
			return
		}
	}
	*t = token{kind: errorToken, at: len(p.text), text: "unexpected end of string"}
}

// unicodeEscape decodes a \uXXXX escape at the start of text, or two
// escapes that form a surrogate pair. size is the number of bytes consumed, or
// 0 if the escape is invalid.
func unicodeEscape(text string) (code rune, size int) {
	unit := func(text string) (rune, bool) {
		if len(text) < 6 || text[0] != '\\' || text[1] != 'u' {
			return 0, false
		}
		n, err := strconv.ParseUint(text[2:6], 16, 16)
		return rune(n), err == nil
	}
	high, ok := unit(text)
	switch {
	case !ok:
		return 0, 0
	case !utf16.IsSurrogate(high):
		return high, 6
	}
	low, _ := unit(text[6:])
	if code = utf16.DecodeRune(high, low); code == utf8.RuneError {
		return 0, 0
	}
	return code, 12
}
