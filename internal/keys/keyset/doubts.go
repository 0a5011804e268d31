// This file says what else a list of keys looks like. Its answers only choose the words of a
// refusal or a warning: see rule 3 in list.go.

package keyset

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/redis/resp"
)

// doubtOf returns what a list looks like if that is not keys, with the remedy, or "".
func doubtOf(head []byte) string {
	var first []byte
	for first = range filledLines(head) {
		break
	}
	if isQuotedKey(first) && mostLines(head, isQuotedKey) { // as redis-cli --no-raw prints them
		return ""
	}
	if log := beginningLog(head); log != nil {
		return fmt.Sprintf("the format %s, though only in a few lines: add --input %[1]s to leave out the others", log.format)
	}
	switch {
	case looksLikeNUL(head):
		return "text with zero bytes: add --input nul if they separate the keys, or else save it as UTF-8"
	case looksLikeBinary(head):
		return fmt.Sprintf("binary data of an unknown format (it begins with %s)", snippet(head[:min(len(head), 16)]))
	case looksLikeJSONList(head):
		return "several JSON lists, or a damaged one: add --input json-list if the elements are the keys"
	case looksLikeObject(head):
		return `JSON with no recognisable keys: want one object with a "key" per line, or a list of such objects ` +
			`(jq -c to_entries makes one from an object whose names are the keys)`
	case looksLikeInline(head):
		return fmt.Sprintf("commands, such as %s: add --input inline", snippet(first))
	case printedAnswer.Match(head):
		return "output of redis-cli that is not a list of keys"
	case typedCommand.Match(first):
		return "a copy of a terminal: remove the command above the keys, and the prompt below them"
	case numbersBelow.Match(head):
		return "keys with a number below each: if that is the key's bytes, join the two with paste -d, - -, and add --input csv"
	case quotedCell.Match(first):
		return "a table, or a JSON list without its brackets: name the columns in a first line, or put [ above and ] below"
	case hasValues(head), namesColumns(first):
		return fmt.Sprintf("a table that begins with %s, and has no header with a key column: add --input csv if sizes follow the keys, "+
			"or name the columns in a first line, such as key,type,bytes", snippet(first))
	case mostLines(head, singleQuoted.Match):
		return fmt.Sprintf("keys in the quotes of a programming language, such as %s: print them without quotes", snippet(first))
	case mostLines(head, endsInBlank):
		return "keys with blanks at the ends of the lines, as a terminal adds them: remove the blanks"
	}
	return ""
}

// keyAndNumber matches a line that is no number, and a line with a number below it.
const keyAndNumber = `(?:.*[^\d\s].*\n(?:\(integer\) )?\d+\r?\n)`

var (
	// printedAnswer matches a reply as redis-cli prints it on a terminal, with a number before each element.
	printedAnswer = regexp.MustCompile(`^ *1\) (?:1\) )*[("]`)
	typedCommand  = regexp.MustCompile(`(?:^|[ /])(?:redis|valkey)-cli `)
	// numbersBelow matches the output of a loop that prints each key and then asks for its size.
	numbersBelow = regexp.MustCompile(`^(?:` + keyAndNumber + `{10}|` + keyAndNumber + `{2,}$)`)
	singleQuoted = regexp.MustCompile(`^(?:b?'.*'|\(b?'.*\)),?$`)
	quotedCell   = regexp.MustCompile(`^"[^"]*"[,;\t]`)
)

// namesColumns reports whether a line has several names, one of which is usual for a column.
func namesColumns(line []byte) bool {
	names := strings.FieldsFunc(string(line), func(r rune) bool { return r == ',' || r == ';' || r == '\t' })
	anyKnown := false
	for _, name := range names {
		if !isName(name) {
			return false
		}
		_, _, known := columnMeaning(name)
		anyKnown = anyKnown || known
	}
	return anyKnown && len(names) > 1
}

func isQuotedKey(line []byte) bool {
	_, ok := resp.Unquote(nil, bytes.TrimRight(line, " "))
	return ok
}

func endsInBlank(line []byte) bool { return line[0] != '"' && line[len(line)-1] == ' ' }

// maxCheckedLines limits the lines from which a format is recognised.
const maxCheckedLines = 1000

// filledLines returns the first lines of an input that are not blank, without their line ends.
func filledLines(head []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		count := 0
		for line := range bytes.Lines(head) {
			isCut := count > 0 && len(head) >= sniffBytes && line[len(line)-1] != '\n'
			if isCut || count == maxCheckedLines {
				return
			}
			if len(bytes.TrimSpace(line)) == 0 {
				continue
			}
			count++
			if !yield(trimLineEnd(line)) {
				return
			}
		}
	}
}

// mostLines reports whether at least half of the first lines of an input match.
func mostLines(head []byte, matches func(line []byte) bool) bool {
	lines, matching := 0, 0
	for line := range filledLines(head) {
		lines++
		if matches(line) {
			matching++
		}
	}
	return matching > 0 && 2*matching >= lines
}

// innerLines reports whether all of the first lines of an input match. The very first and last
// need not if most lines do, since they may be cut off, or be a shell's prompts.
func innerLines(head []byte, matches func(line []byte) bool) bool {
	isMessage := func(line []byte) bool { return bytes.HasPrefix(line, []byte("Warning: ")) } // of redis-cli, once for each node
	lines := slices.DeleteFunc(slices.Collect(filledLines(head)), isMessage)
	if len(lines) > 2 && slices.ContainsFunc(lines[1:len(lines)-1], func(line []byte) bool { return !matches(line) }) {
		return false
	}
	return mostLines(head, matches)
}

// mostLinesHave reports whether at least half of the first lines of an input have a separator.
func mostLinesHave(head []byte, separator byte) bool {
	return mostLines(head, func(line []byte) bool { return bytes.IndexByte(line, separator) >= 0 })
}

// valueText matches a number, a size or a type.
const valueText = `"?(?:-?\d[\d.]*(?i: ?(?:[kmg]?i?b|bytes))?|string|hash|list|z?set|stream)"?`

// These match a field with such a value. Blanks and pipes are common in names, so they
// count as separators only for the first and the last field.
var (
	lastValue  = regexp.MustCompile(`[,;\t |]` + valueText + `$`)
	valueField = regexp.MustCompile(`^ *` + valueText + `[,;\t |]|[,;\t]` + valueText + `[,;\t]|` + lastValue.String())
)

// hasValues reports whether most lines have a field with a value, and differ even without it, as
// the rows of a table do. The names "order 17" and "order 52" do not.
func hasValues(head []byte) bool {
	const leastDistinct = 0.9 // SCAN may return a few keys twice
	valued := 0
	keys := map[string]bool{}
	mostHaveOne := mostLines(head, func(line []byte) bool {
		if !bytes.ContainsAny(line, ",;\t |") || !valueField.Match(line) {
			return false
		}
		valued++
		rest := lastValue.ReplaceAll(line, nil)
		if len(rest) == len(line) {
			rest = valueField.ReplaceAll(line, nil)
		}
		keys[string(rest)] = true
		return true
	})
	return mostHaveOne && valued > 1 && float64(len(keys)) >= leastDistinct*float64(valued)
}

// looksLikeNUL reports whether zero bytes separate the keys. Such files may also
// contain line ends, because people use this format for keys with line ends.
// The separator is therefore the more frequent of the two. Keys that were
// written by Java are an exception: they contain zero bytes and other control
// characters, but are on separate lines.
func looksLikeNUL(head []byte) bool {
	zeros := bytes.Count(head, []byte{0})
	return zeros > bytes.Count(head, []byte{'\n'}) && 2*controls(head) < zeros && 2*bytes.Count(head, []byte{0, 0}) < zeros
}

// controls counts the control characters in head, other than NUL, line ends,
// tab and escape.
func controls(head []byte) (n int) {
	for _, b := range head {
		if b < ' ' && b != 0 && b != '\n' && b != '\r' && b != '\t' && b != 0x1B {
			n++
		}
	}
	return n
}

// looksLikeBinary reports whether the data is binary, so that its lines cannot be
// keys. Binary data has many zero bytes, or looks compressed: line ends occur
// only by chance.
func looksLikeBinary(head []byte) bool {
	const chanceLineBytes = 100
	lines := bytes.Count(head, []byte{'\n'}) + 1
	return 4*bytes.Count(head, []byte{0}) > len(head) ||
		16*controls(head) > len(head) && len(head) > chanceLineBytes*lines
}

// looksLikeObject reports whether the text begins like a JSON object, or like a
// list of lists. A key can also begin with a brace, because of its hash tag,
// but then no quote follows.
func looksLikeObject(head []byte) bool {
	rest := bytes.TrimLeft(head, " \t\r\n")
	if len(rest) == 0 || rest[0] != '{' && rest[0] != '[' {
		return false
	}
	decoder := json.NewDecoder(bytes.NewReader(rest))
	for range 3 { // a bracket, a name or value, and the text after it
		if _, err := decoder.Token(); err != nil {
			return false
		}
	}
	return true
}
