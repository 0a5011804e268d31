package targetstate

import (
	"context"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

func TestFirstUserIsAnApplication(t *testing.T) {
	const list = "id=1 addr=exporter cmd=info\nid=2 addr=node cmd=restore-asking\nid=3 addr=application cmd=restore\n"
	if got := firstUser(clientsBefore(list, 4)); got != "application" {
		t.Errorf("got %q", got)
	}
}

// listing is a server that answers every command with the same text.
type listing struct {
	targets.Cluster
	reply string
}

func (l listing) Command(context.Context, int, ...string) (string, error) { return l.reply, nil }

func TestCheckUnused(t *testing.T) {
	const exporter = "id=1 addr=exporter cmd=info"
	for name, c := range map[string]struct {
		reply           string
		watches, unused bool
	}{
		"an exporter":            {reply: exporter, unused: true},
		"no last commands":       {reply: "id=1 addr=worker idle=9 phase=process\nid=2 addr=run idle=0 phase=process"},
		"nobody but the run":     {reply: "id=2 addr=run idle=0 phase=process", unused: true},
		"Dragonfly's replica":    {reply: "id=1 name=repl_ctrl_1\nid=2 name=repl_flow_1\nid=3 addr=run", unused: true},
		"a similar name":         {reply: "id=1 name=repl_worker\nid=3 addr=run"},
		"a nil reply":            {},
		"a failover by Sentinel": {reply: exporter, watches: true},
	} {
		target := Target{Cluster: listing{reply: c.reply}, Topology: slot.Even(slot.DefaultCount, make([]slot.Node, 1)), WatchesWriters: c.watches}
		if err := target.CheckUnused(t.Context()); (err == nil) != c.unused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
