package workloads

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A key template is a string with placeholders:
//
//	%d      the key's number in its family, from 0 (divided by the ranges)
//	%08d    the same, padded with zeros to 8 digits; %x, %08x: hexadecimal
//	%[N]d   the number named N: tag, member, or one of the family's ranges
//	%[slot]s  a string that hashes to the spec's slot
//	%[pad]s   enough x characters to pad the key to its size, at least one
//	%[pad]d   the same with zeros
//	%%      a percent sign
//
// Braces have no special meaning in a template. They become part of the key,
// where Redis uses the text between them as the hash tag.

// fieldKind is the kind of a part of a template.
type fieldKind uint8

const (
	literalField fieldKind = iota
	idField                // number of the key, divided by the product of the ranges
	tagField
	memberField
	rangeField // number of the key, divided by div, modulo mod
	slotField  // compile replaces it with a literal
	padField   // x or zeros up to the size of the key
)

// part is a part of a template: a literal or a number.
type part struct {
	text  string // for literalField
	kind  fieldKind
	name  string // name in brackets, or ""
	hex   bool
	zeros bool  // for padField: zeros instead of x
	width int   // smallest number of digits
	div   int64 // for idField and rangeField: the divisor
	mod   int64 // for rangeField: the modulus
}

// parseTemplate parses a template. It refuses a template if the text after a
// number could be read as more digits of that number, because two keys could
// then have the same name.
func parseTemplate(text string) ([]part, error) {
	if len(text) > MaxTemplateBytes {
		return nil, fmt.Errorf("is %d bytes long, the limit is %d", len(text), MaxTemplateBytes)
	}
	var parts []part
	for text != "" {
		switch literal, _, _ := strings.Cut(text, "%"); {
		case literal != "":
			parts, text = append(parts, part{text: literal}), text[len(literal):]
		case strings.HasPrefix(text, "%%"):
			parts, text = append(parts, part{text: "%"}), text[2:]
		default:
			field, rest, err := parseField(text)
			if err != nil {
				return nil, err
			}
			parts, text = append(parts, field), rest
		}
	}
	return parts, checkSeparated(parts)
}

// parseField parses a field at the beginning of text, including its percent
// sign.
func parseField(text string) (field part, rest string, err error) {
	rest = text[1:]
	if strings.HasPrefix(rest, "[") {
		end := strings.IndexByte(rest, ']')
		if end < 2 {
			return part{}, "", fmt.Errorf("has %q without a name in brackets; write %%[NAME]d", clip(text))
		}
		field.name, rest = rest[1:end], rest[end+1:]
	}
	digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
	widthText := rest[:digits]
	rest = rest[digits:]
	if widthText != "" {
		if widthText[0] != '0' || len(widthText) > 3 {
			return part{}, "", fmt.Errorf("has %q: numbers are padded with zeros, as in %%08d", clip(text))
		}
		field.width, _ = strconv.Atoi(widthText)
		if field.width == 0 || field.width > MaxFieldWidth {
			return part{}, "", fmt.Errorf("has %q: a number is padded to 1 to %d digits", clip(text), MaxFieldWidth)
		}
	}
	verb := byte(0)
	if rest != "" {
		verb, rest = rest[0], rest[1:]
	}
	switch {
	case field.name == "slot" && verb == 's' && field.width == 0:
		field.kind = slotField
		return field, rest, nil
	case field.name == "pad" && (verb == 's' || verb == 'd') && field.width == 0:
		field.kind, field.zeros = padField, verb == 'd'
		return field, rest, nil
	case field.name == "pad":
		return part{}, "", fmt.Errorf("has %q: padding is written %%[pad]s, or %%[pad]d for zeros", clip(text))
	case field.name == "slot":
		return part{}, "", fmt.Errorf("has %q: the slot's text is written %%[slot]s", clip(text))
	case verb == 'x':
		field.hex = true
	case verb != 'd':
		return part{}, "", fmt.Errorf("has %q: want %%d, %%x, %%08d, %%[NAME]d, or %%%% for a percent sign", clip(text))
	}
	switch field.name {
	case "":
		field.kind = idField
	case "tag":
		field.kind = tagField
	case "member":
		field.kind = memberField
	default:
		field.kind = rangeField
	}
	return field, rest, nil
}

// hasField reports whether a template has a part of the given kind.
func hasField(parts []part, kind fieldKind) bool {
	return slices.ContainsFunc(parts, func(p part) bool { return p.kind == kind })
}

// clip shortens text for an error.
func clip(text string) string {
	const most = 24
	if len(text) > most {
		return text[:most] + "…"
	}
	return text
}

// checkSeparated returns an error if the text after a number could be read as
// more digits of that number.
func checkSeparated(parts []part) error {
	for i, p := range parts {
		if p.kind == literalField || i+1 == len(parts) {
			continue
		}
		next := parts[i+1]
		if next.kind != literalField && next.kind != p.kind && (next.kind == padField && !next.zeros || p.kind == padField && !p.zeros) {
			continue // a number next to x characters is unambiguous
		}
		if next.kind != literalField || p.holds(next.text[0]) {
			return fmt.Errorf("has a number directly before text that could be read as part of it, so two keys could be the same; put a separator such as ':' between them")
		}
	}
	return nil
}

// holds reports whether the text that a field stands for can contain the byte.
func (p *part) holds(b byte) bool {
	if p.kind == padField {
		return b == p.filler()
	}
	return '0' <= b && b <= '9' || p.hex && 'a' <= b && b <= 'f'
}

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
// template has a literal here, its own probeBytes call supplies that literal's
// digit.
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
