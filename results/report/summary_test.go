package report

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"slotbench/internal/base/notice"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// runs holds the constructors of the synthetic records, by name.
var runs = map[string]func() *results.Record{
	"full": full, "outage": outage, "saturated": saturated, "interrupted": interrupted, "attached": attached, "nothing": nothing,
	"migrated": migrated,
}

func summary(t *testing.T, rec *results.Record, o Options) string {
	t.Helper()
	var out bytes.Buffer
	if err := Summary(&out, rec, o); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestSummary(t *testing.T) {
	for name, rec := range runs {
		text := summary(t, rec(), Options{Path: "runs/x/run.json", Page: "runs/x/report.html"})
		golden(t, name+".summary.txt", []byte(text))
	}
}

func TestSummaryShowsEmptyReplies(t *testing.T) {
	hget := results.Operation{Name: "HGET", Requests: 1000, Errors: 200, Misses: 760}
	hset := results.Operation{Name: "HSET", Requests: 1000}
	for _, c := range []struct {
		ops   []results.Operation
		shown bool
	}{
		{[]results.Operation{hget, hset}, true},
		{[]results.Operation{hget}, true},
		{[]results.Operation{hset, hset}, false},
	} {
		rec := attached()
		rec.Operations = c.ops
		text := summary(t, rec, Options{})
		if strings.Contains(text, "errors  empty replies\n") != c.shown || strings.Contains(text, " 95.0 %\n") != c.shown {
			t.Errorf("want a share of empty replies: %v; got:\n%s", c.shown, text)
		}
	}
}

// migrated returns a default run with all that a real record has about its migration.
func migrated() *results.Record {
	rec := full()
	rec.Notices = nil
	rec.Migrations[0].Legs = 3
	rec.Migrations[0].MovedOnce = new(int64(44))
	rec.Outside = new(rec.Totals.Response)
	rec.Probe.LowPerSec, rec.Probe.HighPerSec = 31_200, 52_400
	rec.Events = []results.Event{{
		Name: "migration", Kind: "migrate", AtSeconds: rec.Migrations[0].AtSeconds,
		Before: &results.Window{Seconds: 5, Requests: 100_000, Samples: 100_000, OpsPerSec: 20_000, P50US: new(180.0), P99US: new(790.0), MaxUS: new(4100.0)},
		During: &results.Window{Seconds: 0.05, Requests: 914, Errors: 2, Samples: 912, OpsPerSec: 18_240, MaxUS: new(13_600.0)},
		After:  &results.Window{Seconds: 4.9, Requests: 99_192, Samples: 99_192, OpsPerSec: 20_243, P50US: new(190.0), P99US: new(811.0), MaxUS: new(3900.0)},
	}}
	return rec
}

// TestSummaryOnASmallScreen checks that a summary fits the 23 lines above the prompt
// of a terminal with 24 rows.
func TestSummaryOnASmallScreen(t *testing.T) {
	o := Options{Path: "runs/x/run.json", Page: "runs/x/report.html", Height: 24}
	if text := summary(t, migrated(), o); strings.Count(text, "\n") > 23 || !strings.Contains(text, "40,000 ops/s") {
		t.Errorf("want the default run to fit, with its throughput; got:\n%s", text)
	}
	for name, want := range map[string][]string{
		"migrated": {"p50 outside", "Verdict: VALID", "migration time", " GET ", "slot skew"},
		"outage":   {"peak throughput", "Verdict: ERRORS", "3.84 s", "slot skew"},
		"nothing":  {"Nothing was measured", "FAILED  after 0 of 10 slots"},
	} {
		lines := strings.Split(summary(t, runs[name](), o), "\n")
		screen := strings.Join(lines, "\n")
		if len(lines) > 24 {
			t.Errorf("%s does not fit:\n%s", name, screen)
		}
		for _, part := range want {
			if !strings.Contains(screen, part) {
				t.Errorf("%s: want %q on the screen:\n%s", name, part, screen)
			}
		}
	}
}

func TestNobodyElectsTheReplicaOfTheOnlyPrimary(t *testing.T) {
	rec := outage()
	rec.Nodes = rec.Nodes[:1]
	rec.Target.Settings = map[string]string{"cluster-node-timeout": "2000"}
	rec.Events[0].Successor = ""
	if got := takeoverText(rec, &rec.Events[0]); !strings.Contains(got, "no other primary") {
		t.Errorf("got %q", got)
	}
}

func TestOutageNamesTheNodeTimeoutOnlyAsItsCause(t *testing.T) {
	for _, test := range []struct {
		kind, millis, successor, want string
	}{
		{"kill", "2000", "b:2", "b:2 took over after cluster-node-timeout (2.00 s) and an election"},
		{"kill", "15000", "", "no failover was seen; a replica takes over only after cluster-node-timeout (15.0 s)"},
		{"kill", "15000", "b:2", "b:2 took over"}, // sooner than the timeout
		{"kill", "", "b:2", "b:2 took over"},
		{"failover", "2000", "b:2", "b:2 took over"},
	} {
		rec := outage()
		rec.Target.Settings = map[string]string{"cluster-node-timeout": test.millis}
		e := &rec.Events[0]
		e.Kind = test.kind
		e.Successor = test.successor
		if got := takeoverText(rec, e); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestSummaryKeepsToTheWidth(t *testing.T) {
	for name, rec := range runs {
		for width, limit := range map[int]int{0: 80, 60: 60, 200: 80} {
			for line := range strings.Lines(summary(t, rec(), Options{Width: width})) {
				if n := utf8.RuneCountInString(strings.TrimSuffix(line, "\n")); n > limit {
					t.Errorf("%s: line is %d columns wide, want at most %d: %s", name, n, limit, line)
				}
			}
		}
	}
}

// TestSummaryListsAllHarm checks that the summary lists all lasting changes to
// the target, however many there are, and before all other reasons.
func TestSummaryListsAllHarm(t *testing.T) {
	rec := full()
	rec.Harm = []string{"harm 1", "harm 2", "harm 3", "harm 4", "harm 5", "harm 6"}
	rec.Verdict = results.Verdict{Status: results.Errors, Reasons: slices.Concat(rec.Harm, slices.Repeat([]string{"another reason"}, 8))}
	if text := summary(t, rec, Options{}); !strings.Contains(text, "- harm 6\n- another") || !strings.Contains(text, "reasons more in the record") {
		t.Errorf("want all 6 lasting changes, followed by some of the other reasons; got:\n%s", text)
	}
}

func TestUnevenness(t *testing.T) {
	for want, skew := range map[string]results.NodeSkew{
		"far more uneven than chance":                 {Nodes: 3, MaxOverMean: 1.121, BandLow: 1, BandHigh: 1.011},
		"more uneven than chance":                     {Nodes: 3, MaxOverMean: 1.02, BandLow: 1, BandHigh: 1.011},
		"uneven, but no more than expected by chance": {Nodes: 3, MaxOverMean: 3, BandLow: 3, BandHigh: 3},
		"as even": {Nodes: 3, MaxOverMean: 1.011, BandLow: 1, BandHigh: 1.011},
	} {
		if got := unevenness(skew); !strings.HasPrefix(got, want) {
			t.Errorf("%+v: %q, want %q", skew, got, want)
		}
	}
}

// TestSummaryOfExpectedErrors checks errors that an event was expected to
// cause. The summary must mention them without calling the run faulty.
func TestSummaryOfExpectedErrors(t *testing.T) {
	rec := outage()
	rec.Verdict.Status, rec.Totals.Succeeded, rec.Totals.Errors = results.Valid, rec.Pacing.Offered/2, rec.Pacing.Offered/2
	rec.Verdict.Codes = []string{"event_errors"}
	text := summary(t, rec, Options{})
	if !strings.Contains(text, "Verdict: VALID\n  The measurement is sound: the errors come") || !strings.Contains(text, "Errors: 100,") {
		t.Errorf("want the expected errors to be mentioned; got:\n%s", text)
	}
}

func TestUnsentRequestsAreNamedApart(t *testing.T) {
	withUnsent := func(t *results.Totals) {
		t.Errors, t.ErrorKinds = 357, map[string]int64{"unsent": 356, "cut-off": 1}
	}
	rec := migrated()
	withUnsent(&rec.Totals)
	if text := summary(t, rec, Options{}); !strings.Contains(text, "(1 cut-off; 356 never sent)") {
		t.Errorf("a run:\n%s", text)
	}
	var screen strings.Builder
	err := ComparisonSummary(&screen, againstChanged(t, 10_000, withUnsent), Options{})
	if err != nil || !regexp.MustCompile(`errors +0 +1,785\n +never sent +0 +1,780\n`).MatchString(screen.String()) {
		t.Errorf("a comparison: %v\n%s", err, &screen)
	}
}

// TestLatencyOfALateLoadGenerator checks a p99 that the load generator itself
// caused. The summary must not attribute it to the target.
func TestLatencyOfALateLoadGenerator(t *testing.T) {
	rec := full()
	rec.Pacing.Error.P99 = rec.Totals.Response.P99 / 2
	rec.Verdict = results.Verdict{}
	rec.Migrations = nil
	if got := summary(t, rec, Options{}); !strings.Contains(got, "807 µs*") || !strings.Contains(got, "marked * may be too pessimistic") {
		t.Errorf("want the p99 marked:\n%s", got)
	}
}

// TestSummaryHasEveryEvent checks a run with two outages, two migrations and
// other events. The table describes the worse outage, and each event has a line.
func TestSummaryHasEveryEvent(t *testing.T) {
	rec := outage()
	rec.Migrations = []results.Migration{{AtSeconds: 7, Seconds: 0.4, Slots: 100}, {AtSeconds: 8, Seconds: 0.2, Slots: 30, Lost: 2}}
	rec.Events = append(rec.Events,
		results.Event{Name: "failover", Kind: "failover", Target: "b:2", AtSeconds: 1, Unavailable: new(0.25),
			Outage: &results.Outage{Requests: 7}, During: &results.Window{Errors: 7}},
		results.Event{Name: "migration", Kind: "migrate", AtSeconds: 7, Seconds: 0.4},
		results.Event{Name: "migration", Kind: "migrate", AtSeconds: 8, Seconds: 0.2},
		results.Event{Name: "snapshot", Kind: "save", AtSeconds: 8, Seconds: 1.5, During: &results.Window{Seconds: 1.5, P99US: new(900.0), Errors: 3}},
		results.Event{Name: "command", Kind: "command", AtSeconds: 9, Error: "ERR no"},
		results.Event{Name: "node added", Kind: "add-node", Outcome: results.EventNotReached},
	)
	golden(t, "events.summary.txt", []byte(summary(t, rec, Options{})))
}

func TestSummaryHasTheMigrationBesideAnOutage(t *testing.T) {
	rec := outage()
	rec.Migrations = full().Migrations
	rec.Events = append(rec.Events, results.Event{Name: "migration", Kind: "migrate", AtSeconds: rec.Migrations[0].AtSeconds})
	if text := summary(t, rec, Options{}); strings.Count(text, "100 slots") != 1 {
		t.Errorf("want the migration once in:\n%s", text)
	}
}

// TestOutageWithoutLoad has a failover that began after the load had ended. It says
// nothing about what clients would have noticed.
func TestOutageWithoutLoad(t *testing.T) {
	rec := outage()
	e := &rec.Events[0]
	e.Kind = "failover"
	e.Unavailable = nil
	e.Outage = &results.Outage{}
	e.During = &results.Window{}
	for _, text := range []string{summary(t, rec, Options{}), clientsText(*e)} {
		text = strings.Join(strings.Fields(text), " ")
		if strings.Contains(text, "no request fail") || !strings.Contains(text, noLoad) {
			t.Errorf("want %q, and no claim about requests; got:\n%s", noLoad, text)
		}
	}
}

func TestRecordWithoutAVerdict(t *testing.T) {
	var out strings.Builder
	if err := Summary(&out, &results.Record{}, Options{}); err != nil || !strings.Contains(out.String(), "Verdict: not evaluated") {
		t.Errorf("got %v and\n%s", err, &out)
	}
}

func TestTheDefaultSummaryIsShort(t *testing.T) {
	rec := migrated()
	rec.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{ownMove}}
	text := summary(t, rec, Options{Path: "runs/x/run.json", Page: "runs/x/report.html"})
	if strings.Count(text, "\n") > 22 || strings.Count(text, "\nTo ") != 1 || !strings.Contains(text, "key by key") || strings.Contains(text, "MIGRATE") {
		t.Errorf("want at most 22 lines, one hint, whole clauses, and no stall of its own:\n%s", text)
	}
}

var ownMove = results.LatencyCause{
	Kind: results.CauseCommand, Command: "MIGRATE", Label: "MIGRATE", Client: results.OwnClient, Stalls: 1, LongestMillis: 20, Share: 1,
	Text: "1 stall while this run ran MIGRATE on {pause:*",
}

func TestDetailsListTheReasonsOfANoisyRun(t *testing.T) {
	rec := noisy()
	rec.Verdict.Reasons = []string{"the reason"}
	rec.Verdict.Codes = []string{string(assess.NoiseSigns[0])}
	var out bytes.Buffer
	if err := Table(&out, rec, Options{}); err != nil || !strings.Contains(out.String(), "the reason") {
		t.Errorf("%v:\n%s", err, &out)
	}
	if text := summary(t, rec, Options{}); strings.Contains(text, "the reason") {
		t.Errorf("the verdict is enough for a summary:\n%s", text)
	}
}

func TestAComparisonWarnsOfItsOwnMoveOnlyIfItStallsForLong(t *testing.T) {
	for millis, want := range map[float64]bool{20: false, 2000: true} {
		rec := migrated()
		rec.Diagnosis = &results.Diagnosis{Causes: []results.LatencyCause{ownMove}}
		rec.Diagnosis.Causes[0].LongestMillis = millis
		rec.Started = rec.Started.AddDate(0, 0, 1)
		c, err := compare.Compare([]compare.Side{{Name: "a", Runs: []compare.Run{{Record: rec}}}, {Name: "b", Runs: []compare.Run{{Record: migrated()}}}}, compare.Options{})
		if err != nil || !strings.Contains(strings.Join(c.Notices.Texts(), " "), "MIGRATE") {
			t.Fatalf("want the notice in JSON: %v", err)
		}
		var out bytes.Buffer
		if err := ComparisonSummary(&out, c, Options{}); err != nil || strings.Contains(out.String(), "MIGRATE") != want {
			t.Errorf("%v ms: %v\n%s", millis, err, &out)
		}
	}
}

func TestNoiseIsInTheVerdictOrAWarning(t *testing.T) {
	warning := notice.List{tables.SlicesDisturbed.New("other processes took CPUs")}
	if len(runHeadline(noisy()).screenNotices(warning)) != 0 || len(runHeadline(migrated()).screenNotices(warning)) != 1 {
		t.Error("want the warning only if the verdict does not name the noise")
	}
}

func TestABacklogIsExplainedOnceAndMayBeTheNetworks(t *testing.T) {
	rec := full()
	rec.Target.Launched = false
	rec.Totals.OpsPerSec /= 2
	assess.Fill(rec)
	text := strings.Join(strings.Fields(summary(t, rec, Options{})), " ")
	if strings.Count(text, "server or the network did not keep up") != 1 {
		t.Error(text)
	}
}
