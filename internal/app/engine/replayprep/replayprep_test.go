package replayprep

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/workloads/replay"
)

// listing is a target with one client besides the run's, which has the ID 7.
type listing struct {
	targets.Cluster
	client string // "" if CLIENT is forbidden
}

func (l listing) Command(_ context.Context, _ int, words ...string) (string, error) {
	switch {
	case l.client == "":
		return "", errors.New("NOPERM")
	case words[1] == "ID":
		return "7\n", nil
	}
	return "id=7 addr=run:1 cmd=client|list\naddr=app:1 " + l.client + "\n", nil
}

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
	survey := surveyOf(t, `"incr" "k"`)
	topology := slot.Even(slot.DefaultCount, make([]slot.Node, 1))
	for name, c := range map[string]struct {
		client          string
		keys            int64
		overwrite, ours bool
	}{
		"an exporter":        {client: "id=3 cmd=info", ours: true},
		"the run's lock":     {client: "id=8 cmd=set", ours: true},
		"a reader":           {client: "id=3 cmd=get"},
		"a waiting worker":   {client: "id=3 flags=b cmd=bzpopmin"},
		"a script":           {client: "id=3 cmd=evalsha"},
		"a subscriber":       {client: "id=3 flags=P cmd=ping"},
		"unknown clients":    {},
		"a reader, consent":  {client: "id=3 cmd=get", overwrite: true, ours: true},
		"keys, but no users": {client: "id=3 cmd=info", keys: 1},
	} {
		target := targetstate.Target{Cluster: listing{client: c.client}, Topology: topology, Others: targetstate.Others{Total: known.Is(c.keys)}}
		o, notices := Fit(t.Context(), replay.Options{Survey: survey, Prefix: "run:"}, target, Settings{Overwrite: c.overwrite})
		if (o.Prefix == "") != c.ours || o.Confined == c.ours || notices.Has(targetInUse) != (!c.ours && c.keys == 0) {
			t.Errorf("%s: prefix %q, confined %t, %v", name, o.Prefix, o.Confined, notices)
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
