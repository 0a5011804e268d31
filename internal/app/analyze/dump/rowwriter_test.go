package dump

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// The standard library is the witness of both formats.
func FuzzRowWriter(f *testing.F) {
	for i, name := range []string{"user:1", "", "=1", "'a", " a", "a,b", `a"b`, `a\b`, "a\nb", "\xff", "ä<\u2028", "@", "-1", "\x7f"} {
		f.Add(name, uint32(i*250), uint8(i*37))
	}
	f.Fuzz(func(t *testing.T, name string, n uint32, bits uint8) {
		has := func(bit int) bool { return bits>>bit&1 == 0 }
		key := &keyset.Key{
			Text: []byte(name), Bytes: uint64(n), Ops: 3, Elements: uint64(n % 3), DB: 12, TTL: keyset.TTLClass(n % 3),
			LeftMillis: int64(n), ExpireMillis: int64(n) * 1_000_003,
			HasDB: has(0), HasKind: has(1), HasTTL: has(2), HasBytes: has(3), HasOps: has(4), Estimated: !has(7),
		}
		if has(5) {
			key.SetIdle(time.Minute)
		}
		if has(6) {
			key.Kind = rdb.String
			key.SetTextBytes(uint64(n))
		}
		var got, want bytes.Buffer
		row := NewRow(key, nil)
		NewRowWriter("jsonl", nil, false).Write(&got, key)
		if err := report.NewJSONEncoder(&want).Encode(row); err != nil || got.String() != string(escapeControls(bytes.TrimSpace(want.Bytes())))+"\n" {
			t.Errorf("got %s, want %s, error %v", &got, &want, err)
		}
		got.Reset()
		NewRowWriter("csv", nil, false).Write(&got, key)
		cells, err := csv.NewReader(&got).Read()
		name = strings.ReplaceAll(human.SheetText(name), "\r\n", "\n") // as the reader does
		if err != nil || len(cells) != len(keyset.RowColumns) || cells[2] != name {
			t.Fatalf("got %q for %+v, error %v", cells, row, err)
		}
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(want.Bytes(), &fields); err != nil {
			t.Fatal(err)
		}
		inJSON := map[string]string{"size_in_bytes": "bytes", "num_elements": "elements"}
		for i, column := range keyset.RowColumns {
			field := strings.Trim(string(fields[cmp.Or(inJSON[column], column)]), `"`)
			if column != "key" && cells[i] != field {
				t.Errorf("%s: %q in CSV, but %q in JSON", column, cells[i], field)
			}
		}
	})
}
