package report

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
)

// structure returns the rows of a table with their marks, and the marks and codes of its footnotes.
func structure(h *headline) []string {
	lines := headlineLines(h)[:len(h.rows)]
	return append(lines, lists.Map(h.footnotes, func(f *footnote) string { return f.mark + string(f.code) })...)
}

// inCodes returns a figure whose texts are the codes of their notices.
func inCodes(f assess.Figure) assess.Figure {
	f.Caveats = slices.Clone(f.Caveats)
	for i, c := range f.Caveats {
		f.Caveats[i].Text = string(c.Code)
	}
	return f.Only(func(assess.Caveat) bool { return true })
}

func TestWordingChangesNoTable(t *testing.T) {
	shared := func(why string) *results.Record {
		return changed(full, func(r *results.Record) { r.Config.CoresShared = why })
	}
	tables := map[string]*headline{
		"one notice with two texts": runsHeadline([]*results.Record{shared("it has 2"), full(), shared("a quota")}),
		"bounds with one reason":    runHeadline(changed(migrated, func(r *results.Record) { r.Migrations[0].OutlastedLoad = true })),
		"outages and noise":         runsHeadline([]*results.Record{neverBack(), outage(), noisy(), nothing()}),
	}
	for name, c := range comparisons() {
		tables[name] = comparisonHeadline(c)
	}
	for name, h := range tables {
		want := structure(h)
		for _, c := range h.columns {
			figure := c.figure
			c.figure = func(metric string) assess.Figure { return inCodes(figure(metric)) }
		}
		if got := structure(h.filled()); !slices.Equal(got, want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	want := "* slotbench reference 0.1 (#1): the CPUs were shared: it has 2. slotbench reference 0.1 (#3): the CPUs were shared: a quota"
	if lines := headlineLines(tables["one notice with two texts"]); !slices.Contains(lines, want) {
		t.Errorf("want %q in:\n%s", want, strings.Join(lines, "\n"))
	}
}

func TestSheetHasTheCellsOfTheTable(t *testing.T) {
	limited := changed(migrated, func(r *results.Record) {
		r.Probe.LimitedBy = results.LimitedByClient
		r.Probe.OpsPerSec = 12_345
		r.Config.ServerArgs = []string{"hz 50"}
	})
	var out strings.Builder
	if err := WriteRuns(&out, "csv-table", []*results.Record{attached(), limited}, nil, Options{}); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	if err != nil || len(rows) != 3 {
		t.Fatalf("%v:\n%s", err, &out)
	}
	cells := func(column string) string {
		at := slices.Index(rows[0], column)
		if at < 0 {
			return "no such column"
		}
		return rows[1][at] + "|" + rows[2][at]
	}
	for column, want := range map[string]string{
		"peak_ops_per_s": "|12345", "migration_s": "|0.4213", "moved_keys": "|1401", "method": "|key by key", "slo": "no such column",
	} {
		if got := cells(column); got != want {
			t.Errorf("%s: got %q, want %q", column, got, want)
		}
	}
	if got := cells("bounds"); !strings.Contains(got, " peak_ops_per_s:at_least") {
		t.Errorf("got the bounds %q", got)
	}
	if header := rows[0]; header[0] != "name" {
		t.Errorf("want the name first: %q", header)
	}
}

func TestASummaryEndsWithItsFolderOnEveryScreen(t *testing.T) {
	for height, commands := range map[int]bool{0: true, 40: true, 6: false} {
		text := summary(t, saturated(), Options{Height: height, Path: "x/run.json", Page: "x/report.html"})
		if !strings.HasSuffix(text, "each other\nDetails: loadgen report x\nReport: x/report.html\n") || strings.Contains(text, " command ") != commands {
			t.Errorf("%d rows: want the warning, and then the folder; commands: %v\n%s", height, commands, text)
		}
	}
}

func TestAValidRunPrintsNoReasonsUnlessItHarmedItsTarget(t *testing.T) {
	for code, shown := range map[string]bool{"sent_late": false, string(assess.LeftChanged): true} {
		rec := changed(full, func(r *results.Record) {
			r.Verdict = results.Verdict{Status: results.Valid, Reasons: []string{"the reason"}, Codes: []string{code}}
		})
		if text := summary(t, rec, Options{}); strings.Contains(text, "the reason") != shown {
			t.Errorf("%s:\n%s", code, text)
		}
	}
}

func TestRunsAtTheirOwnRatesShareNone(t *testing.T) {
	faster := changed(full, func(r *results.Record) { r.Config.RatePerSec, r.Started = 30_000, r.Started.Add(1) })
	c, err := compare.Compare([]compare.Side{{Name: "a", Runs: []compare.Run{{Record: full()}}}, {Name: "b", Runs: []compare.Run{{Record: faster}}}}, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := comparisonHeadline(c).rateChoice(); got != "each run chose its rate from its peak" {
		t.Errorf("got %q", got)
	}
}

func TestWhatAnOlderRecordLacksIsNoOtherLoad(t *testing.T) {
	withValues := func(bytes float64) *results.Record {
		return changed(full, func(r *results.Record) { r.Config.ValueBytes = bytes })
	}
	newer := withValues(100)
	newer.KeysAtStart = new(int64(900))
	for other, want := range map[float64]bool{0: false, 300: true} {
		if lines := headlineLines(runsHeadline([]*results.Record{withValues(other), newer})); strings.HasPrefix(lines[0], "load|") != want {
			t.Errorf("values of %g bytes: the table begins with %q", other, lines[0])
		}
	}
}

func TestAddressesOfOneCluster(t *testing.T) {
	through := func(addr, id string) *results.Record {
		rec := full()
		rec.Target.Launched = false
		rec.Config.Target = "redis://" + addr
		rec.Nodes[0].ID = id
		return rec
	}
	runs := []*results.Record{through("a:1", "x"), through("b:1", "y"), through("a:2", "x"), through("b:1", "y")}
	got := strings.Join(headlineLines(runsHeadline(runs)), "\n")
	if strings.Count(got, "one cluster") != 1 || !strings.Contains(got, "\na:1 and a:2 are one cluster") {
		t.Errorf("got:\n%s", got)
	}
}

func TestStallsOfAnyLengthShareAFootnote(t *testing.T) {
	h := runsHeadline([]*results.Record{saturated(), saturated()})
	var note *footnote
	for i, text := range []string{"stalled for 1 s", "stalled for 2 s"} {
		note = h.notesOn(h.columns[i], assess.Figure{Metric: "p99", Reason: assess.Caveat{Code: "stalled", Cause: assess.ByStall, Text: text}})[0]
	}
	if line := note.line().Text; strings.Count(line, "stall") != 1 {
		t.Errorf("the footnote is %q", line)
	}
}
