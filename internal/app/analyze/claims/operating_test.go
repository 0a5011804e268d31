package claims

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestOperatingClaims checks the verdicts derived from the figures of a run.
func TestOperatingClaims(t *testing.T) {
	const overhead, slots, failure = 0, 1, 2 // rows of operatingRows
	task := func(control, commands, seconds string) string {
		return `{"control":"` + control + `","task":"add","commands":[` + commands + `],"seconds":` + seconds + `}`
	}
	gossip := task("gossip", `"a","b","c","d"`, "10")
	counts := func(throughput, bytes string) string {
		return `{"slot_counts":[{"control":"raft","slots":4096,"ops_per_sec":` + throughput + `,"memory_bytes":` + bytes + `},
			{"control":"raft","slots":16384,"ops_per_sec":100,"memory_bytes":1000}]}`
	}
	lose := func(more string) string {
		return `{"tasks":[{"control":"raft","task":"lose a node, and start it again","unavailable_seconds":3.8,` + more + `}]}`
	}
	row := func(target, control, task string, seconds float64, strategy string) string {
		return fmt.Sprintf(`{"target":%q,"control":%q,"product":"p 1","task":%q,"commands":["a"],"seconds":%g,"strategy":%q}`,
			target, control, task, seconds, strategy)
	}
	rows := func(more ...string) string { // after the creation under both planes
		created := []string{row("reference", "gossip", "create a cluster", 1, ""), row("reference", "raft", "create a cluster", 1, "")}
		return `{"tasks":[` + strings.Join(append(created, more...), ",") + "]}"
	}
	for _, test := range []struct {
		name, run string
		row       int
		want      Verdict
		text      string
	}{
		{"raft needs fewer commands and less time", `{"tasks":[` + gossip + `,` + task("raft", `"a"`, "1") + `]}`, overhead, True, "1 instead of 4 commands"},
		{"raft needs less time but as many commands", `{"tasks":[` + gossip + `,` + task("raft", `"a","b","c","d"`, "1") + `]}`, overhead, Partly, "0 % fewer"},
		{"raft and gossip cost the same", `{"tasks":[` + gossip + `,` + task("raft", `"a","b","c","d"`, "10") + `]}`, overhead, False, "10.0 s instead of 10.0 s"},
		{"no raft", `{"tasks":[` + gossip + `]}`, overhead, NotComputed, "loadgen operate"},
		{"slots matter", counts("113", "240"), slots, True, "+13.0 %"},
		{"slots do not matter", counts("101", "990"), slots, False, "+1.0 %"},
		{"a node was lost", `{"tasks":[{"control":"raft","task":"lose a node, and start it again","unavailable_seconds":3.8,"lost_writes":2}]}`, failure, Partly, "2 acknowledged writes were lost"},
		{"a replica took over", lose(`"kept_down_seconds":9,"taken_over":true`), failure, Partly, "a replica took all slots"},
		{"there was no replica", lose(`"kept_down_seconds":9`), failure, Partly, "no other node is recorded"},
		{"an earlier folder without its record", lose(`"verdict":""`), failure, Partly, "no other node is recorded"},
		{"an earlier folder moved slots unlike", rows(row("reference", "gossip", "move 100 slots", 18, ""), row("reference", "raft", "move 100 slots", 0.1, "")),
			overhead, False, "1.0 s instead of 1.0 s. The times of 1 task are left out: slots moved key-by-key"},
		{"both move slots alike", rows(row("reference", "gossip", "move 100 slots", 19, "atomic"), row("reference", "raft", "move 100 slots", 1, "atomic")),
			overhead, Partly, "2.0 s instead of 20.0 s"},
		{"the same server is preferred", rows(row("local:redis", "gossip", "create a cluster", 50, "")),
			overhead, False, "consensus (reference: p 1) with gossip (reference: p 1) in 1 task"},
		{"another server is named", `{"tasks":[` + row("local:redis", "gossip", "x", 1, "") + "," + row("reference", "raft", "x", 1, "") + "]}",
			overhead, False, "The servers differ too"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "operate.json"), []byte(test.run), 0o600); err != nil {
			t.Fatal(err)
		}
		run, err := ReadOperateRun(dir)
		if err != nil {
			t.Fatal(err)
		}
		verdict, truth := operatingRows(run)[test.row].compute(t.Context(), figures{})
		if verdict != test.want || !strings.Contains(truth, test.text) {
			t.Errorf("%s: got %s, %q; want %s and a text containing %q", test.name, verdict, truth, test.want, test.text)
		}
	}
	if _, err := ReadOperateRun(t.TempDir()); err == nil || !strings.Contains(err.Error(), "want the folder of a run of loadgen operate") {
		t.Errorf("readOperateRun on an empty folder: got %v, want an error that asks for the folder of a run", err)
	}
}
