package nodes

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// realCluster returns Nodes of real servers with the given slots, and a connection to each.
func realCluster(t *testing.T, s *peer.Server, slots ...string) (*Nodes, peer.Cluster) {
	t.Helper()
	var addrs []string
	var list []slot.Node
	for range slots {
		addr := netip.MustParseAddrPort(s.Start(t, "--cluster-enabled", "yes", "--enable-debug-command", "yes"))
		addrs = append(addrs, addr.String())
		list = append(list, slot.Node{Host: addr.Addr().String(), Port: int(addr.Port())})
	}
	conns := peer.DialCluster(t, addrs...)
	conns.Form(slots...)
	n := New(Options{Cluster: true}, list)
	t.Cleanup(func() { _ = n.Close() })
	return n, conns
}

// tapped is a client that reports the commands of each round trip.
type tapped struct {
	redisclient.Client
	report func(commands ...[]any)
}

func (c tapped) Do(ctx context.Context, args ...any) *redisclient.Reply {
	c.report(args)
	return c.Client.Do(ctx, args...)
}

func (c tapped) Send(ctx context.Context, batch redisclient.Batch) error {
	c.report(lists.Map(batch, (*redisclient.Reply).Args)...)
	return c.Client.Send(ctx, batch)
}

// commandsOfMover holds a mover's limits, and the round trips in which it moves two slots of Redis 7.0.15,
// one with a key. Never change an entry, since stored runs are compared by its name: rename the mover.
var commandsOfMover = map[string]string{
	"groups-2": `
groups: 32 slots, 131072 to 524288 bytes, stretch 6; batches: 10 to 100 keys, 16384 to 262144 bytes, 2ms
destination: CLUSTER SETSLOT 3300 IMPORTING, CLUSTER SETSLOT 3301 IMPORTING
source: CLUSTER SETSLOT 3300 MIGRATING, CLUSTER SETSLOT 3301 MIGRATING
source: CLUSTER GETKEYSINSLOT, CLUSTER GETKEYSINSLOT
source: MIGRATE, CLUSTER GETKEYSINSLOT
source: INFO, CLUSTER COUNTKEYSINSLOT, CLUSTER COUNTKEYSINSLOT
destination: INFO, CLUSTER COUNTKEYSINSLOT
destination: CLUSTER NODES
source: CLUSTER NODES
destination: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
source: CLUSTER NODES
source: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
other: CLUSTER NODES
other: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
`,
	"groups-3": `
groups: 32 slots, 131072 to 524288 bytes, stretch 6; batches: 10 to 100 keys, 16384 to 262144 bytes, 2ms
destination: CLUSTER SETSLOT 3300 IMPORTING, CLUSTER SETSLOT 3301 IMPORTING
source: CLUSTER SETSLOT 3300 MIGRATING, CLUSTER SETSLOT 3301 MIGRATING
source: CLUSTER GETKEYSINSLOT, CLUSTER GETKEYSINSLOT
source: MIGRATE, CLUSTER GETKEYSINSLOT
source: INFO, CLUSTER COUNTKEYSINSLOT, CLUSTER COUNTKEYSINSLOT
destination: INFO, CLUSTER COUNTKEYSINSLOT
destination: CLUSTER NODES
source: CLUSTER NODES
destination: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
source: EXISTS
source: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
other: EXISTS
other: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
`,
	"groups-4": `
groups: 32 slots, 131072 to 524288 bytes, stretch 6; batches: 10 to 100 keys, 16384 to 262144 bytes, 2ms; from a distance: any keys, from 98304 bytes
destination: CLUSTER SETSLOT 3300 IMPORTING, CLUSTER SETSLOT 3301 IMPORTING
source: CLUSTER SETSLOT 3300 MIGRATING, CLUSTER SETSLOT 3301 MIGRATING
source: CLUSTER GETKEYSINSLOT, CLUSTER GETKEYSINSLOT
source: MIGRATE, CLUSTER GETKEYSINSLOT
source: INFO, CLUSTER COUNTKEYSINSLOT, CLUSTER COUNTKEYSINSLOT
destination: INFO, CLUSTER COUNTKEYSINSLOT
destination: CLUSTER NODES
source: CLUSTER NODES
destination: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
source: EXISTS
source: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
other: EXISTS
other: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
`,
	"groups-5": `
groups: 32 slots, 131072 to 524288 bytes, stretch 6; batches: 10 to 100 keys, 16384 to 262144 bytes, 2ms; from a distance: any keys, from 98304 bytes
destination: CLUSTER SETSLOT 3300 IMPORTING, CLUSTER SETSLOT 3301 IMPORTING
source: CLUSTER SETSLOT 3300 MIGRATING, CLUSTER SETSLOT 3301 MIGRATING
source: CLUSTER GETKEYSINSLOT, CLUSTER GETKEYSINSLOT
source: MIGRATE, CLUSTER GETKEYSINSLOT
source: INFO, CLUSTER COUNTKEYSINSLOT, CLUSTER COUNTKEYSINSLOT
destination: INFO, CLUSTER COUNTKEYSINSLOT
destination: CLUSTER NODES
source: CLUSTER NODES
destination: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
source: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
other: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
`,
	"groups-6": `
groups: 32 slots, 131072 to 524288 bytes, stretch 6; batches: 10 to 100 keys, 16384 to 262144 bytes, 2ms; from a distance: any keys, from 98304 bytes
destination: CLUSTER SETSLOT 3300 IMPORTING, CLUSTER SETSLOT 3301 IMPORTING
source: CLUSTER SETSLOT 3300 MIGRATING, CLUSTER SETSLOT 3301 MIGRATING
source: CLUSTER GETKEYSINSLOT, CLUSTER GETKEYSINSLOT
source: MIGRATE, CLUSTER GETKEYSINSLOT
destination: INFO, CLUSTER NODES
source: INFO, CLUSTER COUNTKEYSINSLOT, CLUSTER COUNTKEYSINSLOT, CLUSTER NODES
destination: MULTI, CLUSTER SETSLOT 3300 STABLE, CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE, EXEC
source: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
other: CLUSTER SETSLOT 3300 NODE, CLUSTER SETSLOT 3301 NODE
`,
}

func TestMoverKeepsItsName(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-5000", "5001-10000", "10001-16383")
	conns[0].Text("SET", "b", "in slot 3300")
	trips := []string{fmt.Sprintf("groups: %d slots, %d to %d bytes, stretch %d; batches: %d to %d keys, %d to %d bytes, %s; from a distance: any keys, from %d bytes",
		MaxOpenSlots, firstGroupWork, mostGroupWork, unpacedStretch, leastKeys, targets.DefaultBatch, leastWork, mostWork, defaultMaxBlock, distantWork)}
	open := false
	for i, role := range []string{"source", "destination", "other"} {
		n.nodes[i].client = tapped{n.nodes[i].client, func(commands ...[]any) {
			if !open || len(commands) == 0 {
				return
			}
			trip := role + ": " + strings.Join(lists.Map(commands, shortCommand), ", ")
			trip = strings.TrimSuffix(trip, ", INFO") // a busy machine may look like a distance
			// The destination's memory is read by the clock, and a third node's view only if gossip is late.
			if !strings.HasSuffix(trip, ": INFO") && trip != "other: CLUSTER NODES" {
				trips = append(trips, trip)
			}
		}}
	}
	_, err := n.Migrate(testkit.Context(t), []targets.Move{{Slot: 3300, To: 1}, {Slot: 3301, To: 1}}, targets.Migration{
		Begin: func(targets.Move) { open = true },
		End:   func(targets.Moved) { open = false },
	})
	if err != nil {
		t.Fatal(err)
	}
	got := "\n" + strings.Join(slices.Compact(trips), "\n") + "\n" // a poll counts once
	want := commandsOfMover[MoverName]
	if got != want {
		t.Errorf("the mover sends%s\nbut its name %q stands for%s", got, MoverName, want)
	}
}

// shortCommand returns a command's name, and what a SETSLOT does.
func shortCommand(args []any) string {
	name := strings.ToUpper(commandName(args))
	if name == "CLUSTER SETSLOT" {
		return fmt.Sprint(name, " ", args[2], " ", args[3])
	}
	return name
}

// Sizing each key while its slot is open would make the slot stay open a quarter longer.
func TestOnlyUnevenSlotsHaveTheirKeysSized(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-16000", "16001-16383")
	for i, largest := range []int{1000, 100_000} {
		tag := fmt.Sprintf("{%d}", i)
		planting{command: "SET", keys: 1000, elements: func(int) int { return 1 }, element: func(k, _ int) ([]string, int) {
			return []string{strings.Repeat("x", max(1000, largest/(1+k*k)))}, 0
		}}.plant(conns[0], tag)
		if _, err := n.Migrate(testkit.Context(t), []targets.Move{{Slot: slot.Of([]byte(tag)), To: 1}}, targets.Migration{}); err != nil {
			t.Fatal(err)
		}
		if sized := strings.Contains(conns[0].Text("INFO", "commandstats"), "memory|usage"); sized != (largest > 1000) {
			t.Errorf("with keys of up to %d bytes, MEMORY USAGE was sent: %t", largest, sized)
		}
	}
}

func TestMovesOfOneSourceFormGroupsInAnyOrder(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, _ := realCluster(t, peer.Redis7, "0-5000", "5001-10000", "10001-16383")
	var moves []targets.Move
	for i := range slot.Slot(20) {
		moves = append(moves, targets.Move{Slot: 5000 - i, From: 0, To: 2}, targets.Move{Slot: 10000 - i, From: 1, To: 2})
	}
	var groups []int
	_, err := n.Migrate(testkit.Context(t), moves, targets.Migration{Admit: func(_ context.Context, group []targets.Move) error {
		groups = append(groups, len(group))
		return nil
	}})
	if err != nil || !slices.Equal(groups, []int{20, 20}) {
		t.Errorf("the groups have %v slots, want one for each source: %v", groups, err)
	}
}

func TestInterruptedMoveOfADisposableClusterIsLeft(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-8000", "8001-16383")
	conns[0].Text("SET", "b", "in slot 3300")
	for _, disposable := range []bool{false, true} {
		ctx, interrupt := context.WithCancel(testkit.Context(t))
		_, err := n.Migrate(ctx, []targets.Move{{Slot: 3300, To: 1}}, targets.Migration{Disposable: disposable, Pace: func(context.Context, int64) error {
			interrupt()
			return ctx.Err()
		}})
		interrupt()
		if open := strings.Contains(conns[0].Text("CLUSTER", "NODES"), "[3300->"); err == nil || open != disposable {
			t.Errorf("disposable %t: the slot is open: %t, after %v", disposable, open, err)
		}
	}
}
