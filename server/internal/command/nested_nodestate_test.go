package command

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/topology"
)

// plannedCluster is a Cluster whose topology a test sets.
type plannedCluster struct {
	Cluster
	topology *topology.Map
}

func (p *plannedCluster) Map() *topology.Map { return p.topology }

func (p *plannedCluster) Route(s slot.Slot) topology.Route { return p.topology.Route(s) }

// newClusterNode returns node a, which owns all slots, in a cluster with node b.
// Its command TCHANGE calls change, as the control plane may at any moment.
func newClusterNode(t *testing.T, change func(*testContext, *plannedCluster)) (*testContext, *plannedCluster) {
	t.Helper()
	nodes := []topology.Node{{Node: slot.Node{ID: "a"}}, {Node: slot.Node{ID: "b", Host: "10.0.0.2", Port: 2}}}
	all := []topology.Span{{Range: slot.Range{Last: slot.Slot(slot.DefaultCount - 1)}}}
	cluster := &plannedCluster{topology: topology.New(slot.DefaultCount, nodes[0]).Replace(nodes, all)}
	var b *testContext
	b = newTestContext(t, cluster, Command{Name: "tchange", Arity: 1, Flags: Stale, Run: func(c *Context) {
		change(b, cluster)
		c.OK()
	}})
	b.Cluster = cluster
	b.Node = quietNode{}
	return b, cluster
}

// must returns the result of a change of the topology.
func must(m *topology.Map, err error) *topology.Map {
	if err != nil {
		panic(err)
	}
	return m
}

// expectEnd runs a command, off the event loop if necessary, and compares the
// beginning of its reply with want.
func (b *testContext) expectEnd(line, want string) {
	b.t.Helper()
	b.runToEnd(line)
	if !strings.HasPrefix(string(b.Out), want) {
		b.t.Errorf("%s: %q, want %q", line, b.Out, want)
	}
}

func TestScriptsRunWholeWhileTheNodeChanges(t *testing.T) {
	k := slot.Of([]byte("k"))
	changes := map[string]func(*testContext, *plannedCluster){
		"cluster down":  func(_ *testContext, p *plannedCluster) { p.topology = p.topology.Stopped("") },
		"slot opened":   func(_ *testContext, p *plannedCluster) { p.topology = must(p.topology.Migrate(k, "b")) },
		"slot given":    func(_ *testContext, p *plannedCluster) { p.topology = must(p.topology.Assign(k, "b", false)) },
		"replicas lost": func(b *testContext, _ *plannedCluster) { b.SetStanding(Standing{FewReplicas: true}) },
		"disk full":     func(b *testContext, _ *plannedCluster) { b.SetStanding(Standing{Misconf: "MISCONF full"}) },
	}
	const body = `redis.call('incr', 'k') redis.call('tchange') %s return redis.call('incr', '{k}2')`
	eval := func(more, keys string) string { return fmt.Sprintf(`EVAL "`+body+`" %s`, more, keys) }
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			for _, line := range []string{
				eval("", "1 k"),
				eval("", "0"),
				eval("redis.call('incr', 'other')", "1 k"), // locks another slot after the change
				eval("redis.call('dbsize')", "1 k"),        // runs off the event loop, with all slots
			} {
				b, _ := newClusterNode(t, change)
				b.expectEnd(line, ":1\r\n")
			}
			b, _ := newClusterNode(t, change)
			b.expect("MULTI", "+OK\r\n")
			for _, line := range []string{"INCR k", "TCHANGE", `EVAL "return redis.call('incr', '{k}2')" 1 k`} {
				b.expect(line, "+QUEUED\r\n")
			}
			b.expectEnd("EXEC", "*3\r\n:1\r\n+OK\r\n:1\r\n")
		})
	}
}

func TestScriptsCannotReachASlotThatHasMovedMeanwhile(t *testing.T) {
	b, _ := newClusterNode(t, func(_ *testContext, p *plannedCluster) {
		p.topology = must(p.topology.Assign(slot.Of([]byte("other")), "b", false))
	})
	b.expectEnd(`EVAL "redis.call('tchange') return redis.call('incr', 'other')" 1 k`, "-ERR Script attempted to access a non local key")
}

// A script that ends after the node's lease must not be acknowledged, since
// another node may own the slot by then.
func TestScriptsThatOutlastTheLease(t *testing.T) {
	const lost = "-CLUSTERDOWN This node lost contact"
	const long = `EVAL "for i = 1, 3000 do redis.call('incr', 'k') end" 1 k`
	b, _ := newClusterNode(t, nil)
	b.Lease = func(time.Time) bool { return false }
	b.expectEnd(long, lost)
	b.expect("MULTI", "+OK\r\n")
	b.expect(long, "+QUEUED\r\n")
	b.expectEnd("EXEC", lost)
}

func TestScriptsWaitForUndeclaredKeysInFlight(t *testing.T) {
	b, _ := newClusterNode(t, nil)
	resumed := 0
	b.Client.Resume = func() { resumed++ }
	const line = `EVAL "return redis.call('incr', '{k}job')" 1 k`
	flying := words("{k}job {k}more")
	b.Flights.Begin(flying)
	if outcome := b.run(line); outcome != Parked {
		t.Fatalf("outcome %d, reply %q, want the script parked", outcome, b.Out)
	}
	b.expectEnd(`EVAL "return redis.call('incr', KEYS[1])" 1 other`, ":1\r\n")
	b.expectEnd(`EVAL "redis.call('get', '{k}rests') return redis.call('incr', '{k}job')" 1 other`, "-ERR Script attempted")
	b.Flights.End(flying[:1])
	b.Flights.End(flying[1:])
	if resumed != 1 {
		t.Errorf("the client was resumed %d times, want 1", resumed)
	}
	b.expectEnd(line, ":1\r\n")
}

// The slot may move away after a blocking command was routed, and before its
// client is in the list of those that wait.
func TestClientThatBlocksWhileItsSlotMoves(t *testing.T) {
	router := make(scriptedRouter)
	k := slot.Of([]byte("k"))
	b := newTestContext(t, router, Command{Name: "tblock", Arity: 2, Flags: Write | Blocking, First: 1, KeySpec: "RW", Run: func(c *Context) {
		router[k] = topology.Route{Kind: topology.Moved, Addr: "10.0.0.1:1"}
		c.Host.Block(0, 0, c.Args[1:], "")
	}})
	reply := ""
	b.Client.Deliver = func(p []byte) { reply = string(p) }
	b.run("TBLOCK k")
	if want := fmt.Sprintf("-MOVED %d 10.0.0.1:1\r\n", k); reply != want {
		t.Errorf("the client got %q, want %q", reply, want)
	}
}
