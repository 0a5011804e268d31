package report

import (
	"bytes"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/output"
	"slotbench/results"
)

// csvTables holds the functions that write the header of each table whose
// columns come from the fields of a struct.
var csvTables = map[string]func(io.Writer) error{
	"runs":      func(w io.Writer) error { return CSV(w) },
	"events":    func(w io.Writer) error { return EventsCSV(w) },
	"nodes":     func(w io.Writer) error { return NodesCSV(w) },
	"metrics":   func(w io.Writer) error { return MetricsCSV(w) },
	"intervals": func(w io.Writer) error { return IntervalsCSV(w) },
}

// TestCSVColumnsKeepTheirPositions holds each header against its list of columns.
func TestCSVColumnsKeepTheirPositions(t *testing.T) {
	for name, write := range csvTables {
		var header bytes.Buffer
		if err := write(&header); err != nil {
			t.Fatal(err)
		}
		got, want := strings.Split(strings.TrimSpace(header.String()), ","), columnsOf(name)
		same := 0
		for same < min(len(got), len(want)) && got[same] == want[same] {
			same++
		}
		if same < max(len(got), len(want)) {
			t.Errorf("%s: column %d is %q, want %q; append a new column to columns/%[1]s.txt",
				name, same+1, got[same:min(same+1, len(got))], want[same:min(same+1, len(want))])
		}
	}
}

// TestMetricsFollowTheFields checks that a column which CSV has at its end stays with its neighbours.
func TestMetricsFollowTheFields(t *testing.T) {
	names := lists.Map(metricRows(full()), func(r metricRow) string { return r.Metric })
	if added := slices.Index(names, "config.reconnect_every"); added < 0 || added > slices.Index(names, "totals.requests") {
		t.Errorf("config.reconnect_every does not come before the totals: %q", names)
	}
}

// A new flag of a run adds a field to Config, which stands before most others.
func TestANewFieldMovesNoColumn(t *testing.T) {
	type grown struct {
		Config struct {
			NewFlag int `json:"new_flag"`
			Seed    int `json:"seed"`
		} `json:"config"`
		Totals results.Totals `json:"totals"`
	}
	columns := *recordColumns
	columns.Order = map[reflect.Type][]string{reflect.TypeFor[grown](): recordColumns.Order[reflect.TypeFor[results.Record]()]}
	got := output.Flatten[grown](&columns, nil).Names()
	want := slices.DeleteFunc(columnsOf("runs"), func(name string) bool { return name != "config.seed" && !strings.HasPrefix(name, "totals.") })
	if want = append(want, "config.new_flag"); !slices.Equal(got, want) {
		t.Errorf("columns %q, want %q", got, want)
	}
}
