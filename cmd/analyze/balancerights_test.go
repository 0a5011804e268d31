package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// allow changes the rules of the user ops on all nodes.
func (c *loadedCluster) allow(t *testing.T, rules string) {
	t.Helper()
	for _, node := range c.Cluster {
		if reply := node.Text(strings.Fields("ACL SETUSER ops " + rules + " on >hush")...); !strings.Contains(reply, "OK") {
			t.Fatalf("%s: %s", rules, reply)
		}
	}
}

// balanceAsOps runs balance as that user, and reports whether keys have moved.
func (c *loadedCluster) balanceAsOps(t *testing.T, flags string) (code int, output string, moved bool) {
	before := c.Cluster[0].Text("DBSIZE")
	args := []string{"balance", strings.Replace(c.url, "//", "//ops:hush@", 1), "--tolerance", "10%", "--max-latency", "off"}
	if strings.Contains(flags, "--apply") {
		args = append(args, "--log", filepath.Join(t.TempDir(), "log"))
	}
	code, stdout, stderr := analyze(t, "", slices.Concat(args, strings.Fields(flags))...)
	return code, stdout + stderr, c.Cluster[0].Text("DBSIZE") != before
}

const readerRules = "+@read +info +cluster|nodes +cluster|info +cluster|slots"

// TestFirstRefusalNamesAllRights grants what the first attempt asks for. The second must succeed.
func TestFirstRefusalNamesAllRights(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		c := startLoadedCluster(t, server)
		type attempt struct{ rules, flags, needless string }
		rows := []attempt{
			{"~* " + readerRules, "", "+monitor"},
			{"", "--strategy key-by-key", "migration"},
			{"%R~* +multi " + readerRules, "--strategy key-by-key --by keys", "+scan"},
			{"~* +@all -@dangerous", "", "~*"},
			{"~k:10* " + readerRules, "", "+psync"},
		}
		if server != peer.Redis7 { // only their atomic moves differ
			rows = []attempt{rows[0], {"~* +cluster|nodes", "--strategy atomic", "+restore-asking"}}
		}
		for i, row := range rows {
			flags := row.flags + " --apply --weights " + []string{"2,3,3", "3,2,2"}[i%2]
			c.allow(t, "reset "+row.rules)
			code, output, moved := c.balanceAsOps(t, flags)
			_, rules, named := strings.Cut(output, "ACL SETUSER ops ")
			if code != exitFailed || moved || !named || strings.Contains(rules, row.needless) || strings.Contains(output, "half moved") {
				t.Fatalf("%v: exit %d, moved %t: %s", row, code, moved, output)
			}
			c.allow(t, rules)
			if code, output, moved = c.balanceAsOps(t, flags); code != exitOK || !moved || strings.Contains(output, "NOPERM") {
				t.Fatalf("%v with %s: exit %d, moved %t: %s", row, rules, code, moved, output)
			}
		}
	})
}

// TestBalanceWithSomeKeysForbidden has a forbidden key between two others in each slot of the first node.
func TestBalanceWithSomeKeysForbidden(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := startLoadedCluster(t, peer.Redis7)
	for _, key := range c.keys[:30] {
		c.Cluster[0].Text("MSET", "other:{"+key+"}", "value", "k:{"+key+"}", "value")
	}
	c.allow(t, "~k:* +@all")
	check := func(flags string, wantCode int, want string) {
		t.Helper()
		code, output, moved := c.balanceAsOps(t, flags)
		if code != wantCode || moved || !strings.Contains(output, want) || !strings.Contains(output, "30 keys without a size") ||
			strings.Contains(output, "half moved") {
			t.Errorf("%q: exit %d, moved %t; want %d and %q: %s", flags, code, moved, wantCode, want, output)
		}
	}
	check("", exitOK, "Nothing moves")
	check("--apply", exitFailed, "skew by bytes is not known")
	check("--apply --by keys", exitFailed, "ACL SETUSER ops ~*")
	c.Cluster[0].Text("SETRANGE", "other:{"+c.keys[0]+"}", "10000000", "x")
	c.Cluster[1].Text("CONFIG", "SET", "maxmemory", "10mb")
	check("--apply --by keys", exitFailed, "may not fit")
}
