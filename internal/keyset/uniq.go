package keyset

import (
	"errors"
	"fmt"
	"regexp"
)

// countedLine matches a line of uniq -c: a right-aligned number, a space and the
// text.
var countedLine = regexp.MustCompile(`^( *)(\d+) (.+)$`)

// The widths of the column with the numbers: in GNU and BusyBox, and in BSD.
const (
	countWidth    = 7
	countWidthBSD = 4
)

// looksCounted reports whether every line looks like a line of uniq -c.
func looksCounted(head []byte) bool {
	lines, padded := 0, false
	for len(head) > 0 {
		line, length, ended := firstLine(head)
		if !ended && lines > 0 {
			break // the line may be cut off at the end of head
		}
		head = head[length:]
		m := countedLine.FindSubmatch(line)
		if m == nil {
			return false
		}
		width := len(m[1]) + len(m[2])
		if width < countWidthBSD || len(m[1]) > 0 && width != countWidth && width != countWidthBSD {
			return false
		}
		padded = padded || len(m[1]) > 0
		lines++
	}
	return padded
}

// addCountedLine reads a line of uniq -c: the number of occurrences, and the key.
func (w *worker) addCountedLine(line []byte) error {
	m := countedLine.FindSubmatch(line)
	if m == nil {
		return errors.New("want a number and a key, as uniq -c prints them")
	}
	n, err := amount(m[2])
	if err != nil {
		return fmt.Errorf("count %s: %w", m[2], err)
	}
	w.current = Key{Text: m[3], Bytes: uint64(len(m[3])), Ops: n, HasOps: true}
	w.addEntry(&w.current)
	return nil
}
