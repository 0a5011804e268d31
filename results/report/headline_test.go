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
)

// changed returns a synthetic record after a change.
func changed(of func() *results.Record, how func(*results.Record)) *results.Record {
	rec := of()
	how(rec)
	return rec
}

// headlineLines returns the rows of a headline with "|" between their cells, and then its notes.
func headlineLines(h *headline) []string {
	s := h.section(0, whole)
	rows := lists.Map(s.Table.Rows, func(row []string) string { return strings.Join(lists.Map(row, strings.TrimSpace), "|") })
	return append(rows, lists.Map(append(s.Notes, h.hints().Notes...), func(l human.Line) string { return l.Text })...)
}

func TestHeadlineCells(t *testing.T) {
	type all = []*results.Record
	clientBound := changed(full, func(r *results.Record) { r.Probe.LimitedBy = results.LimitedByClient })
	existing := changed(full, func(r *results.Record) {
		r.Target.Launched = false
		r.Migrations = nil
		r.Config.MigrateSlots = 0
	})
	rerun := func(low, high float64) *results.Record {
		return changed(full, func(r *results.Record) { r.Probe.LowPerSec, r.Probe.HighPerSec = low, high })
	}
	if hasRow(runHeadline(existing).rows, "migration") {
		t.Error("a row only names a flag")
	}
	for _, c := range []struct {
		want    string // the beginning of a line
		records all
	}{
		{"peak throughput|40,070 ops/s|≥40,070 ops/s*|≥40,070 ops/s*", all{full(), clientBound, clientBound}},
		{"* loadgen had no CPU time left", all{clientBound}},
		{"peak throughput|40,070 ops/s|–", all{full(), attached()}},
		{"throughput|–|20,010 ops/s", all{full(), attached()}},
		{"with|50 clients, pipeline 1|8 clients, pipeline 1", all{full(), changed(full, func(r *results.Record) { r.Config.Connections = 8 })}},
		{"migration time|421 ms|needs --migrate", all{full(), existing}},
		{"p99 latency|807 µs*|807 µs", all{full(), existing}},
		{"migration time|FAILED", all{nothing()}},
		{"p99 in migration|–|too few requests; slowest 13.6 ms", all{migrated()}},
		{"p99 in migration|too few requests|–", all{migrated(), attached()}},
		{"slowest request|13.6 ms|–", all{migrated(), attached()}},
		{"median of|3 moves|1 move", all{migrated(), full()}},
		{"redirects|44 MOVED, 137 ASK|131 MOVED, 412 ASK", all{migrated(), full()}},
		{"data rate|742 kB/s|", all{migrated()}},
		{"redirects|181|44 MOVED, 137 ASK per move", all{migrated()}},
		{"To time a slot migration, add --migrate 100.", all{existing}},
		{"peak throughput|40,000 ops/s|", all{rerun(28_000, 58_000)}},
		{"peak throughput|40,100 ops/s|", all{rerun(39_700, 40_400)}},
		{"lost writes|unknown", all{neverBack()}},
	} {
		lines := headlineLines(runsHeadline(c.records))
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, c.want) }) {
			t.Errorf("want %q in:\n%s", c.want, strings.Join(lines, "\n"))
		}
	}
	if first := headlineLines(runHeadline(neverBack()))[0]; !strings.HasPrefix(first, "downtime|≥3.84 s*") {
		t.Errorf("after a failover, the table begins with %q", first)
	}
}

func TestThroughputOutsideAndInAMigration(t *testing.T) {
	served := func(during int64) func(*results.Record) {
		return func(r *results.Record) {
			r.Probe = nil
			r.Throughputs = &results.Throughputs{
				Outside: results.Served{Requests: 160_000, Seconds: 8},
				During:  results.Served{Requests: during, Seconds: 2},
			}
		}
	}
	closed := changed(migrated, served(34))
	closed.Pacing, closed.Totals.AtSaturation = nil, true
	older := *closed
	older.Throughputs = nil
	for name, c := range map[string]struct {
		rec  *results.Record
		want string
	}{
		"closed loop":     {closed, `^throughput outside migration\|20,000 ops/s.*whole run: 20,010 ops/s\nthroughput in migration\|17 ops/s\|$`},
		"a stall":         {changed(migrated, served(20_000)), `^throughput outside migration\|20,000 .*\nthroughput in migration\|10,000 ops/s\|$`},
		"kept its rate":   {changed(migrated, served(39_900)), `^throughput\|20,010 ops/s\|.*$`},
		"an older record": {&older, `^throughput\|20,010 ops/s\*\|.*$`},
	} {
		rows := slices.DeleteFunc(headlineLines(runHeadline(c.rec)), func(line string) bool { return !strings.HasPrefix(line, "throughput") })
		if got := strings.Join(rows, "\n"); !regexp.MustCompile(c.want).MatchString(got) {
			t.Errorf("%s: got\n%s", name, got)
		}
	}
}

func TestEveryPlaceHasTheMigrationTimeOfTheTable(t *testing.T) {
	rec := changed(migrated, func(r *results.Record) {
		r.Migrations[0].OutlastedLoad = true
		r.Events[0].Seconds = 1.59
	})
	var page strings.Builder
	if err := Write(&page, output.HTML, rec, Options{}); err != nil {
		t.Fatal(err)
	}
	text := strings.Join(strings.Fields(page.String()), " ") // without the non-breaking spaces
	for _, want := range []string{"in ≥421 ms (median of 3 moves), ≤", "≤742 kB/s"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if band := marks(rec)[0]; !strings.Contains(band.Note, "for ≥421 ms (median of 3 moves)") {
		t.Errorf("the band of the chart says %q", band.Note)
	}
	if strings.Contains(text, "1.59 s") {
		t.Error("the page has a second migration time")
	}
	if notes := strings.Join(headlineLines(runHeadline(rec)), "\n"); strings.Count(notes, "the load ended before") != 1 {
		t.Errorf("want one footnote on the load:\n%s", notes)
	}
}

func TestHintAtARealMove(t *testing.T) {
	for want, change := range map[string]func(*results.Record){
		"loadgen migrate local:redis --bytes 100mb --slots 1000": func(*results.Record) {},
		`loadgen migrate 'local:redis --server-arg "requirepass SECRET" --nodes=4' --bytes 100mb --slots 1000`: func(r *results.Record) {
			r.Command = []string{"loadgen", "run", "--rate", "5k", "--server-arg", "requirepass SECRET"}
			r.Config.SystemFlags = []string{"--nodes=4", "--migrate", "100"}
		},
		"loadgen migrate redis://db:6379 --bytes 100mb --slots 1000 --rate 500 --preload-rate 2k --allow-data": func(r *results.Record) {
			r.Command = []string{"loadgen", "--rate", "500", "--preload-rate", "2k", "--allow-data"}
			r.Config.Target, r.Config.RatePerSec, r.Target.Launched = "redis://db:6379", 500, false
		},
		"loadgen migrate local:redis --bytes 100mb --slots 1000 --allow-data": func(r *results.Record) { r.Command = []string{"loadgen", "--allow-data"} },
		"loadgen migrate 'local:redis --server-cpus 0' --bytes 100mb --slots 1000": func(r *results.Record) {
			r.Flags = []results.Flag{{Name: "server-cpus", Value: "0", Words: []string{"--server-cpus", "0"}}}
		},
		"no hint for large slots": func(r *results.Record) { r.Migrations[0].Bytes = 100e6 },
		"no hint for an event":    func(r *results.Record) { r.Config.MigrateSlots = 0 },
	} {
		rec := changed(migrated, func(r *results.Record) { r.Config.Target, r.Command = "local:redis", nil })
		change(rec)
		hint := runHeadline(rec).realMoveHint()
		if strings.HasPrefix(want, "no hint") != (hint == nil) || (hint != nil && hint[0].Script != "  "+want) {
			t.Errorf("got %v, want %s", hint, want)
		}
	}
}

func TestManySystemsGetARowEach(t *testing.T) {
	lines := headlineLines(runsHeadline(slices.Repeat([]*results.Record{full()}, 9)))
	if len(lines) < 9 || !strings.Contains(lines[8], "#9)|40,070 ops/s|") {
		t.Errorf("got:\n%s", strings.Join(lines, "\n"))
	}
}

func TestATinyScreenKeepsTheFourFigures(t *testing.T) {
	text := summary(t, migrated(), Options{Width: 40, Height: 5})
	for _, figure := range []string{"40,000 ops/s", "807 µs", "421 ms", "1.031"} {
		if !strings.Contains(text, figure) {
			t.Errorf("no %s in:\n%s", figure, text)
		}
	}
}

func TestCommandsShareTheBoundOfTheRun(t *testing.T) {
	if row := runHeadline(neverBack()).columns[0].commandsSection().Table.Rows[0]; row[2] != "188 µs" || row[3] != "≥803 µs" {
		t.Errorf("got %q, want only the p99 as a bound", row)
	}
}

func TestSeveralRunsFitAScreen(t *testing.T) {
	var out strings.Builder
	err := WriteRuns(&out, output.Table, []*results.Record{full(), full()}, nil, Options{Width: 80, Height: 24})
	if err != nil || strings.Count(out.String(), "\n") > 23 {
		t.Errorf("%v:\n%s", err, &out)
	}
}

func TestMarkdownIsTheSameOnATerminal(t *testing.T) {
	var piped, shown strings.Builder
	for out, width := range map[*strings.Builder]int{&piped: 0, &shown: 80} {
		if err := Write(out, output.Markdown, migrated(), Options{Width: width}); err != nil {
			t.Fatal(err)
		}
	}
	if shown.String() != piped.String() {
		t.Errorf("on a terminal:\n%s\nin a pipe:\n%s", &shown, &piped)
	}
}

func TestOnlyALaunchedServerIsCalledTheLimit(t *testing.T) {
	for launched, want := range map[bool]string{
		true:  "40.1 MB/s; limited by the server",
		false: "40.1 MB/s; limited by the server or the network",
	} {
		rec := full()
		rec.Target.Launched = launched
		rec.Probe.LimitedBy = results.LimitedByServer
		rec.Totals.BytesIn = 900 * rec.Totals.Requests
		rec.Totals.BytesOut = 100 * rec.Totals.Requests
		if got := runHeadline(rec).columns[0].remark("capacity"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestClosedLoopsNameTheirLoadOnceAndShowTheirTraffic(t *testing.T) {
	distant := func(bytesEach int64, limit string) *results.Record {
		return changed(saturated, func(r *results.Record) {
			r.Target.Launched = false
			r.Config.GivenConnections = true
			r.Totals.BytesIn = (bytesEach - 50) * r.Totals.Requests
			r.Totals.LimitedBy = limit
			r.Totals.BytesOut = 50 * r.Totals.Requests
		})
	}
	h := runsHeadline([]*results.Record{distant(1000, results.LimitedByServer), distant(100, results.LimitedByConnections)})
	table := strings.Join(headlineLines(h), "\n")
	const want = "traffic|20.0 MB/s|2.00 MB/s\nlimited by|server or network|connections"
	if !strings.Contains(table, want) || strings.Contains(table, "with|") || strings.Contains(table, "measured at") {
		t.Errorf("want rows for the traffic and its limit, and none for the load:\n%s", table)
	}
	if load := h.conditions(withoutConditions)[0].Text; !strings.Contains(load, "clients, pipeline") || !strings.Contains(load, "closed loop") {
		t.Errorf("the shortest screen says only %q", load)
	}
}
