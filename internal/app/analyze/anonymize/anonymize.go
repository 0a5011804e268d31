// Package anonymize writes the output of analyze anonymize: keys whose text is
// replaced, and what that still reveals.
package anonymize

import (
	"bytes"
	"fmt"
	"io"
	"strconv"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/resp"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/shell"
)

// Writer holds what the goroutines share that replace the text of keys.
type Writer struct {
	secret, format string
	terminal       bool     // the output goes to a terminal
	columns        []column // nil if the output is lines
	anonymizers    []*template.Anonymizer
}

// NewWriter returns a Writer for a report.Stream. format is "lines", "csv" or "auto",
// which chooses CSV if the keys have more than a name.
func NewWriter(secret, format string, terminal bool) *Writer {
	return &Writer{secret: secret, format: format, terminal: terminal}
}

// Begin chooses the columns for which the first key has a value, and writes the
// header.
func (d *Writer) Begin(out *bytes.Buffer, k *keyset.Key) {
	if d.format != "csv" && (d.format != "auto" || !k.HasBytes && !k.HasOps && !k.HasKind && !k.HasTTL) {
		return
	}
	var head []string
	for _, c := range columns {
		if c.has(k) {
			d.columns = append(d.columns, c)
			head = append(head, c.name)
		}
	}
	_ = output.WriteCSV(out, [][]string{head}) // writing to a buffer never fails
}

// NewFormatter returns the function with which one goroutine writes keys.
func (d *Writer) NewFormatter() func(*bytes.Buffer, []keyset.Key) {
	anonymizer := template.NewAnonymizer(d.secret)
	d.anonymizers = append(d.anonymizers, anonymizer)
	var key []byte
	var record []string
	return func(out *bytes.Buffer, keys []keyset.Key) {
		records := output.NewCSVWriter(out)
		defer records.Flush()
		for i := range keys {
			key = anonymizer.Append(key[:0], keys[i].Text)
			if d.terminal { // control characters are delimiters, and stay
				key = []byte(report.Printable(string(key)))
			} else if d.columns == nil && mustQuote(key) {
				key = resp.AppendQuoted(nil, key)
			}
			if d.columns == nil {
				out.Write(key)
				out.WriteByte('\n')
				continue
			}
			record = record[:0]
			for _, c := range d.columns {
				record = append(record, c.text(&keys[i], key))
			}
			records.Write(record...)
		}
	}
}

// PrintLeaks prints which properties of the original keys the output still reveals.
func (d *Writer) PrintLeaks(w io.Writer) {
	var keys, longer uint64
	for _, a := range d.anonymizers {
		keys += a.Keys
		longer += a.Longer
	}
	say := func(format string, args ...any) { fmt.Fprintf(w, "analyze: "+format+"\n", args...) }
	say("replaced the text of %s. Slots, delimiters, the kinds of pieces and which names are equal stay the same.", human.Counted(keys, "key"))
	if longer > 0 {
		say("%s grew by up to 8 bytes, to stay in the same slot.", human.Counted(longer, "key"))
	}
	say("Each key keeps its CRC16, against which a guess of the whole key can be checked (see %s anonymize --help).", shell.Program("analyze"))
}

// column is a column of the CSV output.
type column struct {
	name string
	has  func(*keyset.Key) bool
	show func(*keyset.Key) string // called only if has returns true
}

func (c *column) text(k *keyset.Key, key []byte) string {
	switch {
	case c.name == "key":
		return string(key)
	case !c.has(k):
		return ""
	}
	return c.show(k)
}

// columns holds all possible columns. The output contains only the columns for
// which the first key has a value.
var columns = []column{
	{"key", func(*keyset.Key) bool { return true }, nil},
	{"bytes", func(k *keyset.Key) bool { return k.HasBytes }, func(k *keyset.Key) string { return strconv.FormatUint(k.Bytes, 10) }},
	{"ops", func(k *keyset.Key) bool { return k.HasOps }, func(k *keyset.Key) string { return strconv.FormatUint(k.Ops, 10) }},
	{"type", hasKind, func(k *keyset.Key) string { return k.Kind.String() }},
	{"encoding", hasKind, func(k *keyset.Key) string { return k.Encoding.String() }},
	{"num_elements", hasKind, func(k *keyset.Key) string { return strconv.FormatUint(k.Elements, 10) }},
	{"ttl", func(k *keyset.Key) bool { return k.HasTTL }, func(k *keyset.Key) string { return strconv.Itoa(ttlSeconds[k.TTL]) }},
}

func hasKind(k *keyset.Key) bool { return k.HasKind }

// ttlSeconds holds the longest time to live of each class, and -1 for keys that
// never expire.
var ttlSeconds = [keyset.TTLClasses]int{-1, 0, 60, 3600, 86400, 7 * 86400, 30 * 86400, 365 * 86400}

// mustQuote reports whether a key needs quotes, because the line would
// otherwise be read back as a different key.
func mustQuote(key []byte) bool {
	return len(key) == 0 || key[0] == '"' || key[len(key)-1] == '\r' || bytes.IndexByte(key, '\n') >= 0
}
