package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/server"
)

// Whatever ends a run of SETSLOTs, each gets its own reply, and the file has the changes by then.
func TestPipelinedSetSlotsAreSavedBeforeTheirReplies(t *testing.T) {
	dir := t.TempDir()
	nodes := peer.DialCluster(t,
		startNode(t, func(c *server.Config) { c.ClusterEnabled = true }),
		startNode(t, func(c *server.Config) { c.ClusterEnabled, c.Dir = true, dir }))
	nodes.Form(peer.EvenSlots(len(nodes))...)
	source, target := nodes[0].Text("CLUSTER", "MYID"), nodes[1]
	importing := func(s int) []string { return []string{"CLUSTER", "SETSLOT", strconv.Itoa(s), "IMPORTING", source} }
	for i, last := range []struct {
		command []string
		reply   string
	}{
		{importing(1000), "+OK"},
		{[]string{"CLUSTER", "SETSLOT", "none", "STABLE"}, "-ERR Invalid"},
		{[]string{"CLUSTER", "SETSLOT", "1"}, "-ERR wrong number"},
		{[]string{"PING"}, "+PONG"},
	} {
		const count = 150 // more than leave the event loop at once
		var commands [][]string
		for s := range count {
			commands = append(commands, importing(i*count+s))
		}
		target.Send(append(commands, last.command)...)
		for range count {
			if reply := string(target.Receive()); !strings.HasPrefix(reply, "+OK") {
				t.Fatalf("before %q: got %q", last.command, reply)
			}
		}
		if mark := fmt.Sprintf("[%d-<-", (i+1)*count-1); !strings.Contains(savedNodes(t, dir), mark) {
			t.Errorf("before %q: the files lack %s", last.command, mark)
		}
		if reply := string(target.Receive()); !strings.HasPrefix(reply, last.reply) {
			t.Errorf("%q: got %q, want %s", last.command, reply, last.reply)
		}
	}
}

// savedNodes returns the text of a node's draft, and then that of its nodes.conf, into which
// the draft may go at any moment.
func savedNodes(t *testing.T, dir string) string {
	names, err := filepath.Glob(filepath.Join(dir, "nodes*.conf"))
	if err != nil || len(names) != 1 {
		t.Fatalf("got the files %q: %v", names, err)
	}
	draft, _ := os.ReadFile(names[0] + ".draft")
	text, _ := os.ReadFile(names[0])
	return string(draft) + string(text)
}

// BenchmarkSetSlot moves 100 empty slots back and forth among three nodes that gossip, with
// one pipeline for each step, as the mover does. That is 500 SETSLOTs an operation.
func BenchmarkSetSlot(b *testing.B) {
	var addrs, ids []string
	for range 3 {
		addrs = append(addrs, startNode(b, func(c *server.Config) { c.ClusterEnabled = true }))
	}
	nodes := peer.DialCluster(b, addrs...)
	nodes.Form(peer.EvenSlots(len(nodes))...)
	for _, node := range nodes {
		ids = append(ids, node.Text("CLUSTER", "MYID"))
	}
	const group, groups = 100, 50
	setSlots := func(first, node int, action string, other int) {
		commands := make([][]string, group)
		for i := range commands {
			commands[i] = []string{"CLUSTER", "SETSLOT", strconv.Itoa(first + i), action, ids[other]}
		}
		nodes[node].Send(commands...)
		for range commands {
			if reply := nodes[node].Receive(); reply[0] != '+' {
				b.Fatalf("%s at node %d: %s", action, node, reply)
			}
		}
	}
	from, to := 0, 2
	for n := 0; b.Loop(); n++ {
		first := n % groups * group
		if first == 0 && n > 0 {
			from, to = to, from
		}
		setSlots(first, to, "IMPORTING", from)
		setSlots(first, from, "MIGRATING", to)
		for _, node := range []int{to, from, 1} {
			setSlots(first, node, "NODE", to)
		}
	}
}
