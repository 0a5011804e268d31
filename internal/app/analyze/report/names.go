package report

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"slotbench/internal/keys/partfile"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// Printable returns a text unchanged if all its characters are printable, and
// otherwise in quotes with escapes, as redis-cli prints it. Text that begins
// with a quote is always quoted, so that the two forms cannot be confused.
func Printable(text string) string {
	unprintable := strings.ContainsFunc(text, func(c rune) bool { return !unicode.IsPrint(c) })
	if unprintable || !utf8.ValidString(text) || strings.HasPrefix(text, `"`) {
		return string(resp.AppendQuoted(nil, []byte(text)))
	}
	return text
}

// Ranges returns the slot ranges, separated by spaces.
func Ranges(ranges []slot.Range) string {
	return strings.Join(lists.Map(ranges, slot.Range.String), " ")
}

// Unnamed returns a placeholder for a key or hash tag whose name is not in
// the input.
func Unnamed(id sketch.ID) string {
	return fmt.Sprintf("(no name, slot %d)", slot.DefaultCount.FromCRC(id.CRC()))
}

// NoNamesError returns an error that explains why a part contains no names of
// keys and templates.
func NoNamesError(f *partfile.File) error {
	if f.NamesLeftOut {
		return errors.New("the summary file was made with --no-names, so it contains no names: create it again without that flag")
	}
	return errors.New("the summary file was made from slot statistics, which contain no key names")
}
