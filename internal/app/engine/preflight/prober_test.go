package preflight

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/server/node/nodetest"
	"slotbench/targets"
	"slotbench/targets/nodes/scripted"
)

// usersCommands change keys that exist. The script does so without naming one.
var usersCommands = [][]any{
	{"LRANGE", "jobs", 0, -1},
	{"LPOP", "jobs"},
	{"DECRBY", "stock", 5},
	{"SET", "new", 1},
	{"EVAL", "redis.call('set', 'stock', 0)", 1, "new"},
}

// fillForUser creates the keys of usersCommands, and returns a function that fails the test if any key has changed.
func fillForUser(t *testing.T, server *peer.Conn) (checkUnchanged func()) {
	server.Do("RPUSH", "jobs", "a", "b", "c")
	server.Do("SET", "stock", "100")
	server.Do("SET", "permission", "the name that the check begins with")
	state := func() string {
		return fmt.Sprintf("%q %q %q", slices.Sorted(slices.Values(server.Keys())), server.Value("LRANGE", "jobs", "0", "-1"), server.Text("GET", "stock"))
	}
	before := state()
	return func() {
		t.Helper()
		if after := state(); after != before {
			t.Errorf("the check has changed %s to %s", before, after)
		}
	}
}

func standalone(addr string) *slot.Topology {
	return slot.Even(slot.DefaultCount, []slot.Node{slot.NodeAt(addr)})
}

// wantRules fails a test unless err ends with the ACL rules, or both are empty.
func wantRules(t *testing.T, err error, rules string) {
	t.Helper()
	if (err == nil) != (rules == "") || (err != nil && !strings.Contains(err.Error()+",", " "+rules+",")) {
		t.Errorf("got %v, want the rules %q", err, rules)
	}
}

func TestProbesChangeNothingOnDragonfly(t *testing.T) {
	for forbids, want := range map[string]string{
		"":                     "",
		"LRANGE":               "+lrange '~*'",
		"LRANGE SET":           "+lrange +set '~*'",
		"LRANGE DISCARD":       "+lrange '~*'",
		"LRANGE MULTI":         "+lrange '~*'",
		"DISCARD":              "",
		"MULTI":                "",
		"MULTI DISCARD UNLINK": "",
		"UNLINK DEL":           "+del '~*'",
		"MULTI UNLINK DEL":     "+del '~*'",
	} {
		t.Run(forbids, func(t *testing.T) {
			addr := nodetest.Start(t)
			checkUnchanged := fillForUser(t, peer.Dial(t, addr))
			front := scripted.StartDragonflyFront(t, addr, func(words []string) []byte {
				if slices.Contains(strings.Fields(forbids), words[0]) {
					return scripted.ForbiddenByDragonfly()
				}
				return nil
			})
			wantRules(t, Permissions(t.Context(), targets.Access{}, standalone(front), "", usersCommands, true), want)
			checkUnchanged()
		})
	}
}

func TestProbesChangeNothingIfNoneIsHeldBack(t *testing.T) {
	addr := nodetest.Start(t)
	checkUnchanged := fillForUser(t, peer.Dial(t, addr))
	front := scripted.StartFront(t, addr, func(words []string) []byte {
		switch words[0] {
		case "MULTI", "DISCARD":
			return scripted.OK()
		case "LRANGE":
			return scripted.ForbiddenByDragonfly()
		}
		return nil
	})
	wantRules(t, Permissions(t.Context(), targets.Access{}, standalone(front), "", usersCommands, true), "+lrange '~*'")
	checkUnchanged()
}

// TestProbesReachEveryNodeOfDragonfly checks that a redirect neither lets a command through, nor hides a node's ACL.
func TestProbesReachEveryNodeOfDragonfly(t *testing.T) {
	d := scripted.StartDragonfly(t, 3, 0)
	d.Forbids = []string{"GET"}
	topology := slot.Even(slot.DefaultCount, d.Nodes)
	owner := topology.Owner(slot.Of([]byte("slotbench:1:a")))
	d.Put(owner, "slotbench:1:a", "old")
	commands := [][]any{{"GET", "slotbench:1:b"}, {"SET", "slotbench:1:a", "new"}}
	err := Permissions(t.Context(), targets.Access{}, topology, "slotbench:1:", commands, true)
	if err == nil || !strings.Contains(err.Error(), " and 2 more: ") {
		t.Errorf("got %v, want all three nodes", err)
	}
	if value, _ := d.Value(owner, "slotbench:1:a"); value != "old" {
		t.Errorf("the check has set the key to %q", value)
	}
}

// TestPermissionsForWholeNames checks users whose ACL allows the run's keys, but not those of the probes.
func TestPermissionsForWholeNames(t *testing.T) { peer.Each(t, peer.Servers, permitsWholeNames) }

func permitsWholeNames(t *testing.T, s *peer.Server) {
	addr := s.Start(t)
	server := peer.Dial(t, addr)
	checkUnchanged := fillForUser(t, server)
	for rules, want := range map[string]string{
		"~jobs ~stock ~new +@all -exists -type":          "",
		"~jobs ~stock ~new +@all -exists -type -discard": "",
		"~jobs ~stock ~new ~permission +@all":            "",
		"%R~* ~jobs ~stock ~new +@all":                   "",
		"%R~* ~jobs ~new +@all":                          "'~*'",
	} {
		server.Do(append([]string{"ACL", "SETUSER", "worker", "reset", "on", ">pw"}, strings.Fields(rules)...)...)
		wantRules(t, Permissions(t.Context(), targets.Access{Username: "worker", Password: "pw"}, standalone(addr), "", usersCommands, false), want)
		checkUnchanged()
	}
}
