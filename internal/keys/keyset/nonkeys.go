package keyset

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/redis/rdb"
)

// nonKeyPattern describes lines that look like keys, but contain something besides the
// key.
type nonKeyPattern struct {
	every *regexp.Regexp // matches every line
	some  *regexp.Regexp // must match at least one line; nil: no such condition
	what  string         // describes the lines, and explains how to turn them into keys
}

// keyPattern matches a key pattern in which * replaces a segment, as in user:*.
var keyPattern = regexp.MustCompile(`(?:^|[^\pL\pN])\*(?:$|[^\pL\pN])`)

// nonKeyPatterns holds the known kinds of such lines. They are checked in this
// order.
var nonKeyPatterns = []nonKeyPattern{
	{keyPattern, nil, "a list of patterns: analyze needs the keys themselves"},
	{regexp.MustCompile(`^\S+ +-?\d+$`), regexp.MustCompile(` -\d+$`), "keys with a number after each, some below 0, as TTL returns them: put the line key ttl above"},
	{regexp.MustCompile(`^"[^"]*",?$`), regexp.MustCompile(`,$`), "a JSON list without its brackets: put [ above and ] below"},
	{regexp.MustCompile(`^[^=]*\d[^=]*=\d+$`), nil, "keys with = and a number after each: put a comma in place of ="},
	{regexp.MustCompile(`^\S.* \d[\d.,]* (?i:b|bytes?|[kmg]i?b)$`), nil, "keys with a size after each: put a comma between the two, and no blank within the size"},
	{regexp.MustCompile(`^\d{4}-\d\d-\d\d[ T]`), nil, "lines that begin with a date: remove the dates"},
	{regexp.MustCompile(`^b?'.*'$`), nil, "keys in single quotes: remove the quotes"},
	{regexp.MustCompile(`^ *(?:- |\* |\d+[).] )`), nil, "items of a list: remove the bullets or numbers before the keys"},
}

// exportedDump matches a text that begins with hexkey,hexdump and perhaps a TTL or a header. A DUMP ends with
// two bytes of version and eight of checksum, unless it is so long that the text ends first.
var exportedDump = regexp.MustCompile(`^(?i:.*(?:dump|value).*\n)?"?[[:xdigit:]]+"?,"?[[:xdigit:]]{6,}` +
	`(?:00[[:xdigit:]]{16}"?(?:,"?-?\d*"?)?\r?(?:\n|$)|[[:xdigit:]]{100}$)`)

var typedCommand = regexp.MustCompile(`(?:^|[ /])(?:redis|valkey)-cli `)

var numberLine = regexp.MustCompile(`^(?:\(integer\) )?\d+$`)

// maxCheckedLines is the largest number of lines to check.
const maxCheckedLines = 1000

// checkLines returns an error if the lines at the beginning of an input contain
// something besides keys. If only the first line is doubtful, it returns a
// remark.
func checkLines(head []byte) (remark string, err error) {
	first, length, _ := firstLine(head)
	if typedCommand.Match(first) {
		return "", notKeys("a copy of a terminal: remove the command above the keys, and the prompt below them")
	}
	// For pattern i, met[i] counts the lines before the first mismatch, and
	// some[i] records whether one of them also matched the field "some".
	met, some := make([]int, len(nonKeyPatterns)), make([]bool, len(nonKeyPatterns))
	lines, numbers, evenNumbers := 0, 0, 0
	var separators [len(rareSeparators)]int // how often each separator occurs per line; 0 if that varies
	for line := range bytes.Lines(head) {
		if lines == maxCheckedLines {
			break
		}
		line = trimLineEnd(line)
		if len(bytes.TrimLeft(line, " ")) == 0 {
			continue
		}
		for i, d := range nonKeyPatterns {
			if met[i] == lines && d.every.Match(line) { // all lines before have matched
				met[i]++
				some[i] = some[i] || d.some == nil || d.some.Match(line)
			}
		}
		for i := range separators {
			if n := strings.Count(string(line), rareSeparators[i:i+1]); lines == 0 {
				separators[i] = n
			} else if n != separators[i] {
				separators[i] = 0
			}
		}
		lines++
		if numberLine.Match(line) {
			numbers++
			evenNumbers += 1 - lines%2
		}
	}
	if lines == 1 && numbers == 1 {
		return "", notKeys("a number alone, such as the output of DBSIZE, which names no key")
	}
	if lines < 2 || length == len(head) {
		return "", nil
	}
	for i, d := range nonKeyPatterns {
		if met[i] == lines && some[i] {
			return "", notKeys(d.what)
		}
	}
	for i, n := range separators {
		if n > 0 {
			return "", notKeys(fmt.Sprintf("a table with %d columns, as in %s, without a header that says which column is the key: name the columns in a first line, such as key%[3]cbytes", n+1, snippet(first), rareSeparators[i]))
		}
	}
	if hasTypeColumn(head) {
		return "", notKeys(fmt.Sprintf("a table with blanks between its columns, as in %s, without a header: name the columns in a first line, such as key type bytes ttl", snippet(first)))
	}
	name, _, isKey := columnMeaning(string(first))
	switch {
	case numbers > 0 && numbers == evenNumbers && numbers == lines/2:
		return "", notKeys("keys with a number below each: if that is the key's bytes, join the two with paste -d, - -")
	case isKey && name == keyColumn && isName(string(first)), numbers == 1 && numberLine.Match(first):
		return fmt.Sprintf("the first line, %s, counts as a key: remove it if it is a header or SCAN's cursor", snippet(first)), nil
	}
	return "", nil
}

// moduleType matches the types of the usual modules.
var moduleType = regexp.MustCompile(`^(ReJSON-RL|MBbloom(--|CF)|\w{4}-TYPE|bloomfltr|graphdata|trietype0|vectorset)$`)

// namesType reports whether a word is an answer of TYPE.
func namesType(word []byte) bool { return parseKind(word) != rdb.None || moduleType.Match(word) }

// hasTypeColumn reports whether the same one of several words names a type in every line. It counts
// from the end, since a key may contain blanks.
func hasTypeColumn(head []byte) bool {
	columns, lines := ^uint64(0), 0 // a bit for each column that has had only types
	for line := range bytes.Lines(head) {
		words := strings.Fields(string(line))
		if len(words) == 0 || slices.Contains(words, "none") { // the type of a key that has expired since SCAN
			continue
		}
		types := uint64(0)
		for i, word := range words {
			if namesType([]byte(word)) {
				types |= 1 << (len(words) - 1 - i)
			}
		}
		if columns &= types; columns == 0 || len(words) == 1 {
			return false
		}
		lines++
	}
	return lines > 1
}

// rareSeparators holds characters that are rare in keys. If one of them occurs
// equally often in every line, it separates columns.
const rareSeparators = ",\t;"

// oneColumn recognises keys with additional quotes or blanks. redis-cli doubles
// each backslash within quotes. If backslashes are single, another program has
// added the quotes. Blanks at line ends come from text that was copied from a
// terminal. In these cases, oneColumn returns the columns of a table that has
// only keys, and otherwise nil.
func oneColumn(head []byte) (c *columns, remark string) {
	lines, blanks, quoted, plain := 0, 0, 0, false
	for line := range bytes.Lines(head) {
		line = trimLineEnd(line)
		if len(line) == 0 {
			continue
		}
		lines++
		if line[len(line)-1] == ' ' {
			blanks++
		}
		if line[0] == '"' {
			quoted++
			plain = plain || plainBackslash.Match(line)
		}
	}
	c = noColumns(',')
	c.withoutHeader(0)
	switch {
	case plain && quoted == lines:
		return c, "backslashes within quotes are read literally, since redis-cli would have doubled them"
	case lines > 1 && 2*blanks > lines && quoted == 0:
		c.padded = true
		return c, "blanks at line ends, which terminals add, are left out; --input lines keeps them"
	}
	return nil, ""
}

// plainBackslash matches a line in quotes with a backslash that redis-cli would
// not have written.
var plainBackslash = regexp.MustCompile(`^"(?:[^\\]|\\[\\"nrtab]|\\x[0-9a-f]{2})*\\(?:[^\\"nrtabx]|x[^0-9a-f]|x.[^0-9a-f])`)
