package command_test

import (
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/internal/testkit"
	"slotbench/server/node"
)

// routedLines holds commands to which a node may answer with a redirection or
// with a refusal. The key b is in slot 3300, and exists. {b}2 does not.
const routedLines = `
SET b 1
SET {b}2 1
MSET b 1 {b}2 1
MSET b 1 a 1
GET b
BZPOPMIN b 0.001
EVALSHA 0000000000000000000000000000000000000000 1 b
EVALSHA 0000000000000000000000000000000000000000 1 {b}2
EVALSHA 0000000000000000000000000000000000000000 2 b a
EVALSHA 0000000000000000000000000000000000000000 0
EVAL "#!lua flags=no-cluster\nreturn 1" 1 b
EVAL "#!lua\nreturn redis.call('set', KEYS[1], 1)" 1 b
EVAL "return redis.pcall('set', KEYS[1], 1)" 1 b
EVAL "return redis.pcall('set', 'b', 1)" 0
EVAL "return redis.pcall('get', 'b')" 0
ASKING
SET b 1
ASKING
MULTI
SET b 1
EVAL "return redis.pcall('set', KEYS[1], 1)" 1 b
EXEC
`

// threeNodes is a cluster in which the owner has all slots but the last one.
type threeNodes struct {
	owner, other, replica *peer.Conn
	names                 *strings.Replacer // replaces the addresses by names
}

func joinThree(t *testing.T, start func() (addr string)) threeNodes {
	t.Helper()
	addrs := []string{start(), start(), start()}
	c := threeNodes{
		owner: peer.Dial(t, addrs[0]), other: peer.Dial(t, addrs[1]), replica: peer.Dial(t, addrs[2]),
		names: strings.NewReplacer(addrs[0], "owner", addrs[1], "other"),
	}
	cluster := peer.Cluster{c.owner, c.other, c.replica}
	for _, conn := range cluster {
		conn.Text("CONFIG", "SET", "repl-diskless-sync-delay", "0", "cluster-allow-replica-migration", "no")
	}
	cluster.Form("0-16382", "16383-16383")
	c.owner.Text("SET", "b", "1")
	cluster.Replicate(2, 0)
	return c
}

// TestRedirectionsComeFirstAsRedis sends the same commands to nodes that have
// reasons both to redirect and to refuse them.
func TestRedirectionsComeFirstAsRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	theirs := joinThree(t, func() string {
		return peer.Redis7.Start(t, "--cluster-enabled", "yes")
	})
	ours := joinThree(t, func() string {
		return startConfigured(t, func(config *node.Config) {
			config.Server.ClusterEnabled = true
		})
	})
	owner := func(c threeNodes) *peer.Conn { return c.owner }
	other := func(c threeNodes) *peer.Conn { return c.other }
	replica := func(c threeNodes) *peer.Conn { return c.replica }
	for _, step := range []struct {
		asked func(threeNodes) *peer.Conn
		setUp string // commands for that node, separated by ";"; "down" waits until it stops serving
	}{
		{other, "PING"},
		{other, "CONFIG SET min-replicas-to-write 5"},
		{other, "CLUSTER SETSLOT 3300 IMPORTING #owner"},
		{other, "CONFIG SET min-replicas-to-write 0"},
		{replica, "PING"},
		{replica, "READONLY"},
		{owner, "CLUSTER SETSLOT 3300 MIGRATING #other"},
		{owner, "CONFIG SET maxmemory 1"},
		{owner, "CONFIG SET maxmemory 0 min-replicas-to-write 5"},
		{owner, "CLUSTER SETSLOT 3300 STABLE; CLUSTER DELSLOTS 0; down"},
		{owner, "CONFIG SET min-replicas-to-write 0 cluster-allow-reads-when-down yes"},
		{owner, "CLUSTER DELSLOTS 3300; CONFIG SET min-replicas-to-write 5"},
	} {
		var replies [2][]string
		for side, c := range []threeNodes{theirs, ours} {
			conn := step.asked(c)
			ids := strings.NewReplacer("#owner", c.owner.Text("CLUSTER", "MYID"), "#other", c.other.Text("CLUSTER", "MYID"))
			for line := range strings.SplitSeq(ids.Replace(step.setUp), "; ") {
				if line == "down" {
					conn.Await("cluster_state:fail", "CLUSTER", "INFO")
				} else if err := conn.Value(strings.Fields(line)...).Err(); err != nil {
					t.Fatalf("%s: %v", line, err)
				}
			}
			replies[side] = c.sendRoutedLines(conn)
		}
		for i, want := range replies[0] {
			if got := replies[1][i]; got != want {
				t.Errorf("after %s\n     Redis: %s\n slotbench: %s", step.setUp, want, got)
			}
		}
	}
}

// sendRoutedLines returns each of routedLines together with its reply.
func (c threeNodes) sendRoutedLines(conn *peer.Conn) (replies []string) {
	for line := range strings.Lines(strings.TrimSpace(routedLines)) {
		line = strings.TrimSpace(line)
		words, _ := resp.SplitWords([]byte(line), nil)
		args := make([]string, len(words))
		for i, word := range words {
			args[i] = string(word)
		}
		replies = append(replies, line+": "+c.names.Replace(oneLine(conn.Value(args...))))
	}
	return replies
}
