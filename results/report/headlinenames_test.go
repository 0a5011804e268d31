package report

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/clipperhouse/displaywidth"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/output"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/compare"
	"slotbench/results/heads"
	"slotbench/results/sent"
)

func typed(line string) *results.Record {
	return changed(full, func(r *results.Record) { r.Command = strings.Fields(line) })
}

func TestRunsAreNamedByWhatTheUserTyped(t *testing.T) {
	plain := heads.OfRuns([]*results.Record{full()})[0].String()
	for want, other := range map[string]*results.Record{
		"--ratio 0:1|--ratio 1:0": typed("loadgen --quiet reference --ratio=1:0 --out b"),
		"#1|#2":                   typed("loadgen --ratio 0:1 --format json"),
		"|hz 50": changed(full, func(r *results.Record) {
			r.Command = []string{"loadgen", "--ratio", "0:1"}
			r.Config.ServerArgs = []string{"hz 50"}
		}),
		"|2 replicas": changed(full, func(r *results.Record) {
			r.Command = []string{"loadgen", "--ratio", "0:1"}
			r.Target.Replicas = 2
			r.Target.Settings = map[string]string{"repl-diskless-sync-delay": "0"}
		}),
	} {
		got := lists.Map(heads.OfRuns([]*results.Record{typed("loadgen --ratio 0:1 --out a"), other}), func(h heads.Head) string {
			return strings.Trim(strings.TrimPrefix(h.Whole(), strings.TrimSuffix(plain, ")")), ", )")
		})
		if strings.Join(got, "|") != want {
			t.Errorf("got %q after %q, want %q", got, plain, want)
		}
	}
}

func TestEqualRunsAreNamedByTheirFolders(t *testing.T) {
	got := heads.OfRuns([]*results.Record{attached(), attached()}, "nightly/monday/run.json", "runs/20260102-150405-mixed")
	if !slices.Contains(got[0].Facts, "monday") || len(got[1].Facts) != len(got[0].Facts)-1 {
		t.Errorf("got %v, want only the first with its folder", got)
	}
}

// sideBySide compares one run of each local system, given as the user types it.
func sideBySide(t *testing.T, systems ...string) *compare.Comparison {
	t.Helper()
	var sides []compare.Side
	for i, system := range systems {
		rec := migrated()
		rec.Started = rec.Started.Add(time.Duration(i))
		rec.Command = append([]string{"/tmp/go-build/loadgen", "--out", "taken"}, systems...)
		rec.Config.Target, _, _ = strings.Cut(system, " ")
		rec.Config.SystemFlags = strings.Fields(strings.ReplaceAll(system, "hunter2", ""))[1:]
		rec.Config.Seed = uint64(i)
		if name, isLocal := strings.CutPrefix(rec.Config.Target, "local:"); isLocal {
			rec.Target.Product = name
			rec.Target.Version = "1.40.1"
		}
		if rec.Target.Product == "dragonfly" {
			rec.Target.Settings = map[string]string{"proactor_threads": "16"}
		}
		sides = append(sides, compare.Side{Name: system, Runs: []compare.Run{{Path: system, Record: rec}}})
	}
	c, err := compare.Compare(sides, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestSentencesUseTheHeads(t *testing.T) {
	c := sideBySide(t, "local:redis", "local:redis --pipeline 4", "local:valkey --binary /a/long/path")
	want := "Redis 1.40.1 and Redis 1.40.1 (--pipeline 4) did not have the same seeds"
	named := comparisonHeadline(c).named()
	if texts := strings.Join(named.Notices.Texts(), "\n"); !strings.Contains(texts, want) || c.Sides[0].Name != "local:redis" {
		t.Errorf("want %q, and the original unchanged:\n%s", want, texts)
	}
	if got := named.Sides[2].Name; got != "Valkey 1.40.1" {
		t.Errorf("got %q, want no path where the product tells the systems apart", got)
	}
}

func TestThreeSystemsStandSideBySideIn80Columns(t *testing.T) {
	var out strings.Builder
	c := sideBySide(t, "reference", "local:redis --a-flag-with-a-name-that-is-longer-than-any-column x", "local:dragonfly")
	if err := ComparisonSummary(&out, c, Options{}); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(out.String()) {
		if displaywidth.String(line) > 80 && !strings.HasPrefix(line, "  loadgen ") { // a command stays whole
			t.Errorf("too wide: %q", line)
		}
	}
	if strings.Count(out.String(), " migration time") != 1 || !strings.Contains(out.String(), "16 threads") {
		t.Errorf("want one table with Dragonfly's threads:\n%s", &out)
	}
}

func TestMarkdownEndsWithTheCommand(t *testing.T) {
	var out strings.Builder
	c := sideBySide(t, "reference", `local:valkey --server-arg "tls-key-file-pass hunter2" -P 2`)
	for _, rec := range c.Sides[1].Records() {
		rec.Config.ServerArgs = []string{"tls-key-file-pass hunter2"}
	}
	for _, rec := range slices.Concat(c.Sides[0].Records(), c.Sides[1].Records()) {
		rec.Schema = 1 // which may hold secrets
		stored, err := results.Marshal(rec)
		if err != nil {
			t.Fatal(err)
		}
		read, err := results.Unmarshal(stored)
		if err != nil {
			t.Fatal(err)
		}
		*rec = *read
	}
	if err := Comparison(&out, output.Markdown, c, Options{}); err != nil {
		t.Fatal(err)
	}
	want := ` loadgen reference 'local:valkey --server-arg "tls-key-file-pass SECRET" -P 2'` + "\n\n</details>\n"
	if text := out.String(); !strings.HasSuffix(text, want) || strings.Contains(text, "hunter2") {
		t.Errorf("want no secret, and %q at the end:\n%s", want, text)
	}
}

func TestCommandsTableListsTheBusiest(t *testing.T) {
	rec := full()
	rec.Operations = slices.Repeat(rec.Operations[:1], maxOperations+3)
	rec.Operations[maxOperations+1].Name = "BUSIEST"
	rec.Operations[maxOperations+1].Requests *= 2
	if rows := runHeadline(rec).columns[0].commandsSection().Table.Rows; len(rows) != maxOperations || rows[0][0] != "BUSIEST" {
		t.Errorf("got %q", rows)
	}
}

func TestChartsTellStallsFromEvents(t *testing.T) {
	rec := migrated()
	rec.Diagnosis = &results.Diagnosis{Stalls: []results.Stall{
		{AtSeconds: 1, Millis: 30, Cause: results.CauseFrozen, Label: "no CPU"}, {AtSeconds: 2, Millis: 30, Cause: results.CauseFork, Label: "fork"},
	}}
	if got := runStallMarks(rec); len(got) != 1 || got[0].Name != "stall" || !strings.Contains(got[0].Note, "fork") {
		t.Errorf("got %+v, want only the fork, labelled as a stall", got)
	}
}

func TestNoiseIsSaidOnce(t *testing.T) {
	rec := full()
	rec.Environment.StealShare = 0.24
	rec.Verdict = results.Verdict{}
	rec.Notify(notice.Kind{Code: "cpu_stolen", Severity: "warning"}.New("the hypervisor took 24.0 % of the CPU time"))
	assess.Fill(rec)
	text := summary(t, rec, Options{})
	if strings.Count(text, "24.0") != 1 || !strings.Contains(text, "Verdict: UNSTEADY\n  The host of") || strings.Contains(text, "40,070 ops/s*") {
		t.Errorf("want the noise only in the verdict:\n%s", text)
	}
}

func TestMixCountsEachStepAsARequest(t *testing.T) {
	command := func(name string) map[string]any { return map[string]any{"command": name} }
	rec := &results.Record{Config: results.Config{Workload: map[string]any{"operations": []any{
		map[string]any{"command": "GET", "weight": 2.0},
		map[string]any{"name": "open", "steps": []any{command("HGETALL"), command("HGETALL {key}")}},
		map[string]any{"name": "pay", "transaction": true, "steps": []any{command("HSET"), command("EXPIRE")}},
	}}}}
	if got, want := sent.Mix(rec), "40 % GET, 40 % HGETALL, 20 % pay"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
