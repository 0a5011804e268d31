package report

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/testkit"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/compare"
)

// plantedSuite returns a suite in which only LRANGE_600 has halved. A rate of 0 stands for no runs.
func plantedSuite(t *testing.T, prefix string, systems ...string) *compare.Comparison {
	var tests []compare.Test
	for _, planted := range []struct {
		name  string
		rates [2]float64
	}{
		{"never", [2]float64{}}, {"PING_INLINE", [2]float64{1e6, 1.5e6}}, {"SET", [2]float64{9e5, 9e5}},
		{"lost", [2]float64{7e5, 0}}, {"LRANGE_600", [2]float64{2e4, 1e4}}, {"=new", [2]float64{0, 3e5}},
	} {
		test := compare.Test{Name: prefix + planted.name}
		for i, rate := range planted.rates {
			side := compare.Side{Name: systems[i]}
			for run := 0; run < compare.MinRuns && rate > 0; run++ {
				side.Runs = append(side.Runs, compare.Run{Record: &results.Record{
					Name: planted.name, Started: time.Unix(int64(10*run+i), 0).UTC(), Verdict: results.Verdict{Status: results.Valid},
					Config:     results.Config{Connections: 50, Pipeline: 16, Arrival: "closed"},
					Target:     results.Target{Product: "redis", Version: fmt.Sprint(7+i, ".0.0"), Mode: "standalone", Launched: true},
					Totals:     results.Totals{Requests: 1e5, Succeeded: 1e5, AtSaturation: true, OpsPerSec: rate * (0.98 + 0.01*float64(run))},
					Operations: []results.Operation{{Name: planted.name, Requests: 1e5}},
				}})
			}
			test.Sides = append(test.Sides, side)
		}
		tests = append(tests, test)
	}
	gates, err := compare.ParseGates([]string{"throughput > -25%"})
	if err != nil {
		t.Fatal(err)
	}
	c, err := compare.Suite(tests, compare.Options{Gates: gates})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSuiteInEachFormat(t *testing.T) {
	testkit.Long(t)
	c := plantedSuite(t, "", "before", "after")
	write := func(c *compare.Comparison, format string) *bytes.Buffer {
		var out bytes.Buffer
		if err := Comparison(&out, format, c, Options{}); err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		return &out
	}
	golden(t, "suite.md", write(c, output.Markdown).Bytes())
	for _, format := range ComparisonOutput(c, nil, "").FilledFormats() {
		out := write(c, format)
		if table := strings.TrimPrefix(format, "csv-"); slices.Contains(passedTableNames, table) && len(passedRows(c.Tests[4], table)) == 0 {
			continue // these runs have no such rows
		}
		if text := out.String(); !strings.Contains(text, "INLINE") || !strings.Contains(text, "LRANGE") {
			t.Errorf("%s lacks a test:\n%s", format, text)
		}
		if !strings.HasPrefix(format, output.CSV) {
			continue
		}
		lines, err := csv.NewReader(out).ReadAll()
		if err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		at := slices.Index(lines[0], "test")
		alone, _ := csv.NewReader(write(c.Tests[4], format)).Read()
		if at < 0 || slices.ContainsFunc(alone, func(name string) bool { return !slices.Contains(lines[0], name) }) {
			t.Fatalf("%s has the columns %q, and one test has %q", format, lines[0], alone)
		}
		if format == "csv-summary" && (len(lines) != 13 || lines[12][at] != "'=new" || !slices.Contains(lines[2], gate.CannotTell)) {
			t.Errorf("want two rows for each test, and their gates: %q", lines)
		}
	}
}

func TestSuiteFitsATerminal(t *testing.T) {
	testkit.Long(t)
	var out bytes.Buffer
	for _, c := range []*compare.Comparison{
		plantedSuite(t, "", "Redis 7.0.15 (127.0.0.1:6379)", "Redis 8.8.0 (127.0.0.1:6380)"),
		plantedSuite(t, "memtier_benchmark-1Mkeys-100B-expire-use-case-", "before", "after"),
	} {
		if err := ComparisonSummary(&out, c, Options{Width: 80}); err != nil {
			t.Fatal(err)
		}
	}
	if width := widest(strings.Split(out.String(), "\n")); width > 80 {
		t.Errorf("a line has %d columns", width)
	}
	golden(t, "suite-screen.txt", out.Bytes())
}

// longSuite returns nine tests without a common load. The first loses the most throughput, and the last gains the most latency.
func longSuite(t *testing.T, gateTexts ...string) *compare.Comparison {
	var tests []compare.Test
	for n := range 9 {
		test := compare.Test{Name: fmt.Sprint("PING_TEST_", n)}
		for i, system := range []string{"Redis 7.0.15", "Redis 8.8.0"} {
			side := compare.Side{Name: system}
			for run := range compare.MinRuns {
				scatter := 1 + 0.001*float64(run)
				rec := &results.Record{
					Name: test.Name, Started: time.Unix(int64(10*run+i), 0), Verdict: results.Verdict{Status: results.Valid},
					Config: results.Config{Connections: 50 + n, Pipeline: 1 + n, Arrival: "closed"},
					Target: results.Target{Launched: true},
					Totals: results.Totals{Requests: 1e5, Succeeded: 1e5, AtSaturation: true, OpsPerSec: 1e4 * float64(10+i*(n-5)) * scatter},
				}
				rec.Totals.Response.Count = 1e5
				rec.Totals.Response.P99 = 100 * float64(10+i*(n-7)) * scatter
				side.Runs = append(side.Runs, compare.Run{Record: rec})
			}
			test.Sides = append(test.Sides, side)
		}
		tests = append(tests, test)
	}
	gates, err := compare.ParseGates(gateTexts)
	if err != nil {
		t.Fatal(err)
	}
	c, err := compare.Suite(tests, compare.Options{Gates: gates})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestScreenOfALongSuite(t *testing.T) {
	testkit.Long(t)
	c := longSuite(t, "throughput > -45%", "p99 < +50%")
	c.Notices.Addf(notice.Define("shown", notice.Warning, "p99"), "about p99")
	c.Notices.Addf(notice.Define("hidden", notice.Warning, "p50"), "about p50")
	var out strings.Builder
	if err := ComparisonSummary(&out, c, Options{Width: 80}); err != nil {
		t.Fatal(err)
	}
	for pattern, want := range map[string]bool{
		`Load: differs by test`:                    true,
		` throughput .*\n PING_TEST_0 .*failed`:    true,
		` response p99 .*\n PING_TEST_8 .*passed`:  true,
		`[mµ]s .*failed`:                           false,
		`WORSE in 6 tests`:                         true,
		`Worst in throughput: PING_TEST_0 −50.0 %`: true,
		`about p99`: true,
		`about p50`: false,
	} {
		if regexp.MustCompile(pattern).MatchString(out.String()) != want {
			t.Errorf("a match of %s should be %t:\n%s", pattern, want, &out)
		}
	}
}

func TestSuiteInMarkdownFits80Columns(t *testing.T) {
	testkit.Long(t)
	var out strings.Builder
	if err := Comparison(&out, output.Markdown, longSuite(t), Options{}); err != nil {
		t.Fatal(err)
	}
	head := regexp.MustCompile(`\| throughput .*interval.*`).FindString(out.String())
	if head == "" || widest([]string{head}) > 80 {
		t.Errorf("want a table with intervals in 80 columns:\n%s", &out)
	}
}
