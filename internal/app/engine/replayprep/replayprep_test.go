package replayprep

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/product"
	"slotbench/targets"
	"slotbench/workloads/replay"
)

// surveyOf returns the survey of a log with one command.
func surveyOf(t *testing.T, command string) *replay.Survey {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(log, []byte("1700000000.000100 [0 a:1] "+command+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	survey, err := replay.NewSurvey(t.Context(), replay.Options{Files: []string{log}})
	if err != nil {
		t.Fatal(err)
	}
	return survey
}

func TestRecordedNamesNeedATargetOfOurOwn(t *testing.T) {
	const writes, reads = `"incr" "k"`, `"get" "k"`
	for name, c := range map[string]struct {
		command            string
		restored, keys     int64
		local, overwrite   bool
		prefixed, confined bool
	}{
		"local":                     {command: writes, local: true},
		"empty":                     {command: writes, prefixed: true, confined: true},
		"empty, with consent":       {command: writes, overwrite: true},
		"empty, and only read":      {command: reads},
		"empty, restored and read":  {command: reads, restored: 1, prefixed: true, confined: true},
		"holds keys":                {command: writes, keys: 1, prefixed: true, confined: true},
		"holds keys, with consent":  {command: writes, keys: 1, overwrite: true, prefixed: true},
		"holds keys, and only read": {command: reads, restored: 1, keys: 1, confined: true},
	} {
		survey := surveyOf(t, c.command)
		survey.Keys = c.restored
		target := targetstate.Target{About: targets.Description{Launched: c.local}, Others: targetstate.Others{Total: known.Is(c.keys)}}
		o, _ := Fit(t.Context(), replay.Options{Survey: survey, Prefix: "run:"}, target, Settings{Overwrite: c.overwrite})
		if (o.Prefix != "") != c.prefixed || o.Confined != c.confined {
			t.Errorf("%s: prefix %q, confined %t", name, o.Prefix, o.Confined)
		}
	}
}

// replying is a target with one reply to every command.
type replying struct {
	targets.Cluster
	reply string
}

func (r replying) Command(context.Context, int, ...string) (string, error) { return r.reply, nil }

func TestTheTargetIsAskedForHPEXPIRE(t *testing.T) {
	survey := surveyOf(t, `"hexpire" "k" "2" "FIELDS" "1" "f"`)
	for reply, want := range map[string]bool{"hpexpire\n-6\nwrite\n": true, "\n": false, "OK\n": false} {
		target := targetstate.Target{Cluster: replying{reply: reply}}
		if o, _ := Fit(t.Context(), replay.Options{Survey: survey}, target, Settings{Overwrite: true}); o.HasHPEXPIRE != want {
			t.Errorf("after %q: %t, want %t", reply, o.HasHPEXPIRE, want)
		}
	}
}

func TestHitsAreComparedOnlyIfCountedAlike(t *testing.T) {
	original := &traffic.Cost{Commands: 9, Hits: 3, Misses: 1}
	for _, c := range []struct {
		command, recorded, target string
		compared                  bool
	}{
		{`"brpop" "q" "2"`, "redis", "valkey", true},
		{`"brpop" "q" "2"`, "dragonfly", "redis", false},
		{`"watch" "k"`, "dragonfly", "redis", false},
		{`"getdel" "k"`, "redis", "dragonfly", false},
		{`"set" "k" "v" "get"`, "redis", "dragonfly", false},
		{`"set" "k" "get"`, "redis", "dragonfly", true},
		{`"get" "k"`, "dragonfly", "redis", true},
	} {
		got := Comparable(original, surveyOf(t, c.command), product.Named(c.recorded), product.Named(c.target))
		if (got.Hits == 3) != c.compared || got.Commands != 9 {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
