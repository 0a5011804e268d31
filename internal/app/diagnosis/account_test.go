package diagnosis

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/stalls"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

func diagnosisOf(planting string) *results.Diagnosis {
	random := rand.New(rand.NewPCG(1, 1))
	return scenario{nodes: []*model{plantings[planting].plant(random)}, perSec: 1000}.diagnose(random)
}

// TestAccountsHoldWhatWasPlanted gives the seconds of each of the seven stalls of a planting.
func TestAccountsHoldWhatWasPlanted(t *testing.T) {
	for name, want := range map[string]struct{ commands, outside, notRunning, busy float64 }{
		"KEYS":               {0.3, 0, 0, 0.3},
		"KEYS on half a CPU": {0.3, 0, 0, 0.15},
		"DEBUG SLEEP":        {0.3, 0, 0, 0},
		"huge MULTI":         {0.2, 0, 0, 0.2},
		"large reply":        {0, 0.12, 0, 0.12},
		"frozen":             {0, 0, 0.3, 0},
	} {
		near := func(what string, got, want float64) {
			if math.Abs(got-want) > 0.02 {
				t.Errorf("%s: %s is %.3f s, want %.3f", name, what, got, want)
			}
		}
		d := diagnosisOf(name)
		stall, whole := d.Stalls[0].Account, d.Accounts[0]
		near("a stall's time in commands", *stall.CommandSeconds, want.commands)
		near("a stall's time outside", *stall.OutsideSeconds, want.outside)
		near("a stall's rest", *stall.NotRunningSeconds, want.notRunning)
		near("a stall's CPU time", *stall.BusySeconds, want.busy)
		near("the time in commands", *whole.CommandSeconds, 7*want.commands)
		near("the CPU time", *whole.BusySeconds, 7*want.busy+modelShare*(whole.Seconds-7*stall.Seconds))
		near("the sum", *whole.CommandSeconds+*whole.OutsideSeconds+*whole.NotRunningSeconds, whole.Seconds)
	}
}

func TestStallOfANodeThatIsAlwaysInCommands(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	m := &model{}
	for at := time.Duration(0); at < modelTime+2*time.Second; {
		b := block{at: at, length: time.Duration(120+random.IntN(200)) * ms, cpu: 0.95, logged: inspect.LogEntry{Command: "PUBLISH"}}
		if random.IntN(4) == 0 {
			b.calls = 40
		}
		m.blocks = append(m.blocks, b)
		at += b.length + modelTrip
	}
	d := scenario{nodes: []*model{m}, perSec: 10}.diagnose(random)
	if len(d.Causes) == 0 || slices.ContainsFunc(d.Causes, func(c results.LatencyCause) bool { return c.Command != "PUBLISH" }) {
		t.Errorf("causes %+v, want only PUBLISH", d.Causes)
	}
	for _, s := range d.Stalls {
		if a := s.Account; a != nil && *a.CommandSeconds < 0.9*a.Seconds {
			t.Errorf("a stall of %.3f s has %.3f s in commands", a.Seconds, *a.CommandSeconds)
		}
	}
}

func TestCPUTimeSurvivesAReset(t *testing.T) {
	m := &model{blocks: []block{{at: 5 * time.Second, length: time.Second, cpu: 1, grows: map[string]int64{"total_net_input_bytes": -5e6}}}}
	a := scenario{nodes: []*model{m}, perSec: 100}.diagnose(rand.New(rand.NewPCG(1, 1))).Accounts[0]
	if want := 1 + modelShare*(a.Seconds-1); math.Abs(*a.BusySeconds-want) > 0.02 || a.OutsideSeconds != nil {
		t.Errorf("%.3f s of CPU time in %+v, want %.3f s and no split", *a.BusySeconds, a, want)
	}
}

func TestHousekeepingIsInTheAccount(t *testing.T) {
	d := diagnosisOf("housekeeping")
	if c := d.Accounts[0].Changes; c["expired_fields"] < 5000 || c["defragmenting_ms"] != c["expired_fields"] || slices.Contains(d.RuledOut, "expiry") {
		t.Errorf("changes %v, ruled out %q", c, d.RuledOut)
	}
}

func TestRemediesOfPlantings(t *testing.T) {
	for name, want := range map[string]string{
		"EXPIRE 0": "lazy-expire", "IOERR": "destination", "rewrite begins": "disk", "rewrite ends": "disk", "I/O threads": "io-threads",
		"long WAIT": "replica", "busy while a few keys are evicted": "lazy-eviction",
	} {
		if c := diagnosisOf(name).Causes; len(c) != 1 || !strings.Contains(c[0].Remedy, want) {
			t.Errorf("%s: causes %+v, want a remedy with %q", name, c, want)
		}
	}
}

func TestNoSplitWithoutAMainThread(t *testing.T) {
	if a := diagnosisOf("several busy threads").Accounts[0]; a.OutsideSeconds != nil || a.NotRunningSeconds != nil || a.BusySeconds == nil {
		t.Errorf("account %+v", a)
	}
}

func TestErrorsShowNoValue(t *testing.T) {
	if got := diagnosisOf("OOM").Accounts[0].Errors; got["OOM"] < 50 || !maps.Equal(got, map[string]int64{"OOM": got["OOM"], "other": 1}) {
		t.Errorf("errors %v", got)
	}
}

func TestSlowLogIsKeptAsItIsRead(t *testing.T) {
	var l nodeLog
	for _, entries := range [][]inspect.LogEntry{{{ID: 4}}, {{ID: 5}, {ID: 6}}, nil, {{ID: 10}}} {
		l.add(time.Time{}, inspect.Activity{Entries: map[inspect.Source][]inspect.LogEntry{inspect.SourceSlowLog: entries}})
	}
	if len(l.slowLog) != 3 || l.missed != 3 {
		t.Errorf("kept %v, and missed %d; want 5, 6 and 10, and 3", l.slowLog, l.missed)
	}
}

func TestWorkOnOwnKeysNeedNotBeOwn(t *testing.T) {
	for migrates, want := range map[bool]string{false: results.OtherClient, true: results.OwnClient} {
		n := node{measurement: &measurement{load: Load{Commands: []string{"GET"}, Prefix: "own:", Migrates: migrates}}}
		if got := n.senderOf("MIGRATE", "own:1"); got != want {
			t.Errorf("the run migrates: %v; the sender is %q, want %q", migrates, got, want)
		}
	}
}

func TestOwnEventComesFirst(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	m := repeated(keysBlock)(random)
	m.blocks[3] = block{at: 4500 * ms, length: 400 * ms, grows: map[string]int64{"pauses": 1}}
	d := scenario{nodes: []*model{m}, perSec: 100, event: stalls.Span{From: 4400 * ms, Until: 5000 * ms}}.diagnose(random)
	if got := strings.Join(kindsOf(d), " "); got != "event command" {
		t.Errorf("causes %+v", d.Causes)
	}
}

func TestRemediesFollowFromTheEvidence(t *testing.T) {
	settings := serverinfo.Info{"lazyfree-lazy-user-del": "yes"}
	for _, c := range []struct {
		finding
		words, setting string
	}{
		{finding{kind: results.CauseDelete, command: "FLUSHALL"}, "ASYNC", "lazyfree-lazy-user-flush yes"},
		{finding{kind: results.CauseDelete, command: "DEL"}, "UNLINK", ""},
		{finding{kind: results.CauseDelete, command: "DEL", manyArgs: true}, "fewer arguments", ""},
		{finding{kind: results.CauseCommand, command: "SCRIPT FLUSH"}, "ASYNC", "lazyfree-lazy-user-flush yes"},
		{finding{kind: results.CauseEviction, bigKeys: true}, "maxmemory", "lazyfree-lazy-eviction yes"},
		{finding{kind: results.CauseCommand, command: "EXEC"}, "transaction", ""},
		{finding{kind: results.CauseCommand, command: "PUBLISH"}, "subscriber", ""},
		{finding{kind: results.CauseCommand, command: "CLIENT LIST"}, "", ""},
		{finding{kind: results.CauseSaturation, command: "KEYS"}, "SCAN", ""},
		{finding{kind: results.CauseSaturation, command: "HGETALL", quick: true}, "more nodes", ""},
	} {
		remedy, setting := remedyOf(&c.finding, product.Named(product.Redis), settings)
		if !strings.Contains(remedy, c.words) || (remedy == "") != (c.words == "") || setting != c.setting {
			t.Errorf("%s %s: %q and %q, want %q and %q", c.kind, c.command, remedy, setting, c.words, c.setting)
		}
	}
}

func TestAStallCountsUnderOneCause(t *testing.T) {
	blocks := []block{{at: time.Second, length: 900 * ms, cpu: 0.5, logged: keysBlock.logged}, {at: 5 * time.Second, length: 200 * ms}}
	for stops, want := range []string{"lengthened 1 stall", "while it hardly ran"} {
		c := scenario{nodes: []*model{{blocks: blocks[:1+stops]}}, perSec: 1000}.diagnose(rand.New(rand.NewPCG(1, 1))).Causes
		if len(c) != 2 || c[1].Stalls != stops || c[1].LongestMillis > 201 || !strings.Contains(c[1].Text, want) {
			t.Errorf("%d stops: causes %+v, want %q", stops, c, want)
		}
	}
}
