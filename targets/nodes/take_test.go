package nodes

import (
	"slices"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// broadcastsOf returns how many messages a server has sent unasked: its pongs that answer no ping.
func broadcastsOf(conn *peer.Conn) int64 {
	info := serverinfo.Parse(conn.Text("CLUSTER", "INFO"))
	answers := info.Int("cluster_stats_messages_ping_received") + info.Int("cluster_stats_messages_meet_received")
	return info.Int("cluster_stats_messages_pong_sent") - answers
}

// The destination has the lowest epoch, so its claim wins only if taking the group has raised that.
func TestAGroupIsTakenWithOneBroadcast(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const others = 2
	for _, server := range peer.Servers {
		t.Run(server.Name, func(t *testing.T) {
			t.Parallel()
			n, conns := realCluster(t, server, "0-5000", "5001-10000", "10001-16383")
			slots := slices.Collect(slot.In([]slot.Range{{First: 11000, Last: 11019}}))
			fillSlots(conns[2], slots...)
			before := broadcastsOf(conns[0])
			if _, err := n.Migrate(testkit.Context(t), movesOf(2, 0, slots...), targets.Migration{}); err != nil {
				t.Fatal(err)
			}
			if sent := broadcastsOf(conns[0]) - before; sent != others {
				t.Errorf("the destination has sent %d messages about %d slots, want one to each of %d servers", sent, len(slots), others)
			}
			destination, source := ownView(t, n, 0), ownView(t, n, 2)
			if destination.OwnEpoch() <= source.OwnEpoch() || len(destination.Open) > 0 {
				t.Errorf("the destination is at epoch %d with %d open slots, and the source at %d",
					destination.OwnEpoch(), len(destination.Open), source.OwnEpoch())
			}
			if keys := len(conns[0].Keys()); keys != len(slots)*keysPerSlot {
				t.Errorf("%d keys have arrived, want %d", keys, len(slots)*keysPerSlot)
			}
		})
	}
}

func ownView(t *testing.T, n *Nodes, i int) clusternodes.View {
	t.Helper()
	view, err := n.View(testkit.Context(t), i)
	if err != nil {
		t.Fatal(err)
	}
	return view
}

// Clients fill the destination while the keys move. Redis 7.0 then refuses every transaction.
func TestAFullDestinationTakesItsSlotsOneByOne(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-5000", "5001-10000", "10001-16383")
	fillSlots(conns[0], 1, 2, 3)
	refused := false
	n.nodes[1].client = tapped{n.nodes[1].client, func(commands ...[]any) {
		if len(commands) > 2 && commands[0][0] == "MULTI" {
			conns[1].Text("CONFIG", "SET", "maxmemory", "1")
			refused = true
		}
	}}
	moved, err := n.Migrate(testkit.Context(t), movesOf(0, 1, 1, 2, 3), targets.Migration{})
	if keys := len(conns[1].Keys()); err != nil || !refused || len(moved) != 3 || keys != 3*keysPerSlot {
		t.Errorf("%d slots have moved with %d keys, want 3 with %d; error: %v; a transaction was tried: %t", len(moved), keys, 3*keysPerSlot, err, refused)
	}
}

// Without MULTI, the commands of the transaction would run one by one.
func TestAUserWithoutTransactionsTakesSlotsOneByOne(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-8000", "8001-16383")
	for rules, want := range map[[2]string]bool{{"+multi", "+exec"}: true, {"-multi", "+exec"}: false, {"+multi", "-exec"}: false} {
		conns[0].Text("ACL", "SETUSER", "default", rules[0], rules[1])
		got, err := n.node(0).takesAtOnce(testkit.Context(t), busTraits{broadcastsEachSlot: true})
		if err != nil || got != want {
			t.Errorf("with %v, a transaction is used: %t, want %t; error: %v", rules, got, want, err)
		}
	}
}

func TestARenamedCommandPreventsTransactions(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	for _, command := range []string{"MULTI", "EXEC"} {
		n := New(Options{}, []slot.Node{slot.NodeAt(peer.Redis7.Start(t, "--rename-command", command, "hidden"))})
		t.Cleanup(func() { _ = n.Close() })
		if used, err := n.node(0).takesAtOnce(testkit.Context(t), busTraits{broadcastsEachSlot: true}); err != nil || used {
			t.Errorf("without %s, a transaction is used: %t; error: %v", command, used, err)
		}
		if reply, err := n.Do(testkit.Context(t), 0, "PING"); reply != "PONG" {
			t.Errorf("without %s, the next PING gets %v, %v", command, reply, err)
		}
	}
}
