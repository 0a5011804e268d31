package record

import (
	"maps"
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestSnapshotOfANearlyFullServer(t *testing.T) {
	for _, c := range []struct {
		name          string
		differs       serverinfo.Info
		asked, chosen string
		says          string
	}{
		{"no limit", serverinfo.Info{"maxmemory": "0"}, Auto, Auto, ""},
		{"room", serverinfo.Info{"used_memory": "3000000"}, Auto, Auto, ""},
		{"has a backlog", serverinfo.Info{"repl_backlog_active": "1"}, Auto, Auto, ""},
		{"would refuse writes", nil, Auto, Touched, "100 kB of 4.00 MB free"},
		{"full cache", serverinfo.Info{"maxmemory_policy": "allkeys-lru", "evicted_keys": "9"}, Auto, Touched, "no snapshot"},
		{"all keys", nil, All, All, "--allow-eviction"},
		{"no snapshot", nil, Touched, Touched, ""},
	} {
		info := serverinfo.Info{
			"maxmemory": "4000000", "used_memory": "3900000", "maxmemory_policy": "noeviction",
			"repl_backlog_active": "0", "repl_backlog_size": "1000000",
		}
		maps.Copy(info, c.differs)
		said := ""
		o := Options{Keys: c.asked, Say: func(text string) { said += text + "\n" }}
		if err := o.announce([]*node{{info: info}}); err != nil {
			said = err.Error()
		}
		if o.Keys != c.chosen || !strings.Contains(said, c.says) || strings.Contains(said, "backlog") != (c.says != "") {
			t.Errorf("%s: chose %s, want %s and %q in\n%s", c.name, o.Keys, c.chosen, c.says, said)
		}
	}
}

func TestOnlyAProductThatForksIsSaidTo(t *testing.T) {
	for field, forks := range map[string]bool{"redis_version": true, "dragonfly_version": false} {
		said := ""
		o := Options{Keys: All, Say: func(text string) { said += text + "\n" }}
		if err := o.announce([]*node{{info: serverinfo.Info{field: "1", "maxmemory": "0"}}}); err != nil || strings.Contains(said, "forks") != forks {
			t.Errorf("%s: got %v and\n%s", field, err, said)
		}
	}
}
