package keyset

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"slotbench/internal/redis/resp"
)

// The lines in which redis-cli names large or hot keys, in all versions:
//
//	[00.00%] Biggest string found so far '"user:1"' with 7 bytes
//	Biggest   hash found "h" has 2 fields
//	hot key found with counter: 9	keyname: "user:1"
var (
	findingsHead = regexp.MustCompile(`^\s*# Scanning the entire keyspace to find (?:biggest|hot) keys`)
	bigKey       = regexp.MustCompile(`^(?:\[[0-9.]+%\] )?Biggest +(\w+) +found(?: so far)? +(.+) (?:with|has) (\d+) (\w+)$`)
	hotKeySoFar  = regexp.MustCompile(`^\[[0-9.]+%\] Hot key +(.+) found so far with counter (\d+)$`)
	hotKey       = regexp.MustCompile(`^hot key found with counter: (\d+)\s+keyname: (.+)$`)
	sampledKeys  = regexp.MustCompile(`^Sampled (\d+) keys in the keyspace`)
)

func looksLikeFindings(head []byte) bool { return findingsHead.Match(head) }

// maxFindings is the maximum number of distinct keys in the output of one
// redis-cli run. Real output names a few dozen.
const maxFindings = 100_000

// findings holds the keys named in the output of redis-cli, each with the
// values last printed for it.
type findings struct {
	at      map[string]int
	entries []Key
	sampled string // the number of keys that redis-cli has examined, as printed
	hot     bool
}

// readFindings reads the output of redis-cli --bigkeys, --memkeys or --hotkeys.
func (in *input) readFindings(ctx context.Context, _ *Options, workers []*worker) error {
	f := findings{at: map[string]int{}}
	for err := error(nil); err == nil && ctx.Err() == nil; in.note.Lines++ {
		var line []byte
		if line, err = in.reader.ReadSlice('\n'); err != nil && !errors.Is(err, io.EOF) {
			return fmt.Errorf("line %d: %w", in.note.Lines+1, err)
		}
		if errors.Is(err, io.EOF) && len(line) == 0 {
			break
		}
		if !f.line(trimLineEnd(line)) {
			return fmt.Errorf("line %d: more than %d keys", in.note.Lines+1, maxFindings)
		}
	}
	for i := range f.entries {
		workers[0].addKey(&f.entries[i])
	}
	if f.sampled != strconv.Itoa(len(f.entries)) {
		in.note.Notices.Addf(OnlyFindings, "redis-cli found these %d keys among %s: the others are not in the file", len(f.entries), cmp.Or(f.sampled, "all"))
	}
	if f.hot {
		in.note.Notices.Addf(OpsFromLFU, "operations are LFU counters, which grow with the logarithm of accesses")
	}
	return ctx.Err()
}

// line reads one line. It returns false if the output names too many keys.
func (f *findings) line(line []byte) bool {
	if m := sampledKeys.FindSubmatch(line); m != nil {
		f.sampled = string(m[1])
		return true
	}
	var e Key
	var name, number []byte
	if m := bigKey.FindSubmatch(line); m != nil {
		name, number = m[2], m[3]
		e = Key{HasKind: true, Kind: parseKind(m[1]), HasBytes: string(m[4]) == "bytes"}
	} else if m := hotKey.FindSubmatch(line); m != nil {
		name, number, e.HasOps = m[2], m[1], true
	} else if m := hotKeySoFar.FindSubmatch(line); m != nil {
		name, number, e.HasOps = m[1], m[2], true
	}
	n, err := amount(number)
	if name == nil || err != nil { // the line names no key, or its number is impossibly large
		return true
	}
	e.Text = foundName(name)
	e.Bytes = uint64(len(e.Text))
	switch {
	case e.HasOps:
		e.Ops, f.hot = n, true
	case e.HasBytes:
		e.Bytes = n
	default:
		e.Elements = n
	}
	at, known := f.at[string(e.Text)]
	switch {
	case known:
		f.entries[at].merge(&e)
	case len(f.entries) == maxFindings:
		return false
	default:
		f.at[string(e.Text)] = len(f.entries)
		f.entries = append(f.entries, e)
	}
	return true
}

// merge adds the values that another line gives for the same key. For example,
// --bigkeys prints a key's length, and --memkeys its memory usage.
func (e *Key) merge(other *Key) {
	if other.HasBytes {
		e.Bytes, e.HasBytes = max(other.Bytes, e.Bytes), true
	}
	if other.HasOps {
		e.Ops, e.HasOps = other.Ops, true
	}
	if other.HasKind {
		e.Kind, e.HasKind = other.Kind, true
	}
	e.Elements = max(e.Elements, other.Elements)
}

// foundName returns the name of a key without quotes. Depending on its version,
// redis-cli prints the name bare, in double quotes, or in double quotes nested
// in single quotes.
func foundName(text []byte) []byte {
	if len(text) > 1 && text[0] == '\'' && text[len(text)-1] == '\'' {
		text = text[1 : len(text)-1]
	}
	if len(text) > 0 && text[0] == '"' {
		if name, ok := resp.Unquote(nil, text); ok {
			return name
		}
	}
	return bytes.Clone(text)
}

// answerHead matches the beginning of the output of redis-cli --csv: quoted
// keys, separated by commas. The second key may be cut off.
var answerHead = regexp.MustCompile(`^"(?:[^"\\\n]|\\.)*","`)

// answeredCursor matches a SCAN cursor at the start of redis-cli --csv output.
// A leading number is taken for a cursor if the next key is not a number.
var answeredCursor = regexp.MustCompile(`^("\d+",)"[^"]*[^"0-9]`)

// looksLikeAnswers reports whether head is a single reply printed by redis-cli
// --csv. Several such lines are a table, not a reply.
func looksLikeAnswers(head []byte) bool {
	_, length, _ := firstLine(head)
	return answerHead.Match(head) && len(bytes.TrimSpace(head[length:])) == 0
}

// answers returns a reader that converts a reply printed by redis-cli --csv to
// one key per line, quoted as redis-cli --scan prints them.
func answers(r *bufio.Reader) *bufio.Reader {
	return bufio.NewReaderSize(&answerReader{in: r}, r.Size())
}

type answerReader struct {
	in              *bufio.Reader
	quoted, escaped bool
}

// Read implements io.Reader.
func (a *answerReader) Read(p []byte) (int, error) {
	n, err := a.in.Read(p)
	for i, b := range p[:n] {
		switch {
		case a.escaped:
			a.escaped = false
		case b == '\\':
			a.escaped = a.quoted
		case b == '"':
			a.quoted = !a.quoted
		case b == ',' && !a.quoted:
			p[i] = '\n'
		}
	}
	return n, err
}
