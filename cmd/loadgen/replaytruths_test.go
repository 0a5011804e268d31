package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// steadyLog returns a MONITOR log in which one client sends the commands in turn, 100 a second for 4 s.
func steadyLog(t *testing.T, commands ...string) string {
	t.Helper()
	var log []byte
	for i := range 400 {
		words := strings.ReplaceAll(commands[i%len(commands)], " ", `" "`)
		log = fmt.Appendf(log, "%d.%02d0000 [0 a:1] \"%s\"\n", 1_700_000_000+i/100, i%100, words)
	}
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, log, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPlantedTruthsOfRecordings(t *testing.T) {
	onOneCPU(t)
	const search = "capacity --searches 1 --curve 0 --trial 1s --hold 0 --slo p90<30ms"
	near := systems{sysA: {limit(1000)}, sysB: {limit(2000)}}
	far := systems{sysA: {limit(1000), distance(4 * ms)}} // one client that waits gets 200 replies a second
	mixed := []string{"get a", "set b v"}
	for _, c := range []struct {
		name       string
		on         systems
		log        []string
		line, want string
	}{
		{"a limit of ten times the rate", far, mixed, search, "capacity_ops_per_s=900..1050 limited_by="},
		{"no copies", far, mixed, search + " -c 1", "capacity_ops_per_s=180..210 limited_by=copies"},
		{"pieces", near, []string{"del a b c d"}, "run --nodes 3", "requests=400 throughput_ops_per_s=100 p50_us=4000"},
		{"a limit for pieces", near, []string{"del a b c d"}, search + " --nodes 3", "capacity_ops_per_s=225..260"},
		{"a duration beyond its end", near, mixed, "run --duration 10s", "requests=400 verdict=VALID"},
		{"an event", near, mixed, "run --nodes 3" + moveKey, "requests=400"},
		{"a migration halfway", near, mixed, "run --nodes 3 --migrate 1", "requests=400 moved_slots=1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			simulate(t, c.on.open, c.line+" --quiet --format csv-summary", "-w", steadyLog(t, c.log...)).exits(0).checkCells(c.want)
		})
	}
	simulate(t, near.open, "replay --speed 0 --migrate 1", steadyLog(t, mixed...)).exits(2)
}

func TestAReplayMigratesHalfwayAtEverySpeed(t *testing.T) {
	onOneCPU(t)
	log := steadyLog(t, "get a", "set b v")
	for speed, wantSeconds := range map[string]float64{"0.5": 4, "2": 1} {
		moves := simulate(t, plain, "replay --quiet --nodes 3 --migrate 1 --speed "+speed, log).exits(0).record().Migrations
		if len(moves) != 1 || moves[0].Slots != 1 {
			t.Errorf("at speed %s: %d migrations, want one of one slot", speed, len(moves))
		} else if got := moves[0].AtSeconds; math.Abs(got/wantSeconds-1) > tolerance {
			t.Errorf("at speed %s: the migration begins at %g s, want %g", speed, got, wantSeconds)
		}
	}
}

// Whichever piece stands for a request, the read-back after a migration must know what all have done.
func TestASplitDeletionIsNoLostKey(t *testing.T) {
	t.Parallel()
	log := steadyLog(t, append(slices.Repeat([]string{"set " + movedKey + " v"}, 398), "del a b c d e f g h "+movedKey, "get a")...)
	simulate(t, plain, "run --quiet --nodes 3"+moveKey, "-w", log).exits(0)
}

func TestADurationBeyondTheRecordingIsNoticed(t *testing.T) {
	for flags, want := range map[string]bool{"": false, "--duration 1s": false, "--duration 4s": false, "--duration 35s": true} {
		rec := simulate(t, plain, "run --quiet "+flags, "-w", steadyLog(t, "get a")).exits(0).record()
		if got := slices.Contains(rec.Notices.Codes(), "trace_shorter_than_duration"); got != want {
			t.Errorf("with %q, the notices are %v", flags, rec.Notices)
		}
	}
}

func TestCapacityComparesItsTrialWithTheRecording(t *testing.T) {
	dir := filepath.Dir(steadyLog(t, "set k v", "get k", "del k", "get k"))
	for misses, differs := range map[int]bool{100: false, 10: true} {
		manifest := fmt.Appendf(nil, `{"version": 1, "cluster": true, "nodes": [{"log": "log", "cost": {"requests": 400, "commands": 400, "bytes_out": -1, "hits": 100, "misses": %d}}]}`, misses)
		if err := os.WriteFile(filepath.Join(dir, "recording.json"), manifest, 0o600); err != nil {
			t.Fatal(err)
		}
		const search = "capacity --searches 1 --resolution 0.5 --curve 0 --trial 1s --hold 4s --nodes 3 --slo p90<30ms --quiet --format json"
		out := simulate(t, systems{sysA: {limit(300)}}.open, search, "-w", dir).exits(0).stdout.String()
		if strings.Contains(out, "imitation_differs") != differs {
			t.Errorf("with %d recorded misses: %s", misses, out[strings.LastIndex(out, `"notices"`):])
		}
	}
}
