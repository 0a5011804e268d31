package keyset

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
)

// maxStampSeconds keeps the microseconds of a line's time within an int64.
const maxStampSeconds = 1 << 40

// addMonitorLine reads a line of a MONITOR log. For a command that a script
// ran, it records only the keys: the script's own line counts as the operation.
// The same holds for a line that does not count in its LogSet.
func (w *worker) addMonitorLine(line []byte) error {
	if traffic.IsMonitorReply(line) {
		w.block.endCommand(loggedCommand{opens: true})
		return nil
	}
	m := &w.logged
	if err := m.Parse(line); err != nil {
		return err
	}
	if seconds, err := strconv.ParseFloat(string(m.Stamp), 64); err == nil {
		w.micros = int64(math.Round(min(seconds, maxStampSeconds) * 1e6))
	}
	counts := w.use.Counts(&m.MonitorLine, w.micros)
	if counts {
		w.period = w.period.Join(moment(w.micros))
	}
	if err := m.Split(); err != nil {
		return err
	}
	c := keyspec.Find(m.Args)
	command := loggedCommand{client: m.Client, spec: c, called: m.Script()}
	if counts {
		command.micros = w.micros
	}
	if !w.o.wantsDB(m.DB) {
		w.block.endCommand(command) // it may begin or end a transaction
		return nil
	}
	times := uint64(1)
	if m.Script() || !counts {
		times = 0
	}
	w.found = w.found[:0]
	if c != nil {
		w.noteKeys(c, m.Args, m.DB, times)
		command.keyless = counts && c.Script() && len(w.found) == 0
	} else if len(m.Args) > 1 {
		w.sums.addUnknown(m.Args[0])
	}
	w.block.endCommand(command)
	if w.o.VisitCommand != nil && counts && w.picksCommand(m.Args) {
		w.o.VisitCommand(m, w.micros)
	}
	return nil
}

// picksCommand reports whether the filter keeps the first key of the command that was just added.
func (w *worker) picksCommand(args [][]byte) bool {
	if w.o.Filter == nil || len(w.found) == 0 {
		return true
	}
	first := w.found[0]
	picked, _ := w.o.Filter.picks(&Key{Text: args[first.Arg], Kind: first.Kind, HasKind: first.Kind != rdb.None})
	return picked
}

// addNumberedLine reads a line of a KEYS reply as redis-cli prints it on a
// terminal.
func (w *worker) addNumberedLine(line []byte) error {
	line = bytes.TrimRight(line, " ") // text copied from a terminal may have trailing spaces
	if terminalLine.Match(line) {
		w.sums.BlankLines++
		return nil
	}
	at := bytes.IndexByte(line, '"')
	if at < 0 || !numberedLine.Match(line) {
		return errors.New(`want redis-cli's number) "key"`)
	}
	var ok bool
	if w.text, ok = resp.Unquote(w.text[:0], line[at:]); !ok {
		return errors.New("the key's quotes are not closed")
	}
	w.sums.QuotedLines++
	w.addPlainKey(w.text)
	return nil
}

// terminalLine matches terminal lines that are not part of the reply: the
// prompt with the typed command, and the duration.
var terminalLine = regexp.MustCompile(`^(?:[^ "]+(?:\[\d+\])?> .*|[^ "]+>|\(\d+\.\d+s\))$`)

var numberedLine = regexp.MustCompile(`^ *(?:\d+[)~] +)+"`) // ~ is for sets in RESP3

// addCacheRow reads a row of a cache trace. If the operation is a read, the row
// contains the size of the value.
func (w *worker) addCacheRow(line []byte) error {
	row, err := traffic.ParseRow(line)
	if err != nil {
		return err
	}
	o := operation{key: row.Key, times: row.Times, write: !row.Op.Reads(), remove: row.Op == traffic.Delete, kind: rdb.String}
	if !o.remove && (o.write || row.ValueBytes > 0) {
		o.bytes, o.replaces = row.KeyBytes+row.ValueBytes, true
		w.log.sized.Store(true)
	}
	w.noteOperation(o)
	w.block.endCommand(loggedCommand{})
	return nil
}

// looksLikeTwitter reports whether head begins like a Twitter or Meta cache trace.
func looksLikeTwitter(head []byte) bool {
	line, _, _ := firstLine(head)
	_, err := traffic.ParseRow(line)
	return err == nil
}

// countedLine matches a line of uniq -c: a right-aligned number, a space and the
// text.
var countedLine = regexp.MustCompile(`^( *)(\d+) (.+)$`)

// The width of the count column in GNU and BusyBox uniq, and in BSD uniq.
const (
	countWidth    = 7
	countWidthBSD = 4
)

// looksLikeCounted reports whether every line looks like a line of uniq -c.
func looksLikeCounted(head []byte) bool {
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
	w.addKey(&w.current)
	return nil
}
