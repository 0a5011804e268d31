package admin

import (
	"context"
	"errors"
	"testing"

	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// roles is a cluster that only reports the roles of its members.
type roles struct {
	fixedRoles
	members []targets.Member
	err     error
}

func (r roles) Members(context.Context) ([]targets.Member, error) { return r.members, r.err }

// TestSteppedDown asks about node 1, which the topology lists as a primary. Its keys
// may be left to node 0 only if the topology agrees that node 0 serves them.
func TestSteppedDown(t *testing.T) {
	nodes := []slot.Node{{ID: "a", Port: 1}, {ID: "b", Port: 2}}
	for name, test := range map[string]struct {
		of    string
		owner int
		err   error
		want  bool
	}{
		"replica":                       {"a", 0, nil, true},
		"primary without slots":         {"", 0, nil, false},
		"still the owner in that view":  {"a", 1, nil, false},
		"replica of an unlisted server": {"c", 0, nil, false},
		"no answer":                     {"a", 0, errors.New("timeout"), false},
	} {
		topology := slot.NewTopology(slot.DefaultCount, nodes)
		topology.SetOwner(0, test.owner)
		cluster := roles{members: []targets.Member{{Node: nodes[0]}, {Node: nodes[1], Of: test.of}}, err: test.err}
		if got := SteppedDown(t.Context(), cluster, topology, 1); got != test.want {
			t.Errorf("%s: SteppedDown = %v, want %v", name, got, test.want)
		}
	}
}

// TestRunPrefixes checks today's form and the stem alone, which earlier releases used.
func TestRunPrefixes(t *testing.T) {
	const stem = "slotbench:1:"
	whole := NewRunPrefix("1")
	for key, want := range map[string]string{whole + "a:b": whole, stem + "user:1": stem, "slotbench:alone": "", "app:1:": ""} {
		if got := RunPrefix([]byte(key)); got != want || IsRunPrefix(key) || IsRunPrefix(want) != (want != "") {
			t.Errorf("%q has the prefix %q, want %q", key, got, want)
		}
	}
	if PrefixLock(whole).Key != PrefixLock(stem).Key {
		t.Errorf("a repair under %q would not wait for a run under %q", stem, whole)
	}
}
