package report

import (
	"bytes"
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/output"
	"slotbench/results"
)

func TestAnUnfinishedRunHasNoFalseZeros(t *testing.T) {
	rec := &results.Record{Name: "soak", Unfinished: true, Nodes: []results.Node{{Addr: "a:1"}}}
	var out bytes.Buffer
	if err := JSON(&out, rec); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"client": null`, `"ops_share": null`, `"steal_share": null`, `"errors": 0`} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the JSON lacks %s", want)
		}
	}
	if _, err := results.Unmarshal(out.Bytes()); err != nil {
		t.Error(err)
	}
	main := func(w io.Writer, runs ...*results.Record) error {
		return WriteRuns(w, output.CSV, runs, nil, Options{})
	}
	for _, test := range []struct {
		write        func(io.Writer, ...*results.Record) error
		column, want string
	}{{main, "service_p99_us", ""}, {main, "errors", "0"}, {NodesCSV, "ops", ""}, {NodesCSV, "slots_start", "0"}} {
		out.Reset()
		if err := test.write(&out, rec); err != nil {
			t.Fatal(err)
		}
		rows, _ := csv.NewReader(&out).ReadAll()
		if got := rows[1][slices.Index(rows[0], test.column)]; got != test.want {
			t.Errorf("%s is %q, want %q", test.column, got, test.want)
		}
	}
	if err := Memtier(io.Discard, rec); !errors.Is(err, errNoOperations) {
		t.Errorf("memtier's format: %v", err)
	}
	if _, err := Files(rec, ""); err != nil {
		t.Error(err)
	}
}
