package experiment

import (
	"strings"
	"testing"

	"slotbench/internal/app/run"
	"slotbench/internal/app/run/system"
)

func TestTheLargestClusterCapsTheClients(t *testing.T) {
	for _, c := range []struct {
		nodes, connections int
		files              uint64
		want               string
	}{
		{32, 0, 20_000, "more than 256 clients, since the largest system has 32 servers and only 20,000 files may be open; ulimit -n 65664 allows 1,024"},
		{32, 0, 65_663, "more than 512 clients"},
		{32, 0, 65_664, ""},
		{96, 0, 20_000, "more than 50 clients"},
		{3, 0, 20_000, ""},
		{32, 100, 20_000, ""},
		{32, 0, 0, ""},
	} {
		var setups []*run.Setup
		for _, nodes := range []int{1, c.nodes, 2} {
			o := run.Options{System: system.Options{Nodes: nodes, Replicas: nodes / 32}}
			o.Connections = c.connections
			s, err := run.NewRunner(nil).Resolve(o)
			if err != nil {
				t.Fatal(err)
			}
			setups = append(setups, s)
		}
		got := strings.Join(CappedClients(setups, c.files).Texts(), "")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
