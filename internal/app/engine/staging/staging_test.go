package staging

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/known"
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

func TestRecordedNamesNeedATargetOfOurOwn(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(log, []byte(`1700000000.000100 [0 a:1] "incr" "k"`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	survey, err := replay.NewSurvey(t.Context(), replay.Options{Files: []string{log}})
	if err != nil {
		t.Fatal(err)
	}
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
