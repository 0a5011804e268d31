package tables

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results/assess"
)

func TestEveryMetricHasAColumn(t *testing.T) {
	columns := Columns()
	for _, m := range assess.Metrics {
		if !slices.Contains(columns, m.Column()) {
			t.Errorf("%s has no column %s", m.Name, m.Column())
		}
	}
	for i, name := range columns {
		if slices.Index(columns, name) != i {
			t.Errorf("the column %s appears twice", name)
		}
	}
}

func TestTheMainTableInBothForms(t *testing.T) {
	first := Row{Heading: "A", Shown: human.Text("method", "key by key").Fields, Fields: []human.Field{
		{Name: "migration_2_s", Value: 3}, {Name: "method", Value: "key-by-key"}, {Name: "name", Value: "a"},
		{Name: "p99_us", Value: 1}, {Name: "p99_us", Value: 2, Bound: assess.AtLeast},
	}}
	doc := &human.Document{Sections: MainTable([]Row{first, Row{Heading: "B"}.With("kind", "run")})}
	write := func(format string) string {
		var out strings.Builder
		r := output.Report{Document: func(output.View) *human.Document { return doc }}
		if err := r.Write(&out, format, human.Style{}); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	want := "name,kind,p99_us,method,bounds,migration_2_s,footnotes\nA,,1,key by key,p99_us:at_least,3,\nB,run,,,,,\n"
	if got := write("csv-table"); got != want {
		t.Errorf("csv-table is\n%swant\n%s", got, want)
	}
	got := write(output.CSV)
	if !strings.HasPrefix(got, strings.Join(Columns(), ",")+"\n,,a,") || !strings.Contains(got, ",key-by-key,") {
		t.Errorf("csv lacks the shared header, or the texts for scripts:\n%s", got)
	}
}
