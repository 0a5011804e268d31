package report

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
	"slotbench/results/verdict"
)

// onABusyMachine returns a run during which other processes had the CPUs most of the time.
func onABusyMachine(rec *results.Record) *results.Record {
	rec.Environment.StealShare = 0
	rec.Environment.OthersShare = 0.9
	rec.Environment.Waits = &results.CPUWaits{OthersShare: 0.8}
	return reassessed(rec)
}

func reassessed(rec *results.Record) *results.Record {
	rec.Verdict = results.Verdict{}
	assess.Fill(rec)
	return rec
}

func TestTheDefaultScreenOfABusyMachine(t *testing.T) {
	rec := migrated()
	rec.Probe.LowPerSec, rec.Probe.HighPerSec = 20_000, 80_000
	rec.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{
		{Kind: results.CauseFrozen, Label: "no CPU", LongestMillis: 280, Share: 1, Text: "3 stalls", Remedy: "check the host"},
	}}
	text := summary(t, onABusyMachine(rec), Options{Path: "runs/x/run.json", Page: "runs/x/report.html"})
	golden(t, "busy.summary.txt", []byte(text))
	if lines := strings.Count(text, "\n"); lines > 23 || strings.Count(text, "80,000") != 1 || strings.ContainsAny(text, "*†") {
		t.Errorf("want at most 23 lines, the range of the peak once, and no mark:\n%s", text)
	}
	if sheet := written(t, "csv-table", rec); !strings.Contains(sheet, "p99_outside_us:noise") {
		t.Errorf("the table as CSV has lost its footnotes:\n%s", sheet)
	}
}

func written(t *testing.T, format string, rec *results.Record) string {
	t.Helper()
	var out strings.Builder
	if err := Write(&out, format, rec, Options{}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAStallOfTheServerStaysOnTheLowestScreen(t *testing.T) {
	rec := migrated()
	rec.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{{Kind: results.CauseFrozen, LongestMillis: 2000, Share: 1, Text: "1 stall of 2 s"}}}
	if text := summary(t, onABusyMachine(rec), Options{Height: 6}); !strings.Contains(text, "1 stall of 2 s") {
		t.Error(text)
	}
}

func TestOnlyABacklogThatNoiseMayExplainLosesItsBound(t *testing.T) {
	behind := func(r *results.Record) { r.Totals.OpsPerSec /= 2 }
	unanswered := func(r *results.Record) { r.Totals.Response.LowerBounds = results.LowerBounds(r.Totals.Response.P50) }
	neverSent := func(r *results.Record) {
		behind(r)
		unanswered(r)
		r.Totals.Errors, r.Totals.ErrorKinds = 30, map[string]int64{"unsent": 20, "cut-off": 10}
		for i := range r.Operations {
			r.Operations[i].Response.LowerBounds = 1
		}
	}
	withAnOutage := func(r *results.Record) { r.Events = outage().Events }
	for name, c := range map[string]struct {
		rec   *results.Record
		bound bool
	}{
		"a quiet machine":     {reassessed(changed(attached, behind)), true},
		"a busy machine":      {onABusyMachine(changed(attached, behind)), false},
		"unanswered requests": {onABusyMachine(changed(func() *results.Record { return changed(attached, behind) }, unanswered)), true},
		"unsent, quiet":       {reassessed(changed(attached, neverSent)), true},
		"unsent, busy":        {onABusyMachine(changed(attached, neverSent)), false},
		"an outage":           {onABusyMachine(changed(func() *results.Record { return changed(attached, behind) }, withAnOutage)), true},
	} {
		judged(t, c.rec, "p50 < 1us")
		for _, text := range []string{summary(t, c.rec, Options{}), written(t, output.Markdown, c.rec)} {
			for _, start := range []string{`p50 latency[ |]+`, `GET[ |]+10,000[ |]+`, `: p50 `} {
				if shown := regexp.MustCompile(start + `(≥?)1`).FindStringSubmatch(text); shown == nil || (shown[1] != "") != c.bound {
					t.Errorf("%s: want a ≥ after %q: %t\n%s", name, start, c.bound, text)
				}
			}
		}
		if text := summary(t, c.rec, Options{}); !c.bound && strings.Contains(text, "lower bound") {
			t.Errorf("%s: the summary speaks of bounds that it does not show:\n%s", name, text)
		}
		if !strings.Contains(written(t, "csv-table", c.rec), "p50_us:at_least") {
			t.Errorf("%s: CSV has lost the kind of the figure", name)
		}
	}
}

func TestTheEventsOfASummaryIncludeTheWorstAndFitOneTable(t *testing.T) {
	rec := outage()
	move := results.Event{Name: "migration", Kind: "migrate", Target: "10.100.200.101:6379 → 10.100.200.102:6379", Outcome: results.EventDone}
	rec.Events = append(slices.Repeat([]results.Event{move}, summaryEvents), rec.Events...)
	_, events, _ := strings.Cut(summary(t, rec, Options{}), "\nEvents\n")
	if strings.Count(events, " event  ") != 1 || !strings.Contains(events, "127.0.0.1:7001") || !strings.Contains(events, "10.100.200.102:6379") {
		t.Errorf("want one table, with the outage and whole addresses:\n%s", events)
	}
}

func TestOnlyTheDetailsNameThePriorityOfLocalServers(t *testing.T) {
	rec := changed(full, func(r *results.Record) { r.Target.Nice = new(10) })
	if !strings.Contains(written(t, output.Table, rec), "lower priority (nice 10)") || strings.Contains(summary(t, rec, Options{}), "nice") {
		t.Error(written(t, output.Table, rec))
	}
}

func TestAPageLeadsWithWhatTheRunWasAbout(t *testing.T) {
	for want, rec := range map[string]*results.Record{
		"peak throughput, p99 outside migration, migration time, slot skew": migrated(),
		"downtime, lost writes, p99 in events, peak throughput":             outage(),
		"throughput, p99 latency, p50 latency":                              attached(),
	} {
		doc := runPage(rec, "")
		labels := lists.Map(doc.Section(tables.MainFiguresID).Tiles, func(tile human.Tile) string { return tile.Label })
		if got := strings.Join(labels, ", "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		order := []string{tables.ConditionsID, verdict.ID, tables.MainFiguresID, tables.HeadlineID}
		if got := sectionOrder(doc, order...); !slices.Equal(got, order) {
			t.Errorf("got the sections %q, want %q", got, order)
		}
	}
	top, _, _ := strings.Cut(pageOf(t, attached()), "Errors: 0 of")
	if _, body, _ := strings.Cut(top, "<main"); strings.Count(body, "Redis 7.0.15") != 1 {
		t.Errorf("want the system named once:\n%s", body)
	}
}
