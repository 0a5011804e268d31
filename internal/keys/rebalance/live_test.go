package rebalance

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// live is a cluster of real servers.
type live struct {
	t     *testing.T
	conns peer.Cluster
	nodes []slot.Node
}

// startLive starts a real cluster with the given slot owners.
func startLive(t *testing.T, owners *slot.Topology, options ...string) *live {
	t.Helper()
	return startLiveWith(t, peer.Start, owners, options...)
}

// startLiveWith works like startLive, and starts each server with the given function.
func startLiveWith(t *testing.T, start func(testing.TB, ...string) string, owners *slot.Topology, options ...string) *live {
	t.Helper()
	c := &live{t: t}
	slots := make([]string, len(owners.Nodes))
	for i := range owners.Nodes {
		addr := start(t, append([]string{"--cluster-enabled", "yes"}, options...)...)
		conn := peer.Dial(t, addr)
		if at := slices.Index(options, "--requirepass"); at >= 0 {
			conn.Text("AUTH", options[at+1])
		}
		host, portText, _ := net.SplitHostPort(addr)
		port, _ := strconv.Atoi(portText)
		c.conns = append(c.conns, conn)
		c.nodes = append(c.nodes, slot.Node{ID: conn.Text("CLUSTER", "MYID"), Host: host, Port: port})
		for _, r := range owners.Owned(i) {
			slots[i] += fmt.Sprintf("%d-%d ", r.First, r.Last)
		}
	}
	c.conns.Form(slots...)
	return c
}

// await waits until every node reports these owners.
func (c *live) await(want *slot.Topology) {
	c.t.Helper()
	testkit.Eventually(c.t, func() error {
		for _, conn := range c.conns {
			if difference := c.differs(conn, want); difference != "" {
				return errors.New("the cluster does not agree: " + difference)
			}
		}
		return nil
	})
}

// differs describes the first difference between the owners that a node reports
// and the wanted ones. It returns "" if there is none.
func (c *live) differs(conn *peer.Conn, want *slot.Topology) string {
	got := slot.NewTopology(want.Count(), c.nodes)
	for line := range strings.Lines(conn.Text("CLUSTER", "NODES")) {
		fields := strings.Fields(line)
		i := slices.IndexFunc(c.nodes, func(n slot.Node) bool { return n.ID == fields[0] })
		if i < 0 || fields[7] != "connected" {
			return line
		}
		ranges, err := slot.ParseRanges(strings.Join(fields[8:], " "), want.Count())
		if err != nil {
			return err.Error()
		}
		for _, r := range ranges {
			got.SetRange(r, i)
		}
	}
	for s := range int(want.Count()) {
		if a, b := got.Owner(slot.Slot(s)), want.Owner(slot.Slot(s)); a != b {
			return fmt.Sprintf("slot %d belongs to node %d, not %d", s, a, b)
		}
	}
	if !strings.Contains(conn.Text("CLUSTER", "INFO"), "cluster_state:ok") {
		return "cluster_state is not ok"
	}
	return ""
}

func uneven() *slot.Topology {
	t := slot.NewTopology(slot.DefaultCount, make([]slot.Node, 3))
	t.SetRange(slot.Range{First: 0, Last: 5160}, 0)
	t.SetRange(slot.Range{First: 5161, Last: 10922}, 1)
	t.SetRange(slot.Range{First: 10923, Last: 16383}, 2)
	return t
}

// TestByCountIsRedisCLI compares the result of ByCount with that of the real
// tool, slot by slot.
func TestByCountIsRedisCLI(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	before := uneven()
	c := startLive(t, before)
	after, err := ByCount(before, nil, CountThreshold)
	if err != nil {
		t.Fatal(err)
	}
	if moved := len(Moves(before, after)); moved == 0 {
		t.Fatal("ByCount moved no slots; the test needs an unbalanced cluster")
	}
	output, err := exec.Command(cli, "--cluster", "rebalance", c.nodes[0].Addr(), "--cluster-use-empty-masters").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	c.await(after)
}

// TestScriptOnARealCluster checks that an emitted script leads to the planned
// owners, and moves every key, whatever bytes it contains.
func TestScriptOnARealCluster(t *testing.T) {
	testkit.Long(t)
	cli := peer.CLI(t)
	before := uneven()
	c := startLive(t, before)
	before.Nodes = c.nodes
	after := before.Clone()
	keys := []string{"plain", "two words", "line\nend", "quote\"s", "back\\slash", "\x00\xff", "", "'", "$HOME `id`", "{tag}1", "{tag}2", "*", "-h"}
	for i := range 300 {
		keys = append(keys, fmt.Sprintf("{many}%d", i))
	}
	for i, key := range keys {
		s := slot.Of([]byte(key))
		c.conns[before.Owner(s)].Text("SET", key, strconv.Itoa(i))
		after.SetOwner(s, (before.Owner(s)+1)%3)
	}
	p := NewPlan(before, after)
	for i := range p.Nodes {
		p.Nodes[i].ID = "" // without ids in the plan, the script must ask the nodes for them
	}
	var script bytes.Buffer
	if err := Emitters["redis-cli"](&script, p, before); err != nil {
		t.Fatal(err)
	}
	slow := filepath.Join(t.TempDir(), "cli") // prints how long every reply took, as redis-cli does for slow replies
	text := "#!/bin/sh\ncase \"$*\" in *--no-raw) " + cli + " \"$@\" | awk '{ print; print \"(0.62s)\" }' ;; *) exec " + cli + " \"$@\" ;; esac\n"
	if err := os.WriteFile(slow, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	if output, err := sh(t, script.String(), "CLI="+slow).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	c.await(after)
	for i, key := range keys {
		if got := c.conns[after.Owner(slot.Of([]byte(key)))].Text("GET", key); got != strconv.Itoa(i) {
			t.Errorf("%q has %q, want %d", key, got, i)
		}
	}
}

// TestScriptRefusesAnUnfitDestination checks function libraries and failed saves.
func TestScriptRefusesAnUnfitDestination(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 2))
	c := startLive(t, before)
	before.Nodes = c.nodes
	after := before.Clone()
	after.SetOwner(0, 1)
	var script strings.Builder
	if err := Emitters["redis-cli"](&script, NewPlan(before, after), before); err != nil {
		t.Fatal(err)
	}
	run := func(want string) {
		t.Helper()
		output, err := sh(t, script.String(), "CLI="+cli).CombinedOutput()
		if (err == nil) != strings.Contains(want, "done") || !strings.Contains(string(output), want) {
			t.Errorf("%v: %s; want %q", err, output, want)
		}
	}
	const library = "#!lua name=shop\nredis.register_function('price', function() return 1 end)"
	c.conns[0].Text("FUNCTION", "LOAD", library)
	run(`other versions: "shop"`)
	c.conns[1].Text("FUNCTION", "LOAD", library)
	c.conns[1].FailSave()
	run("cannot write to its disk")
	c.conns[1].Text("CONFIG", "SET", "save", "")
	run("done: 1 slots")
}

// sh returns a command that runs a script in a shell, with additional
// environment variables.
func sh(t *testing.T, script string, environment ...string) *exec.Cmd {
	t.Helper()
	path := filepath.Join(t.TempDir(), "plan.sh")
	if err := os.WriteFile(path, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	run := exec.Command("sh", path)
	run.Env = append(os.Environ(), environment...)
	return run
}

// TestScriptWithPasswordKilledAndRunAgain runs a script on a cluster with a
// password. It must open no slot unless the nodes can log in to each other. If
// the script is killed half way, slots stay open. When it runs again, it must
// first finish these slots and then the others. It must stop if another program
// has opened other slots.
func TestScriptWithPasswordKilledAndRunAgain(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	cli := peer.CLI(t)
	before := slot.Even(slot.DefaultCount, make([]slot.Node, 2))
	const secret = `s*"\x` // a shell, awk and redis-cli would each change this password if it were not quoted
	c := startLive(t, before, "--requirepass", secret, "--masterauth", secret)
	before.Nodes = c.nodes
	for i := range 60 {
		c.conns[0].Text("SET", fmt.Sprintf("{b}%d", i), "1") // in slot 3300
		c.conns[0].Text("SET", fmt.Sprintf("{c}%d", i), "1") // in slot 7365
	}
	after := before.Clone()
	after.SetRange(slot.Range{First: 3300, Last: 3304}, 1)
	after.SetOwner(7365, 1)
	var script strings.Builder
	if err := Emitters["redis-cli"](&script, NewPlan(before, after), before); err != nil {
		t.Fatal(err)
	}
	run := func(want string, environment ...string) {
		t.Helper()
		output, err := sh(t, script.String(), append(environment, "CLI="+cli)...).CombinedOutput()
		if (err == nil) != strings.Contains(want, "done") || !strings.Contains(string(output), want) || strings.Contains(string(output), secret) {
			t.Errorf("%v: %s; want %q", err, output, want)
		}
	}
	run("wants other credentials")
	run("MIGRATE_AUTH=", "REDISCLI_AUTH="+secret, "MIGRATE_AUTH=AUTH other")
	if text := c.conns[0].Text("CLUSTER", "NODES"); strings.Contains(text, "[") {
		t.Fatalf("the script opened slots despite wrong credentials: %s", text)
	}
	a, b := c.nodes[0], c.nodes[1]
	open := func(slot string) {
		c.conns[1].Text("CLUSTER", "SETSLOT", slot, "IMPORTING", a.ID)
		c.conns[0].Text("CLUSTER", "SETSLOT", slot, "MIGRATING", b.ID)
	}
	for _, half := range []struct{ slot, key string }{{"3300", "{b}1"}, {"7365", "{c}1"}} { // leave the slots half moved, as a killed script does
		open(half.slot)
		c.conns[0].Text("MIGRATE", b.Host, strconv.Itoa(b.Port), "", "0", "5000", "AUTH", secret, "KEYS", half.key)
	}
	for _, conn := range c.conns[:2] { // close the slot while its keys are split between the nodes, so that clients cannot reach one key
		conn.Text("CLUSTER", "SETSLOT", "7365", "STABLE")
	}
	open("5000")
	run("slots are open, and not by an earlier run of this script: 5000", "REDISCLI_AUTH="+secret)
	c.conns[0].Text("CLUSTER", "SETSLOT", "5000", "STABLE")
	c.conns[1].Text("CLUSTER", "SETSLOT", "5000", "STABLE")
	run("done: 6 slots", "REDISCLI_AUTH="+secret)
	c.await(after)
	if keys := c.conns[1].Text("DBSIZE"); keys != "120" {
		t.Errorf("%s keys have arrived, want 120", keys)
	}
	run("done: 0 slots", "REDISCLI_AUTH="+secret)
}
