// Package configfile reads and rewrites files in the syntax of redis.conf: one
// directive per line, with comments and quotation marks. The package interprets
// only the "include" directive; it returns all others to the caller.
package configfile

import (
	"errors"
	"fmt"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
)

// Directive is a line that sets a parameter.
type Directive struct {
	File  string
	Line  int    // line number, beginning with 1
	Name  string // in lower case
	Words []string
}

// Place returns the directive's position as FILE:LINE.
func (d Directive) Place() string { return fmt.Sprintf("%s:%d", d.File, d.Line) }

// Value returns the words after the name, with a space between them.
func (d Directive) Value() string { return strings.Join(d.Words, " ") }

// Parse returns the directives of a text. The error lists every invalid line
// with its position.
func Parse(file, text string) ([]Directive, error) {
	var directives []Directive
	var errs []error
	number := 0
	for line := range strings.Lines(text) {
		number++
		d := Directive{File: file, Line: number}
		words, err := split(line)
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", d.Place(), err))
			continue
		}
		if len(words) > 0 {
			d.Name, d.Words = strings.ToLower(words[0]), words[1:]
			directives = append(directives, d)
		}
	}
	return directives, errors.Join(errs...)
}

var (
	errQuotes   = errors.New("a quotation mark is not closed, or no space follows the closing one")
	errZeroByte = errors.New("a zero byte: this is not a text file")
)

// split returns the words of a line. It returns none for an empty line or a
// comment.
func split(line string) ([]string, error) {
	line = strings.TrimSpace(line)
	if strings.HasPrefix(line, "#") {
		return nil, nil
	}
	if strings.IndexByte(line, 0) >= 0 {
		return nil, errZeroByte
	}
	parts, balanced := resp.SplitWords([]byte(line), nil)
	if !balanced {
		return nil, errQuotes
	}
	return lists.Map(parts, func(part []byte) string { return string(part) }), nil
}

// Quote returns a word in the form that split reads: unchanged, or in double
// quotes if the word is empty or has unusual characters.
func Quote(word string) string {
	if word != "" && !strings.ContainsFunc(word, isUnusual) {
		return word
	}
	var b strings.Builder
	b.WriteByte('"')
	for at := range len(word) {
		switch c := word[at]; {
		case c == '"' || c == '\\':
			b.WriteByte('\\')
			b.WriteByte(c)
		case c < ' ' || c == 0x7f:
			fmt.Fprintf(&b, `\x%02x`, c)
		default:
			b.WriteByte(c)
		}
	}
	b.WriteByte('"')
	return b.String()
}

func isUnusual(r rune) bool {
	isLetterOrDigit := r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
	return !isLetterOrDigit && !strings.ContainsRune("-_./:*%+,@", r)
}
