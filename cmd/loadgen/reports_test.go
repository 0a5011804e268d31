package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"slotbench/internal/app/experiment"
	"slotbench/internal/app/experiment/calibrate"
	"slotbench/internal/app/experiment/gossip"
	"slotbench/internal/app/experiment/versus"
	"slotbench/internal/base/lists"
	"slotbench/internal/testkit"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
	"slotbench/internal/text/output/outputtest"
	"slotbench/results"
)

// reportingCommands lists the commands that report, with arguments that they accept, and
// the names of their results in storedResults. ADDRESS, OTHER and PORT stand for servers.
var reportingCommands = map[string]struct{ args, results string }{
	"run":             {"", "run repeated"},
	"replay":          {"monitor.log", "run"},
	"memtier":         {"-s 127.0.0.1 -p PORT --", "run"},
	"redis-benchmark": {"-h 127.0.0.1 -p PORT --", "run"},
	"report":          {"run", "run several"},
	"versus":          {"reference reference", "versus"},
	"compare":         {"versus", "compare"},
	"sweep":           {"--vary pipeline=1,2", "sweep"},
	"capacity":        {"--slo p99<1ms", "capacity"},
	"rehearse":        {"ADDRESS --to 4", "rehearse"},
	"migrate":         {"", "migrate"},
	"operate":         {"", "operate"},
	"trend":           {"nights", "trend"},
	"gossip":          {"", "gossip"},
	"calibrate":       {"", "calibrate"},
	"copy":            {"ADDRESS OTHER", ""}, // package sides makes the same checks of its result
}

var otherCommands = []string{"workloads", "up", "drivers", "agent", "repair", "version", "man"}

var storedAt = time.Date(2026, 1, 2, 15, 4, 5, 0, time.UTC)

// storedResult is printed by a command line, or else is the report of a command that keeps no folder.
type storedResult struct {
	line   string
	report experiment.Report
	tables string // those with rows, besides the summary
}

var storedResults = map[string]storedResult{
	"run":      {line: "report run", tables: "events nodes operations metrics intervals latency migrations stalls skew gates"},
	"several":  {line: "report before after", tables: "nodes latency"},
	"repeated": {line: "report repeated", tables: "runs metrics"},
	"versus":   {line: "report versus", tables: "runs metrics changes differences operations"},
	"compare":  {line: "compare versus --gate throughput>-3% --cannot-tell-exit 0", tables: "changes gates"},
	"sweep":    {line: "report sweep", tables: "operations"},
	"capacity": {line: "report capacity", tables: "points"},
	"rehearse": {line: "report rehearse", tables: "times nodes"},
	"migrate":  {line: "report migrate"},
	"operate":  {line: "report operate", tables: "systems idle slots"},
	"trend":    {line: "trend nights --metric throughput --gate throughput>-3% --cannot-tell-exit 0", tables: "metrics changes gates"},
	"gossip": {tables: "slots", report: &gossip.Report{Started: storedAt, Tool: "v1.0.0", Rows: []gossip.Row{
		{Nodes: 10, How: "simulated", Slots: 16384, Links: 90, MessagesPerSec: 28.5, Claimed: 100, MessageBytes: 2568, BytesPerSec: 73188},
		{Nodes: 6, How: outputtest.UserText, Slots: 16384, Error: "it did not start"},
		{Nodes: 10, How: "simulated", Slots: 1024, MessagesPerSec: 28.5, MessageBytes: 648, BytesPerSec: 18468, Times: 0.25},
	}}},
	"calibrate": {tables: "floors", report: &calibrate.Report{Calibration: &results.CalibrationFile{
		Measured: storedAt, Tool: "v1.0.0", Machine: "2 CPUs", Driver: "wire", Workload: outputtest.UserText,
		Nodes: 3, Connections: 50, Pipeline: 1, Threads: 2, CeilingPerSec: 181_234.5, PerCPUSecond: 120_000, BusyShare: 0.75,
		Floors: []results.CalibrationFloor{{RatePerSec: 1000, P50US: 31, P99US: 88, P999US: 140, Samples: 2000}},
	}}},
}

func (s storedResult) print(t *testing.T, format string) string {
	t.Helper()
	var out, messages strings.Builder
	if s.report != nil {
		if err := s.report.Output().Write(&out, format, human.Style{}); err != nil {
			t.Fatal(err)
		}
	} else if code := execute(strings.Fields(s.line+" --format "+format), &out, &messages); code != exitOK {
		t.Fatalf("%s --format %s: exit code %d: %s", s.line, format, code, &messages)
	}
	return out.String()
}

// enterStoredResults changes to a copy of testdata/stored. Its runs are real ones, which
// testdata/store-runs.sh makes again; its other files are in the form of an earlier release.
// The experiments get copies of these runs. A copy has another date, and up to 4 ops/s more
// throughput, since statistics need some scatter.
func enterStoredResults(t *testing.T) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	check(os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "stored"))))
	records := map[string]*results.Record{}
	links := []string{"slow", "fast"} // for the trend, which would leave out a run with noise
	for _, name := range links {
		rec, err := results.ReadRun(filepath.Join("testdata", "releases", "afbaf0d", name))
		check(err)
		rec.Name = outputtest.UserText
		records[name] = rec
	}
	t.Chdir(dir)
	for _, name := range []string{"run", "before", "after", "pipelined"} {
		path := filepath.Join(name, results.RunFile)
		packed, err := gzip.NewReader(bytes.NewReader(testkit.ReadFile(t, path+".gz")))
		check(err)
		text, err := io.ReadAll(packed)
		check(errors.Join(err, os.WriteFile(path, text, 0o644)))
		records[name], err = results.ReadRun(path)
		check(err)
	}
	store := func(path string, day int, name string) {
		rec := *records[name]
		rec.Gates = nil
		rec.Started = storedAt.AddDate(0, 0, day)
		rec.Totals.OpsPerSec += float64(day * 7 % 5)
		text, err := results.Marshal(&rec)
		check(errors.Join(err, os.MkdirAll(path, 0o755), os.WriteFile(filepath.Join(path, results.RunFile), text, 0o644)))
	}
	for _, path := range []string{"migrate/move", "rehearse/keys", "operate/task"} {
		store(path, 0, "run")
	}
	versions, pipelines := []string{"before", "after"}, []string{"before", "pipelined"}
	for day := range 20 {
		store(fmt.Sprintf("nights/%02d", day), day, links[day/10])
	}
	for i := range 10 {
		store(fmt.Sprintf("sweep/round%02d-point%03d", i/2+1, i%2+1), i, pipelines[i%2])
		store(fmt.Sprint("versus/", i), i, versions[i%2])
		store(fmt.Sprint("repeated/", i/2), i, "run")
	}
	for folder, sides := range map[string]string{
		"versus":   `{"name": "old", "runs": ["0", "2", "4", "6", "8"]}, {"name": %q, "runs": ["1", "3", "5", "7", "9"]}`,
		"repeated": `{"name": %q, "runs": ["0", "1", "2", "3", "4"]}`,
	} {
		check(os.WriteFile(filepath.Join(folder, versus.OrderFile), fmt.Appendf(nil, `{"schema": 1, "sides": [`+sides+`]}`, outputtest.UserText), 0o644))
	}
	check(os.WriteFile("monitor.log", []byte(`1700000000.000001 [0 127.0.0.1:5000] "GET" "a"`+"\n"), 0o644))
}

// TestEveryCommandReports walks all commands, and checks each format of their results.
func TestEveryCommandReports(t *testing.T) {
	manual, err := os.ReadFile(filepath.Join("..", "..", "docs", "reference", "reports.md"))
	goldens, pathErr := filepath.Abs(filepath.Join("testdata", "reports"))
	if err := errors.Join(err, pathErr); err != nil {
		t.Fatal(err)
	}
	enterStoredResults(t)
	checked := map[string]bool{}
	for _, cmd := range newRoot(newProgram(io.Discard, io.Discard)).Commands() {
		if cmd.IsAdditionalHelpTopicCommand() || slices.Contains(otherCommands, cmd.Name()) {
			continue
		}
		listed, reports := reportingCommands[cmd.Name()]
		if !reports {
			t.Errorf("add %s to reportingCommands or otherCommands", cmd.Name())
			continue
		}
		for i, name := range strings.Fields(listed.results) {
			result := storedResults[name]
			for _, format := range result.formats() {
				if i == 0 && !offersFormat(t, cmd.Name()+" "+listed.args, format) {
					t.Errorf("%s does not offer %s", cmd.Name(), format)
				}
			}
			if !checked[name] {
				checked[name] = true
				t.Run(name, func(t *testing.T) { result.check(t, string(manual), filepath.Join(goldens, name+".txt")) })
			}
		}
	}
}

func (s storedResult) formats() []string { return output.WithTables(strings.Fields(s.tables)...) }

// offersFormat reports whether a command suggests a format when it refuses a typo of it. Its
// context has ended, so it must do that before it measures.
func offersFormat(t *testing.T, line, format string) bool {
	t.Helper()
	listen := func() *net.TCPAddr {
		server, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { server.Close() })
		return server.Addr().(*net.TCPAddr)
	}
	line = strings.NewReplacer("ADDRESS", "redis://"+listen().String(), "OTHER", "redis://"+listen().String(), "PORT", fmt.Sprint(listen().Port)).Replace(line)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	root := newRoot(newProgram(io.Discard, io.Discard))
	typo := format + "x"
	root.SetArgs(strings.Fields(line + " --format " + typo))
	err := root.ExecuteContext(ended)
	if !isUsageError(err) || !strings.Contains(err.Error(), typo) {
		t.Errorf("%s does not refuse an unknown format: %v", line, err)
	}
	return strings.Contains(fmt.Sprint(err), "did you mean "+format+"?")
}

func (s storedResult) check(t *testing.T, manual, golden string) {
	testkit.Long(t)
	if dir := strings.TrimPrefix(s.line, "report "); readerOf(dir) != nil {
		s.print(t, output.CSVSummary)
		s.report = readStored(t, dir) // once, since statistics take long
	}
	outputs := map[string]string{}
	var pinned strings.Builder
	for _, format := range s.formats() {
		text := s.print(t, format)
		outputs[format] = text
		if format == output.Markdown || (strings.HasPrefix(format, "csv-") && !strings.HasPrefix(text, "run.name,")) {
			fmt.Fprintf(&pinned, "==== %s\n%s", format, text) // package report pins the columns that follow the record
		}
	}
	if text := outputs[output.JSON]; strings.Contains(text, "}\n{") { // one record after the other
		outputs[output.JSON] = "[" + strings.ReplaceAll(text, "}\n{", "},{") + "]"
	}
	outputs[output.CSVSummary] = withoutMinorColumns(t, outputs[output.CSVSummary])
	if err := outputtest.Check(outputs, manual); err != nil {
		t.Error(err)
	}
	testkit.Golden(t, golden, pinned.String())
}

// withoutMinorColumns returns a summary without the columns that follow from the list of metrics alone.
func withoutMinorColumns(t *testing.T, summary string) string {
	lines, err := csv.NewReader(strings.NewReader(summary)).ReadAll()
	if err != nil || len(lines) == 0 {
		t.Fatalf("the summary has %d lines: %v", len(lines), err)
	}
	for at, name := range slices.Backward(slices.Clone(lines[0])) {
		if isMinorColumn(name) {
			lines = lists.Map(lines, func(line []string) []string { return slices.Delete(line, at, at+1) })
		}
	}
	var text strings.Builder
	_ = csv.NewWriter(&text).WriteAll(lines) // writing to memory never fails
	return text.String()
}

func readStored(t *testing.T, dir string) experiment.Report {
	t.Helper()
	found, err := readerOf(dir).Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestSummariesOfExperimentsFitTheScreen(t *testing.T) {
	enterStoredResults(t)
	screen := human.Style{Width: 80, Height: 24}
	for _, dir := range []string{"sweep", "capacity", "migrate", "operate", "rehearse"} {
		var out strings.Builder
		err := readStored(t, dir).Output().Write(&out, output.Table, screen)
		rows := 0
		for line := range strings.Lines(out.String()) {
			rows += 1 + (utf8.RuneCountInString(line)-2)/screen.Width // commands are not wrapped
		}
		if err != nil || rows > screen.Height {
			t.Errorf("%s takes %d rows (%v):\n%s", dir, rows, err, &out)
		}
	}
}

func TestComparisonsWriteTheirFiles(t *testing.T) {
	testkit.Long(t)
	enterStoredResults(t)
	for _, dir := range []string{"versus", "repeated"} {
		if code := execute([]string{"report", "--files", dir}, io.Discard, io.Discard); code != exitOK {
			t.Fatalf("%s: exit code %d", dir, code)
		}
		stored := storedResult{report: readStored(t, dir)}
		for ending, format := range map[string]string{".md": output.Markdown, ".csv": output.CSV, "-summary.csv": output.CSVSummary} {
			if text, err := os.ReadFile(filepath.Join(dir, "comparison"+ending)); string(text) != stored.print(t, format) {
				t.Errorf("%s: comparison%s differs from --format %s (%v)", dir, ending, format, err)
			}
		}
	}
}
