package report

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// stalled returns a run whose slow requests have two causes.
func stalled() *results.Record {
	rec := migrated()
	rec.Events, rec.Migrations, rec.Config.MigrateSlots = nil, nil, 0
	rec.Intervals = nil
	for second := range 10 {
		rec.Intervals = append(rec.Intervals, results.Interval{AtSeconds: float64(second), Seconds: 1, Requests: 20_000, P50US: 190, P99US: 800, P999US: 2000})
	}
	rec.Diagnosis = &results.Diagnosis{
		ThresholdUS: 291_000, AboveP99: true, SlowRequests: 2000, UnexplainedShare: 0.04, StallCount: 11,
		Causes: []results.LatencyCause{
			{
				Kind: results.CauseCommand, Label: "KEYS", Client: results.OtherClient, ClientAddr: "10.0.0.9:5120 (<b>\x1b[2J)", Share: 0.87,
				Text: "9 stalls of 127.0.0.1:7002, about 300 ms each, while another client ran KEYS user:*", Remedy: "replace KEYS by SCAN",
			},
			{
				Kind: results.CauseFork, Label: "fork", Share: 0.09,
				Text: "1 stall of 127.0.0.1:7001, 310 ms long, while it forked for a snapshot", Remedy: "take snapshots on a replica",
			},
		},
		Stalls: []results.Stall{
			{Node: "127.0.0.1:7002", AtSeconds: 1.2, Millis: 301, Cause: results.CauseCommand, Label: "KEYS", Evidence: "SLOWLOG entry 4: KEYS took 300 ms"},
			{Node: "127.0.0.1:7001", AtSeconds: 3, Millis: 6, Evidence: "nothing that the node reports fits"},
			{Node: "127.0.0.1:7001", AtSeconds: 6.5, Millis: 295, Evidence: "the node used no CPU"},
		},
		Began: time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC),
		Accounts: []results.TimeAccount{{
			Node: "127.0.0.1:7002", Seconds: 10, CommandSeconds: new(2.7), Commands: []results.CommandTime{{Command: "KEYS", Seconds: 2.7}},
			Changes: map[string]int64{"forks": 1}, Errors: map[string]int64{"OOM": 3},
		}},
		RuledOut: []string{"expiry", "eviction"}, NotRead: []string{"LATENCY LATEST: the user may not run it"},
	}
	return rec
}

func TestSummaryNamesTheCauses(t *testing.T) {
	golden(t, "stalled.summary.txt", []byte(summary(t, stalled(), Options{})))
}

func TestDiagnosisTextKeepsToItsLines(t *testing.T) {
	d := stalled().Diagnosis
	for lines, want := range map[int][]string{
		2: {"9 stalls", "KEYS", "(at 12:00:01 UTC)", "Also: fork"},
		3: {"KEYS", "1 stall of 127.0.0.1:7001"},
	} {
		text := DiagnosisText(d, lines, summaryWidth)
		for _, part := range want {
			if !strings.Contains(text, part) || len(human.Wrap(text, summaryWidth)) > lines {
				t.Errorf("in %d lines, want %q; got %q", lines, part, text)
			}
		}
	}
	d.Causes = []results.LatencyCause{{Kind: results.CauseLoadGenerator, Share: 1}}
	if text := DiagnosisText(d, 3, summaryWidth); text != "" {
		t.Errorf("the verdict tells of the load generator's own delay; got %q", text)
	}
	d.Unexplained = "1 stall of the server"
	if text := DiagnosisText(d, 3, summaryWidth); !strings.HasPrefix(text, "No cause was found for 1 stall") {
		t.Errorf("with a long stall and no cause, got %q", text)
	}
}

func TestPageMarksStallsWithTheirCauses(t *testing.T) {
	var page bytes.Buffer
	if err := WriteRuns(&page, "html", []*results.Record{stalled()}, []string{""}, Options{}); err != nil {
		t.Fatal(err)
	}
	text := page.String()
	for _, want := range []string{"KEYS: 127.0.0.1:7002 stalled for 301 ms at 1.20 s", "unexplained: 127.0.0.1:7001 stalled for 295 ms", "3 OOM errors"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(text, "(<b>") || strings.Contains(text, "\x1b") || strings.Contains(text, "stalled for 6") {
		t.Error("the page has a client's name as markup, or marks a short stall without a cause")
	}
}
