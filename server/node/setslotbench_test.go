package node

import (
	"strconv"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/server"
)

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
