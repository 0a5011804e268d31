package output

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

func reportWithTables() Report {
	at := time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)
	summary := human.Facts().Named(human.Summary)
	summary.Put(human.Shown("target").With("time", at), human.Text("target", "=1+1"))
	summary.Put(human.Shown("p99"), human.Value("p99_us", 1234.5, human.Micros).With("p99_high_us", math.Inf(1)))
	nodes := human.NewTable("node", "p99").Named("nodes")
	nodes.Put(human.Text("node", "a"), human.OptionalValue("p99_us", new(2.0), human.Micros))
	nodes.PutHidden(human.Text("node", "b"), human.OptionalValue("p99_us", nil, human.Micros))
	nodes.Add("1 more", "")
	doc := &human.Document{
		Title:    "Run",
		Origin:   human.Origin{Subject: "<db>", Time: at, Version: "v1"},
		Sections: []human.Section{{Table: summary}, {Title: "Nodes", Table: nodes.WithoutEmpty()}},
		Notices:  notice.List{notice.Define("short", notice.Note).New("short"), notice.Define("late", notice.Warning).New("late")},
	}
	return Report{Document: func(View) *human.Document { return doc }}
}

func TestOneDescriptionGivesEveryFormat(t *testing.T) {
	r := reportWithTables()
	for format, want := range map[string]string{
		CSVSummary:  "time,target,p99_us,p99_high_us,notices\n2026-03-04T05:06:07Z,'=1+1,1234.5,,late\n",
		CSV:         "time,target,p99_us,p99_high_us,notices\n",
		"csv-nodes": "node,p99_us\na,2\nb,\n",
		Markdown:    "# Run\n\n\\<db\\> · 2026-03-04 05:06 UTC · slotbench v1\n",
		HTML:        "&lt;db&gt; · 2026-03-04 05:06 UTC · slotbench v1",
		Table:       " 1 more\n- note: short\n- warning: late\n",
	} {
		var out strings.Builder
		if err := r.Write(&out, format, human.Style{}); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: %v\n%s\nwant in it:\n%s", format, err, out.String(), want)
		}
		if !slices.Contains(r.FilledFormats(), format) {
			t.Errorf("%s is not among %q", format, r.FilledFormats())
		}
	}
}

func TestTableWithoutRowsIsAnError(t *testing.T) {
	var out strings.Builder
	if err := reportWithTables().Write(&out, "csv-events", human.Style{}); err == nil || out.Len() > 0 {
		t.Errorf("wrote %q, error %v", out.String(), err)
	}
}

func TestRowsHaveOnlyTheFieldsOfTheJSON(t *testing.T) {
	type row struct {
		Keys   int `json:"keys"`
		Hidden int `json:"-"`
		run    *Cell
	}
	if got := Flatten(new(Columns), &row{Keys: 1, Hidden: 2, run: &Cell{}}).Names(); !slices.Equal(got, []string{"keys"}) {
		t.Errorf("got the columns %q", got)
	}
}
