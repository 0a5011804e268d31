package node

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/testkit"
)

// startLoners starts nodes that are each a cluster of their own.
func startLoners(t *testing.T, count int) (all []*member) {
	t.Helper()
	for range count {
		all = append(all, startMember(t, nil, nil))
	}
	for _, m := range all {
		m.awaitCluster(t, "", 1)
	}
	return all
}

// awaitCluster waits until the node serves in a cluster of that name and size.
func (m *member) awaitCluster(t *testing.T, name string, nodes int) {
	t.Helper()
	for _, line := range []string{"cluster_name:" + name, fmt.Sprint("cluster_known_nodes:", nodes), "cluster_slots_ok:16384", "cluster_state:ok"} {
		awaitReply(t, m.client, "CLUSTER INFO", line+"\r\n")
	}
}

// postCreate asks the first of the nodes to create a cluster, and returns the status.
func postCreate(t *testing.T, name string, addrs ...string) int {
	body, _ := json.Marshal(map[string]any{"cluster_id": name, "nodes": addrs})
	answer, err := http.Post("http://"+addrs[0]+"/v1/cluster/create", "application/json", bytes.NewReader(body))
	if err != nil {
		t.Error(err)
		return 0
	}
	defer answer.Body.Close()
	return answer.StatusCode
}

// TestRaftOverlappingCreates sends two creates at once whose lists share one node. The
// nodes of a create that succeeds must be in one cluster, and all others as they were.
func TestRaftOverlappingCreates(t *testing.T) {
	for _, names := range [][2]string{{"a", "b"}, {"a", "a"}} {
		t.Run(names[0]+names[1], func(t *testing.T) {
			t.Parallel()
			all := startLoners(t, 5)
			ids := lists.Map(all, (*member).id)
			listed := [2][]*member{{all[0], all[1], all[2]}, {all[4], all[3], all[2]}}
			var status [2]int
			var asking sync.WaitGroup
			for i := range listed {
				asking.Go(func() {
					status[i] = postCreate(t, names[i], lists.Map(listed[i], func(m *member) string { return m.addr })...)
				})
			}
			asking.Wait()
			winner := max(0, slices.Index(status[:], http.StatusCreated))
			members, second := listed[winner], http.StatusConflict
			if names[0] == names[1] {
				members, second = all, http.StatusCreated
			}
			if status[winner] != http.StatusCreated || status[1-winner] != second {
				t.Fatalf("answers %v, want 201 and %d", status, second)
			}
			for i, m := range all {
				if slices.Contains(members, m) {
					m.awaitCluster(t, names[winner], len(members))
				} else {
					m.awaitCluster(t, "", 1)
				}
				if m.id() != ids[i] {
					t.Errorf("node %d has a new id", i)
				}
			}
		})
	}
}

// TestRaftFailedCreateIsUndone makes the last node of a list unreachable as soon as the
// one before has joined.
func TestRaftFailedCreateIsUndone(t *testing.T) {
	t.Parallel()
	all := startLoners(t, 4)
	last := testkit.Proxy(t, all[3].addr, tcpproxy.Options{OnConnect: func(context.Context, *tcpproxy.Conn) bool {
		return len(all[2].node.raft.View().State.Nodes) == 1
	}})
	if status := postCreate(t, "a", all[0].addr, all[1].addr, all[2].addr, last.Addr()); status == http.StatusCreated {
		t.Fatal("the create has succeeded")
	}
	for _, m := range all {
		m.awaitCluster(t, "", 1)
	}
}
