package node

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
)

// untilEqual waits until two servers have the same data. No client may change
// the data meanwhile. It compares the digests or, if the servers format scores
// differently, the values.
func untilEqual(t *testing.T, ours, theirs *peer.Conn) {
	t.Helper()
	sameDigest := strings.Contains(theirs.Text("INFO", "server"), "redis_version:7.0.")
	testkit.Eventually(t, func() error {
		want, got := ours.Text("DEBUG", "DIGEST"), theirs.Text("DEBUG", "DIGEST")
		if want == strings.Repeat("0", len(want)) {
			t.Fatal("our server is empty, so there is nothing to compare")
		}
		if want == got || !sameDigest && len(peer.Differences(ours.Value, theirs.Value, 1)) == 0 {
			return nil
		}
		return fmt.Errorf("the data differ:\n%s", strings.Join(peer.Differences(ours.Value, theirs.Value, 10), "\n"))
	})
}

// change sends the given number of steps of a load, several at a time.
func change(c *peer.Conn, load *peer.Load, steps int) {
	const together = 20
	for done := 0; done < steps; done += together {
		var commands [][]string
		for range min(together, steps-done) {
			commands = append(commands, load.Next()...)
		}
		c.Send(commands...)
		for range commands {
			c.Receive()
		}
	}
}

// TestFollowersHaveTheSameData starts real replicas of a node while its data
// change, and breaks their connections several times. In the end, the replicas
// must have the node's data, after a single full sync.
func TestFollowersHaveTheSameData(t *testing.T) {
	testkit.LongButRaced(t)
	t.Parallel()
	for name, parameters := range map[string][]string{
		"marked": {"repl-diskless-sync", "yes"}, "by length": {"repl-diskless-sync", "no"},
	} {
		t.Run(name, func(t *testing.T) {
			addr := startNode(t, func(c *server.Config) {
				c.Loops = 2
				if err := c.SetParameter(parameters[0], parameters[1]); err != nil {
					t.Fatal(err)
				}
			})
			ours := peer.Dial(t, addr)
			change(ours, peer.NewLoad(1, 50, ""), fewer(1000))
			var working sync.WaitGroup
			for seed := range uint64(2) {
				c := peer.Dial(t, addr)
				working.Go(func() { change(c, peer.NewLoad(2+seed, 50, ""), fewer(3000)) })
			}
			t.Cleanup(working.Wait)
			theirs := startRealReplica(t, addr)
			theirs.Await("master_link_status:up", "INFO", "replication")
			working.Wait()
			untilEqual(t, ours, theirs)

			before := peer.NewLoad(9, 50, "")
			for cut := range 3 {
				change(ours, before, 200)
				ours.Do("CLIENT", "KILL", "TYPE", "replica")
				change(ours, before, 200)
				ours.Await("sync_partial_ok:"+string(rune('1'+cut)), "INFO", "stats")
			}
			theirs.Await("master_link_status:up", "INFO", "replication")
			untilEqual(t, ours, theirs)
			ours.Await("sync_full:1\r\n", "INFO", "stats")
		})
	}
}

// In TestFollowersOfFollowers, real servers replicate from a node, which itself
// replicates from another node. All must have the same data in the end.
func TestFollowersOfFollowers(t *testing.T) {
	testkit.Long(t)
	twoLoops := func(c *server.Config) { c.Loops = 2 }
	first, middle := startNode(t, twoLoops), startNode(t, twoLoops)
	ours, between := peer.Dial(t, first), peer.Dial(t, middle)
	change(ours, peer.NewLoad(1, 50, ""), 1000)
	host, port, _ := net.SplitHostPort(first)
	between.Do("REPLICAOF", host, port)
	between.Await("master_link_status:up", "INFO", "replication")
	var working sync.WaitGroup
	for seed := range uint64(2) {
		c := peer.Dial(t, first)
		working.Go(func() { change(c, peer.NewLoad(2+seed, 50, ""), fewer(3000)) })
	}
	t.Cleanup(working.Wait)
	var last []*peer.Conn
	for range 3 { // the data change meanwhile, so each replica gets a different snapshot
		theirs := startRealReplica(t, middle)
		theirs.Await("master_link_status:up", "INFO", "replication")
		last = append(last, theirs)
	}
	working.Wait()
	untilEqual(t, ours, between)
	for _, theirs := range last {
		untilEqual(t, ours, theirs)
	}
}
