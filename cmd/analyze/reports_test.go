package main

import (
	"cmp"
	"encoding/csv"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/output"
	"slotbench/internal/text/output/outputtest"
)

// withoutReport lists the commands that write data or help instead of a report.
var withoutReport = []string{"dump", "anonymize", "record", "fit", "man", "help", "completion"}

// reportCase is a command line that gives a report.
type reportCase struct {
	name string // of its golden file; "": the result depends on a clock or a port
	line string // SERVER and CLUSTER stand for URLs
}

// reportCases has at least one case for every other command. writeInputs writes their files.
var reportCases = []reportCase{
	{"keys", "keys new.rdb --nodes 3 --top 3"},
	{"keys-log", "keys monitor.log --top 2"},
	{"keys-none", "keys empty.rdb"},
	{"keys-groups", "keys new.rdb --group-by user:* --group-by cart:* --gate user:*:bytes<1GB"},
	{"", "keys --target SERVER"},
	{"keys-part", "keys most.part --top 2"},
	{"top", "top new.rdb --top 3"},
	{"top-groups", "top new.rdb --top 2 --group-by user:* --group-by cart:* --gate largest<1MB"},
	{"templates", "templates new.rdb --top 2"},
	{"diff", "diff old.rdb new.rdb --interval 1d --nodes 2 --node-memory 8mb --top 2 --gate growth<+900%"},
	{"diff-same", "diff old.rdb old.rdb"},
	{"size", "size new.rdb --node-memory 8mb"},
	{"cache", "cache monitor.log new.rdb --nodes 2 --policy allkeys-lru --empty-server 500kb"},
	{"plan", "plan new.rdb --nodes 2 --slots 1024 --rate 1MB/s --start 2026-01-31T02:00:00Z"},
	{"plan-what-if", "plan new.rdb --nodes 2 --slots 1024 --what-if 2..3"},
	{"", "balance --target CLUSTER"},
	{"", "latency --target SERVER --duration 1s"},
	{"", "schemes --keys 1000 --timing 1ms"},
	{"", "claims"},
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// writeInputs writes the files of reportCases into a new working directory.
func writeInputs(t *testing.T) {
	t.Chdir(t.TempDir())
	old := numbered("user:%d", 600, 2000)
	now := slices.Concat(old, living("session:%d", 400, 1800), numbered(outputtest.UserText+":{"+outputtest.UserText+"}:%d", 10, 30_000))
	for name, text := range map[string]string{
		"old.rdb":     rdbOf(old),
		"new.rdb":     rdbOf(now),
		"most.rdb":    rdbOf(shard(now, 0, 2)),
		"empty.rdb":   rdbOf(nil),
		"monitor.log": readFile(t, evenReads(t, 300, 4000)),
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	makePart(t, "most.part", "most.rdb")
}

// allFormats runs a command with --out, and returns its files by format.
func allFormats(t *testing.T, args ...string) map[string]string {
	t.Helper()
	folder := t.TempDir()
	stdout := expect(t, append(slices.Clip(args), "--out", folder, "--format", output.CSVSummary))
	files, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	outputs := map[string]string{}
	for _, file := range files {
		table, ending, _ := strings.Cut(strings.TrimPrefix(file.Name(), "analyze-"+args[0]), ".")
		format := cmp.Or(map[string]string{"txt": output.Table, "md": output.Markdown}[ending], ending+table)
		outputs[format] = readFile(t, filepath.Join(folder, file.Name()))
	}
	if stdout != outputs[output.CSV] || stdout != outputs[output.CSVSummary] {
		t.Errorf("want the summary in both files:\n%s%s", outputs[output.CSV], stdout)
	}
	return outputs
}

// whenAndRelease matches the part of a report's origin that changes.
var whenAndRelease = regexp.MustCompile(`· \d{4}-.* UTC · slotbench .*`)

func undated(text string) string { return whenAndRelease.ReplaceAllString(text, "· TIME · VERSION") }

func TestEveryCommandIsListed(t *testing.T) {
	for _, cmd := range newRoot(&program{}).Commands() {
		reports := slices.ContainsFunc(reportCases, func(c reportCase) bool { return strings.Fields(c.line)[0] == cmd.Name() })
		if cmd.Runnable() && reports == slices.Contains(withoutReport, cmd.Name()) {
			t.Errorf("add %s either to reportCases or to withoutReport", cmd.Name())
		}
	}
}

func TestEveryReport(t *testing.T) {
	manual := readFile(t, "../../docs/reference/reports.md")
	golden, err := filepath.Abs("testdata/reports")
	if err != nil {
		t.Fatal(err)
	}
	writeInputs(t)
	headers := map[string]string{}
	for _, c := range reportCases {
		t.Run(c.line, func(t *testing.T) {
			if c.name == "" {
				testkit.Long(t)
			}
			args := strings.Fields(c.line)
			if i := slices.Index(args, "SERVER"); i >= 0 {
				args[i] = "redis://" + peer.Start(t)
			} else if i := slices.Index(args, "CLUSTER"); i >= 0 {
				args[i] = startServers(t, 3, unbalancedKeys(), true)
			}
			outputs := allFormats(t, args...)
			if err := outputtest.Check(outputs, manual); err != nil {
				t.Error(err)
			}
			header, _, _ := strings.Cut(outputs[output.CSVSummary], "\n")
			if earlier := cmp.Or(headers[args[0]], header); earlier != header && !slices.Contains(args, "--what-if") {
				t.Errorf("the columns depend on the result:\n%s\n%s", earlier, header)
			}
			headers[args[0]] = header
			if c.name != "" {
				testkit.Golden(t, filepath.Join(golden, c.name+".txt"), transcript(c.line, outputs))
			}
		})
	}
}

func TestColumnsDependOnNoOption(t *testing.T) {
	testkit.Long(t)
	writeInputs(t)
	for line, options := range map[string][]string{
		"keys new.rdb --nodes 3":             {"--db 0", "monitor.log --by ops", "--slots 1024", "new.rdb"},
		"top new.rdb":                        {"--type string", "--by ttl", "--group-by type"},
		"templates new.rdb":                  {"--match user:*", "monitor.log"},
		"size new.rdb --node-memory 8mb":     {"--ttl none", "--growth 40%"},
		"diff old.rdb new.rdb --interval 1d": {"--db 0", "--nodes 2 --node-memory 8mb --gate growth<+900%"},
		"plan new.rdb --nodes 2":             {"--by keys", "--add 1 --rate 1MB/s"},
	} {
		plain := allFormats(t, strings.Fields(line)...)
		for _, option := range options {
			for format, text := range allFormats(t, strings.Fields(line+" "+option)...) {
				got, _, _ := strings.Cut(text, "\n")
				want, _, _ := strings.Cut(cmp.Or(plain[format], text), "\n")
				if strings.HasPrefix(format, output.CSV) && (got != want || !strings.Contains(got, ",filter")) {
					t.Errorf("%s, %s: with %s, the columns\n%s are\n%s", line, format, option, want, got)
				}
			}
		}
	}
}

// transcript returns the text of a report, and the first rows of each of its tables.
func transcript(line string, outputs map[string]string) string {
	const maxLines = 8
	parts := []string{"$ analyze " + line + "\n" + outputs[output.Table]}
	for _, format := range slices.Sorted(maps.Keys(outputs)) {
		if rows := strings.SplitAfter(outputs[format], "\n"); strings.HasPrefix(format, "csv-") {
			parts = append(parts, "-- "+format+" --\n"+strings.Join(rows[:min(len(rows), maxLines)], ""))
		}
	}
	return strings.Join(parts, "\n")
}

func TestThePartsOfATableAddUp(t *testing.T) {
	old := numbered("user:%d", 500, 100)
	now := slices.Concat(old, numbered("shop:cart:%d", 300, 100), living("shop:lock:%d", 150, 60), numbered("shop:item:%d:stock", 50, 100))
	before, after := writeKeys(t, old), writeKeys(t, now)
	for _, c := range []struct {
		args   []string
		tables string
		column string
		want   float64
	}{
		{[]string{"keys", after, "--top", "1"}, "summary nodes ttls", "memory_bytes", 100_000},
		{[]string{"templates", after, "--top", "2"}, "summary", "memory_bytes", 100_000},
		{[]string{"diff", before, after, "--interval", "1d", "--nodes", "2", "--top", "1"}, "summary patterns trend nodes", "growth_bytes", 50_000},
	} {
		outputs := allFormats(t, c.args...)
		for table := range strings.FieldsSeq(c.tables) {
			rows, err := csv.NewReader(strings.NewReader(outputs["csv-"+table])).ReadAll()
			if err != nil {
				t.Fatal(err)
			}
			sum := lists.SumOf(rows[1:], func(row []string) float64 { return decode(t, row[slices.Index(rows[0], c.column)]).(float64) })
			if sum != c.want {
				t.Errorf("%s, csv-%s: %s adds up to %g, want %g", c.args[0], table, c.column, sum, c.want)
			}
		}
	}
}

// Reading threads deliver the keys of a file in any order.
func TestCacheIgnoresTheOrderOfTheKeys(t *testing.T) {
	log, keys := evenReads(t, 200, 4000), numbered("user:%d", 1000, 0)
	for i := range keys {
		keys[i].bytes = 100 + i*i%40_000
	}
	curve := func() string {
		return expect(t, []string{"cache", log, writeKeys(t, keys), "--policy", "allkeys-random", "--format", "csv-curve"})
	}
	want := curve()
	slices.Reverse(keys)
	if got := curve(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestOnlyAFilterOfSlotsExcusesMissingSlots(t *testing.T) {
	keys := writeKeys(t, shard(numbered("app --node:%d", 900, 10), 0, 2))
	for want, filter := range map[string][]string{"#missing_keys": {"--match", "app --node*"}, "!#missing_keys": {"--slot", "0-8000"}} {
		expect(t, append([]string{"top", keys}, filter...), want)
		expect(t, []string{"top", makePart(t, keys+".part", append(filter, keys)...)}, want)
	}
}

func TestOutRemovesTheTablesOfAnEarlierReport(t *testing.T) {
	folder := t.TempDir()
	for i, pattern := range []string{"{a}:%d", "a:%d"} {
		expect(t, []string{"keys", writeKeys(t, numbered(pattern, 5, 10)), "--out", folder})
		if _, err := os.Stat(filepath.Join(folder, "analyze-keys-tags.csv")); (err == nil) != (i == 0) {
			t.Errorf("the table of tags after %s: %v", pattern, err)
		}
	}
}

func TestTheCSVOfTopIsAnInput(t *testing.T) {
	writeInputs(t)
	for _, input := range []string{"new.rdb", writeKeys(t, numbered("-%d", 5, 10))} {
		const all = "--top=2000"
		written := writeFile(t, "top.csv", expect(t, []string{"top", input, all, "--format=csv"}))
		want, got := rowsByColumn(t, "top", input, all, "--format=csv"), rowsByColumn(t, "top", written, all, "--format=csv")
		if len(got) != len(want) {
			t.Fatalf("%s: %d keys, want %d", input, len(got), len(want))
		}
		for i := range want {
			for column := range strings.FieldsSeq("key type memory_bytes elements encoding expires ttl_s database slot") {
				if got[i][column] != want[i][column] {
					t.Fatalf("%s: %s differs: got %v, want %v", input, column, got[i], want[i])
				}
			}
		}
	}
}
