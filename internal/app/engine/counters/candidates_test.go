package counters

import (
	"strings"
	"testing"

	"slotbench/internal/redis/serverinfo"
)

func TestCandidates(t *testing.T) {
	const unknown = -1
	info := func(fields string) []serverinfo.Info {
		text := strings.NewReplacer("total=", "total_commands_processed:", " ", "\r\ncmdstat_", "=", ":calls=").Replace(fields)
		return []serverinfo.Info{serverinfo.Parse(text)}
	}
	for name, c := range map[string]struct {
		after, sent string
		replicaHits int64
		want        int64
	}{
		"requests":               {after: "total=150 get=50 info=100", want: 40},
		"only chores":            {after: "total=900 get=10 info=95 cluster|slots=790 publish=5"},
		"a load without keys":    {after: "total=150 get=10 info=100 ping=40", sent: "PING", want: 40},
		"a command of a module":  {after: "total=150 get=10 info=100 mod.get=40", want: 40},
		"missing in the table":   {after: "total=150 get=10 info=100", want: 40},
		"missing in the total":   {after: "total=140 get=50 info=90 multi=40 exec=40", want: 40},
		"reads from a replica":   {after: "total=110 get=10 info=100", replicaHits: 40, want: 40},
		"a replica without hits": {after: "total=110 get=10 info=100", replicaHits: unknown, want: unknown},
		"a reset":                {after: "total=500 get=5 info=495", want: unknown},
		"cached":                 {after: "total=100 get=10 info=90", want: unknown},
		"an empty reply":         {want: unknown},
	} {
		got := int64(unknown)
		replica := []serverinfo.Stats{{Hits: c.replicaHits}}
		if n := Candidates(info("total=100 get=10 info=90"), info(c.after), []string{c.sent}, []serverinfo.Stats{{}}, replica); n != nil {
			got = *n
		}
		if got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestWithKeys(t *testing.T) {
	before := []serverinfo.Info{serverinfo.Parse("cmdstat_get:calls=10\r\n")}
	after := []serverinfo.Info{serverinfo.Parse("cmdstat_get:calls=40\r\ncmdstat_set:calls=5\r\ncmdstat_info:calls=90\r\ncmdstat_unheard:calls=7\r\n")}
	if got, unknown := WithKeys(before, after), WithKeys(nil, after); got != 35 || unknown != 0 {
		t.Errorf("got %d, and %d without a first reading; want 35 and 0", got, unknown)
	}
}
