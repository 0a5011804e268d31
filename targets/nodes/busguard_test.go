package nodes

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// keysPerSlot is the number of keys that fillSlots writes.
const keysPerSlot = 5

// lateCluster is a real cluster of primaries. What node 0 sends to node 1 over its own link
// of the cluster bus can be held back.
type lateCluster struct {
	*Nodes
	t     *testing.T
	conns peer.Cluster
	ids   []string
	link  *tcpproxy.Proxy
}

func startLateCluster(t *testing.T, s *peer.Server, slots ...string) *lateCluster {
	t.Helper()
	c := &lateCluster{t: t}
	c.Nodes, c.conns = realCluster(t, s, slots...)
	for i := range c.conns {
		id, err := c.LearnID(t.Context(), i)
		if err != nil {
			t.Fatal(err)
		}
		c.ids = append(c.ids, id)
	}
	busPort := c.viewAt(0).Statuses[c.ids[1]].BusPort
	c.link = testkit.Proxy(t, "127.0.0.1:"+strconv.Itoa(busPort), tcpproxy.Options{})
	announced := slot.NodeAt(c.link.Addr()).Port
	c.conns[1].Text("CONFIG", "SET", "cluster-announce-bus-port", strconv.Itoa(announced))
	testkit.Until(t, "the others use the proxy", func() bool {
		return c.viewAt(0).Statuses[c.ids[1]].BusPort == announced && c.viewAt(len(slots) - 1).Statuses[c.ids[1]].BusPort == announced
	})
	c.awaitBus()
	return c
}

func (c *lateCluster) viewAt(i int) clusternodes.View {
	view, err := c.View(testkit.Context(c.t), i)
	if err != nil {
		c.t.Fatal(err)
	}
	return view
}

// awaitBus returns when node 1 has read all that node 0 has sent it.
func (c *lateCluster) awaitBus() {
	guard := &busGuard{all: c.Nodes, nodes: c.all()}
	if err := guard.awaitClaims(testkit.Context(c.t), targets.Move{From: 0, To: 1}); err != nil {
		c.t.Fatal(err)
	}
}

// onCommand calls hook before node 0 gets a command from the mover.
func (c *lateCluster) onCommand(hook func(name string)) {
	var mu sync.Mutex
	c.nodes[0].client = tapped{c.nodes[0].client, func(commands ...[]any) {
		mu.Lock()
		defer mu.Unlock()
		for _, command := range commands {
			hook(commandName(command))
		}
	}}
}

func fillSlots(conn *peer.Conn, slots ...slot.Slot) {
	for _, s := range slots {
		for i := range keysPerSlot {
			conn.Text("SET", fmt.Sprintf("{%s}%d", SlotTags()[s], i), "value")
		}
	}
}

func movesOf(from, to int, slots ...slot.Slot) (moves []targets.Move) {
	for _, s := range slots {
		moves = append(moves, targets.Move{Slot: s, From: from, To: to})
	}
	return moves
}

// The destination has marked the slots, as any earlier move may have made it do. A ping of the source
// that claims them arrives after the handover, unless the mover waits for it.
func TestMarkedSlotsSurviveALateClaim(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	migrate := func(c *lateCluster) error {
		_, err := c.Migrate(testkit.Context(c.t), movesOf(0, 1, 0, 1), targets.Migration{End: func(targets.Moved) { c.link.Thaw() }})
		return err
	}
	migrateBackwards := func(c *lateCluster) error {
		_, err := c.Migrate(testkit.Context(c.t), movesOf(0, 1, 1, 0), targets.Migration{})
		return err
	}
	migrateFull := func(c *lateCluster) error {
		c.conns[0].Text("CONFIG", "SET", "maxmemory", "1")
		return migrate(c)
	}
	repair := func(c *lateCluster) error {
		c.conns[1].Text("CLUSTER", "SETSLOT", "1", "IMPORTING", c.ids[0])
		c.conns[0].Text("CLUSTER", "SETSLOT", "1", "MIGRATING", c.ids[1])
		c.conns[0].Text("MIGRATE", "127.0.0.1", strconv.Itoa(c.node(1).Port), "{"+SlotTags()[1]+"}0", "0", "5000")
		return c.CloseSlot(testkit.Context(c.t), 1, c.ids[0], c.ids[1])
	}
	for name, test := range map[string]struct {
		slots []string
		move  func(*lateCluster) error
	}{
		"some slots of a node": {[]string{"0-99", "100-199", "200-16383"}, migrate},
		"all slots of a node":  {[]string{"0-1", "2-199", "200-16383"}, migrate},
		"two primaries":        {[]string{"0-99", "100-16383"}, migrate},
		"the omitted slot":     {[]string{"0-1", "2-16383"}, migrate},
		"the retaken slot":     {[]string{"0-1", "2-199", "200-16383"}, migrateBackwards},
		"a full source":        {[]string{"0-99", "100-199", "200-16383"}, migrateFull},
		"an unfinished move":   {[]string{"0-99", "100-199", "200-16383"}, repair},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startLateCluster(t, peer.Redis7, test.slots...)
			fillSlots(c.conns[0], 1)
			if err := c.node(0).transact(t.Context(), broadcastWithout(1, 0, c.ids[0], c.ids[1])); err != nil {
				t.Fatal(err)
			}
			c.awaitBus()
			held := false
			c.onCommand(func(name string) {
				switch {
				case name == "INFO" && !held && len(c.conns[1].Keys()) == keysPerSlot: // the last count before the handover
					held = true
					c.link.Freeze()
					testkit.Until(t, "the source has sent a ping", func() bool {
						view, err := clusternodes.ParseView(c.conns[0].Text("CLUSTER", "NODES"), "")
						return err == nil && view.Statuses[c.ids[1]].PingSent != 0
					})
				case name == "PUBLISH", name == "CLUSTER NODES" && isReleased(c):
					c.link.Thaw()
				}
			})
			err := test.move(c)
			c.link.Thaw()
			c.awaitBus()
			if got := len(c.conns[1].Keys()); err != nil || !held || got != keysPerSlot {
				t.Errorf("the destination holds %d of %d keys; error: %v; a ping was held: %t", got, keysPerSlot, err, held)
			}
		})
	}
}

// A replica keeps its marks when it takes over. So if a move has left one on a slot of its primary,
// the last claim of that primary wins the slot, and the replica deletes the keys.
func TestFailoverKeepsAllSlots(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	migrate := func(c *lateCluster) error {
		_, err := c.Migrate(testkit.Context(c.t), movesOf(0, 2, 0, 1), targets.Migration{})
		return err
	}
	stopBeforeTheFirstSlot := func(c *lateCluster) error {
		moves := movesOf(0, 2, 0, 1)
		traits, err := busTraitsOf(c.t.Context(), c.all(), moves)
		if err == nil {
			_, err = c.guardMoves(testkit.Context(c.t), c.all(), moves, traits)
		}
		return err
	}
	two, three := []string{"0-99", "", "100-16383"}, []string{"0-99", "", "100-199", "200-16383"}
	for name, test := range map[string]struct {
		slots []string
		move  func(*lateCluster) error
		want  string
	}{
		"two primaries":            {two, migrate, "2-99"},
		"two primaries, stopped":   {two, stopBeforeTheFirstSlot, "0-99"},
		"three primaries":          {three, migrate, "2-99"},
		"three primaries, stopped": {three, stopBeforeTheFirstSlot, "0-99"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startLateCluster(t, peer.Redis7, test.slots...)
			c.conns[1].Text("CLUSTER", "REPLICATE", c.ids[0])
			for i := range test.slots {
				testkit.Until(t, "all know the replica", func() bool { return len(c.viewAt(i).Replicas) == 1 })
			}
			if err := test.move(c); err != nil {
				t.Fatal(err)
			}
			c.awaitBus()
			c.link.Freeze()
			testkit.Until(t, "the primary has sent a ping", func() bool { return c.viewAt(0).Statuses[c.ids[1]].PingSent != 0 })
			c.conns[1].Text("CLUSTER", "FAILOVER", "TAKEOVER")
			c.link.Thaw()
			c.awaitBus()
			if own, _ := c.viewAt(1).Primary(c.ids[1]); slot.Text(own.Owned) != test.want {
				t.Errorf("the replica has taken over the slots %s, want %s", slot.Text(own.Owned), test.want)
			}
		})
	}
}

// A third primary lets even the last slots of a node move without a moment in which nobody serves them.
func TestThirdPrimaryKeepsSlotsServed(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := startLateCluster(t, peer.Redis7, "0-1", "2-199", "200-16383")
	c.onCommand(func(name string) {
		if isReleased(c) {
			t.Errorf("at %s, no node serves slot 1", name)
		}
	})
	if _, err := c.Migrate(testkit.Context(t), movesOf(0, 1, 1, 0), targets.Migration{}); err != nil {
		t.Error(err)
	}
}

// isReleased reports whether node 0 has given up slot 1, and node 1 has not taken it yet.
func isReleased(c *lateCluster) bool {
	source, _ := clusternodes.ParseView(c.conns[0].Text("CLUSTER", "NODES"), "")
	destination, _ := clusternodes.ParseView(c.conns[1].Text("CLUSTER", "NODES"), "")
	return !source.Claims(1) && !destination.Claims(1)
}

// No node serves a marked slot while the mover waits for its claims. So that must not
// take an echo, for which a user without channels would wait for the next ping.
func TestMarkedSlotWaitsForNoEcho(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := startLateCluster(t, peer.Redis7, "0-1", "2-16383")
	c.onCommand(func(name string) {
		if name == "PUBLISH" && isReleased(c) {
			t.Error("the mover has sent an echo while slot 1 was unserved")
		}
	})
	if _, err := c.Migrate(testkit.Context(t), movesOf(0, 1, 0, 1), targets.Migration{}); err != nil {
		t.Error(err)
	}
}

func TestSubscribersOfOtherSlotsStay(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-99", "100-16383")
	channel := SlotTags()[99]
	peer.Dial(t, n.node(0).Addr()).Value("SSUBSCRIBE", channel)
	if _, err := n.Migrate(testkit.Context(t), movesOf(0, 1, 1), targets.Migration{}); err != nil {
		t.Fatal(err)
	}
	if receivers, _ := conns[0].Value("SPUBLISH", channel, "text").Int(); receivers != 1 {
		t.Errorf("the channel has %d subscribers", receivers)
	}
}

// A broadcast from before the source had slot 201 arrives when the first keys are about to move,
// unless the mover waits for it.
func TestValkeyTakesNoHalfMovedSlot(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	c := startLateCluster(t, peer.Valkey, "0-99", "100-199", "200-16383")
	c.link.Freeze()
	for _, s := range []string{"200", "201"} {
		c.conns[0].Text("CLUSTER", "SETSLOT", s, "IMPORTING", c.ids[2])
		for _, conn := range []*peer.Conn{c.conns[0], c.conns[2], c.conns[1]} {
			conn.Text("CLUSTER", "SETSLOT", s, "NODE", c.ids[0])
		}
	}
	fillSlots(c.conns[0], 201)
	outside := &lateCluster{t: t, Nodes: New(Options{Cluster: true}, c.List())}
	defer outside.Close()
	c.onCommand(func(name string) {
		holdsPing := outside.viewAt(0).Statuses[c.ids[1]].PingSent+outside.viewAt(2).Statuses[c.ids[1]].PingSent != 0
		if name == "PUBLISH" || holdsPing { // the mover waits for either
			c.link.Thaw()
		}
	})
	_, err := c.Migrate(testkit.Context(t), movesOf(0, 1, 201), targets.Migration{Pace: func(context.Context, int64) error {
		c.link.Thaw()
		outside.awaitBus()
		return nil
	}})
	if got := len(c.conns[1].Keys()); err != nil || got != keysPerSlot {
		t.Errorf("the destination holds %d of %d keys; error: %v", got, keysPerSlot, err)
	}
}

func TestMarksAreClearedOnlyWithTheirRights(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	peer.Each(t, peer.Servers, func(t *testing.T, s *peer.Server) {
		admin, conns := realCluster(t, s, "0-99", "100-16383")
		fillSlots(conns[0], 1)
		setUser := func(rules string) {
			for _, conn := range conns {
				conn.Text(strings.Fields("ACL SETUSER mover " + rules)...)
			}
		}
		setUser("on >secret ~* resetchannels +@all -multi -exec -discard -cluster|delslots -cluster|addslots")
		n := New(Options{Cluster: true, Username: "mover", Password: "secret"}, admin.List())
		defer n.Close()
		err := n.Movable(t.Context(), movesOf(0, 1, 1))
		if s == peer.Redis7 {
			const rules = "+cluster|addslots +cluster|delslots +exec +multi"
			if !strings.Contains(fmt.Sprint(err), "ACL SETUSER mover &slotbench:* "+rules+" +publish +subscribe") {
				t.Fatalf("got %v, want a refusal that names %s", err, rules)
			}
			setUser(rules)
		} else if err != nil {
			t.Fatal(err)
		}
		var told string
		n.TellOfWaits(func(text string) { told = text })
		if _, err := n.Migrate(testkit.Context(t), movesOf(0, 1, 1), targets.Migration{}); err != nil || len(conns[1].Keys()) != keysPerSlot {
			t.Errorf("%d of %d keys have moved: %v", len(conns[1].Keys()), keysPerSlot, err)
		}
		if waits := s != peer.Redis8; strings.Contains(told, "pinged each other") != waits { // the user has no channels
			t.Errorf("the user was told %q", told)
		}
	})
}

// Each rise of an epoch can void an election.
func TestMarksOfASourceAreClearedOnce(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	n, conns := realCluster(t, peer.Redis7, "0-99", "100-16383")
	clearings := func(moves []targets.Move) (count int) {
		if _, err := n.Migrate(testkit.Context(t), moves, targets.Migration{}); err != nil {
			t.Fatal(err)
		}
		_, calls, _ := strings.Cut(conns[0].Text("INFO", "commandstats"), "cmdstat_cluster|delslots:calls=")
		_, _ = fmt.Sscanf(calls, "%d", &count)
		return count
	}
	got := [5]int{
		clearings(movesOf(0, 1, 0)), clearings(movesOf(0, 1, 1)),
		clearings(movesOf(0, 1, 99)), // the slot that was omitted
		clearings(movesOf(1, 0, 0)), clearings(movesOf(0, 1, 2)),
	}
	if want := [5]int{1, 1, 2, 2, 3}; got != want {
		t.Errorf("after each move, the node had broadcast its slots %v times, want %v", got, want)
	}
}

func TestReleasesThatKeepMarks(t *testing.T) {
	for release, want := range map[string]bool{
		"redis 7.0.12": false, "redis 7.0.13": true, "redis 7.0.15": true, "redis 7.2.3": true, "redis 7.2.4": false, "redis 8.0.13": false, "valkey 7.2.3": false,
	} {
		if keepingReleases.MatchString(release) != want {
			t.Errorf("%s: want %t", release, want)
		}
	}
}

// Node a is about to raise its epoch. It has given slot 9 to b.
func TestNobodyMayNameARisingNodeWrongly(t *testing.T) {
	now, before := [3]string{"1 0-8", "4 9-19", "3 20-29"}, [3]string{"1 0-9", "2 10-19", "3 20-29"}
	for name, c := range map[string]struct {
		known [3][3]string
		want  string
	}{
		"all agree":               {[3][3]string{now, now, now}, ""},
		"a third has not heard":   {[3][3]string{now, now, before}, "host:3 names host:1 as the owner of slot 9, which host:2 claims"},
		"the node has not heard":  {[3][3]string{before, now, now}, "host:1 names host:1"},
		"the third is cut off":    {[3][3]string{{"1 0-8", "4 9-19", "?3 20-29"}, now, before}, ""},
		"the third imports it":    {[3][3]string{now, now, {"1 0-9", "2 10-19", "3 20-29 [9-<-a]"}}, ""},
		"nobody claims that slot": {[3][3]string{{"1 0-8", "2 10-19", "3 20-29"}, before, before}, ""},
	} {
		b := &bus{}
		for i, n := range namedNodes() {
			b.servers = append(b.servers, &busServer{node: n, view: viewOfPrimaries(t, i, c.known[i])})
		}
		err := checkNamedRightly(b, []string{"a"})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

// Slot 9 has moved from a to b, and c is asked.
func TestBeingToldIsNotHearing(t *testing.T) {
	destination := viewOfPrimaries(t, 1, [3]string{"1 0-8", "4 9-19", "3 20-29"})
	for known, want := range map[[3]string]bool{
		{"1 0-8", "4 9-19", "3 20-29"}:  true,
		{"1 0-8", "2 9-19", "3 20-29"}:  false,
		{"1 0-9", "4 10-19", "3 20-29"}: false,
	} {
		if got := hasHeard(viewOfPrimaries(t, 2, known), destination, "a", []slot.Range{{First: 9, Last: 9}}); got != want {
			t.Errorf("%q: got %t", known, got)
		}
	}
}
