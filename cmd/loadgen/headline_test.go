package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results/compare"
)

// TestHeadlineIsTheSameInEveryFormat compares single runs of two systems, of which the
// second has half the speed and a node with twice its share of the slots.
func TestHeadlineIsTheSameInEveryFormat(t *testing.T) {
	onOneCPU(t)
	planted := systems{sysA: {limit(1000)}, sysB: {limit(500), hotNode}}
	var folders, cells []string
	for _, target := range []string{sysA, sysB} {
		folders = append(folders, simulate(t, planted.open, "run --duration 2s --warmup 0s --migrate 9 --files=false"+fewKeys+target).exits(exitOK).out)
	}
	printed := func(command, format string) *simulation {
		s := &simulation{t: t}
		s.exit = execute(append([]string{command, "--format", format}, folders...), &s.stdout, &s.stderr)
		return s.exits(exitOK)
	}
	var c compare.Comparison
	if err := json.Unmarshal(printed("compare", "json").stdout.Bytes(), &c); err != nil {
		t.Fatal(err)
	}
	if skew := c.Sides[1].Figure("skew").Center; skew < 1.8 || skew > 2.2 {
		t.Errorf("the skew is %g, want about 2", skew)
	}
	sheets := []map[string][]string{printed("compare", "csv-summary").columns(), printed("report", "csv-summary").columns()}
	for _, row := range []struct {
		title, metric, column string
		format                func(float64) string
	}{
		{"peak throughput", "capacity", "peak_ops_per_s", human.Ops},
		{"p99 outside migration", "outside.p99", "p99_outside_us", human.Micros},
		{"migration time", "migration", "migration_s", human.Seconds},
		{"slot skew", "skew", "skew_ratio", human.Ratio},
	} {
		want := row.title
		for i, side := range c.Sides {
			text := row.format(side.Figure(row.metric).Center)
			want += " " + text
			for _, sheet := range sheets {
				if value, err := strconv.ParseFloat(sheet[row.column][i], 64); err != nil || row.format(value) != text {
					t.Errorf("%s is %q, but %s in JSON", row.column, sheet[row.column][i], text)
				}
			}
		}
		cells = append(cells, want)
	}
	markup := regexp.MustCompile(`(<[^>]*>|[|\\*†‡\s\x{a0}])+`)
	for _, command := range []string{"compare", "report"} {
		for _, format := range []string{"table", "md", "html"} {
			text := markup.ReplaceAllString(printed(command, format).stdout.String(), " ")
			for _, want := range cells {
				if !strings.Contains(text, want) || strings.Contains(text, "WORSE") {
					t.Errorf("%s as %s: want %q, and no conclusion, in %.900s", command, format, want, text)
				}
			}
		}
	}
}

func TestReportHasARowForEachComparedSystem(t *testing.T) {
	onOneCPU(t)
	planted := systems{sysB: {failingReads(10)}}.open
	args := []string{"report", "--format", "csv-summary", simulate(t, planted, runLine+"--rate 100").out}
	for range 2 {
		args = append(args, simulate(t, planted, runLine+"--rate 100 --migrate 2 '"+sysA+" --nodes 2' "+sysB).exits(exitFailed).out)
	}
	s := &simulation{t: t}
	s.exit = execute(args, &s.stdout, &s.stderr)
	for column, want := range map[string]string{
		"nodes": "3|2|3|2|3", "method": "|key-by-key|key-by-key|key-by-key|key-by-key", "notices": "||verdict_errors||verdict_errors",
	} {
		if got := strings.Join(s.exits(exitOK).columns()[column], "|"); got != want {
			t.Errorf("%s is %s, want %s", column, got, want)
		}
	}
}

func TestMigrateTakesSystemsAndPrintsTheMainTable(t *testing.T) {
	onOneCPU(t)
	s := simulate(t, plain, "migrate --bytes 20kb --slots 10 --rate 2000 --format markdown reference 'reference --nodes 2'").exits(exitOK)
	text := strings.Join(strings.Fields(s.stdout.String()), " ")
	for _, want := range []string{"fake 1 (3 nodes) | fake 1 (2 nodes)", "migration time | 20.0 ms | 20.0 ms", "0 of 19 moved keys", "To repeat it"} {
		if !strings.Contains(text, want) || strings.Contains(text, "100,000 keys") {
			t.Errorf("want %q, and none of the default sizes", want)
		}
	}
}

func TestASweepOfOneSystemHasAllFourFigures(t *testing.T) {
	onOneCPU(t)
	text := simulate(t, plain, "sweep --runs 1 --duration 1s -c 2 --vary nodes=2,3 --migrate 5").exits(exitOK).stdout.String()
	want := regexp.MustCompile(`Only 10,000 of the workload's 100,000 keys(?s:.*) throughput +p99 outside migration +migration time +slot skew.*\n +2 +10,0\d0 ops/s\S* +2\d\d µs +10.0 ms +1\.\d+`)
	if !want.MatchString(text) {
		t.Errorf("want %s", want)
	}
}

// TestASweepShowsAPointAsAComparisonDoes holds each cell of a sweep's first table against the row with
// the same title, in a comparison of the same runs.
func TestASweepShowsAPointAsAComparisonDoes(t *testing.T) {
	onOneCPU(t)
	on := systems{sysA: {limit(9000), slowSlot(400 * ms)}}
	s := simulate(t, on.open, sweepLine+"--nodes 3 --keys 20 --rate 3000 --vary connections=400,500 --format markdown"+moveKey).exits(exitOK)
	var compared strings.Builder
	newProgram(&compared, &compared).execute(t.Context(), []string{
		"compare", filepath.Join(s.out, "round01-point001"), filepath.Join(s.out, "round01-point002"), "--format", "markdown",
	})
	swept, rows := firstTable(s.stdout.String()), firstTable(compared.String())
	for _, title := range []string{"longest pause", "p99 in migration", "lost writes"} {
		if !slices.Contains(swept[0], title) {
			t.Errorf("the sweep lacks %q: %q", title, swept[0])
		}
	}
	for column, title := range swept[0] {
		if column == 0 || title == "" || title == "p99 latency" { // the sweep's primary metric is that of the whole run
			continue
		}
		row := slices.IndexFunc(rows, func(row []string) bool { return row[0] == title })
		if row < 0 || !strings.HasPrefix(rows[row][1], swept[2][column]) {
			t.Errorf("the sweep has the %s %q, but the comparison:\n%s", title, swept[2][column], &compared)
		}
	}
}

// firstTable returns the cells of the first table in Markdown, without indents, emphasis and marks.
func firstTable(markdown string) (rows [][]string) {
	plain := regexp.MustCompile(`&\w+;|[\\*†‡§¶\x{a0}\x{2003}]`).ReplaceAllString(markdown, "")
	for line := range strings.Lines(regexp.MustCompile(`(?m)(^\|.*\n)+`).FindString(plain)) {
		cells := strings.Split(line, "|")
		rows = append(rows, lists.Map(cells[1:len(cells)-1], strings.TrimSpace))
	}
	return rows
}

func TestEachCommandIsCheckedForAConstantKey(t *testing.T) {
	onOneCPU(t)
	for command, want := range map[string]string{"GET user:{id}:cart": "keys_unreached", "GET config": "key_is_constant", "GET user:{n}:cart": ""} {
		record := simulate(t, plain, "run --keys 100 --rate 200 --duration 1s --warmup 0s --files=false --command 'SET user:{n}:cart {value}' --command", command).record()
		if got := regexp.MustCompile(`keys_unreached|key_is_constant`).FindString(fmt.Sprint(record.Notices.Codes())); got != want {
			t.Errorf("%s: got the notice %q, want %q", command, got, want)
		}
	}
}
