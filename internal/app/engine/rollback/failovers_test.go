package rollback

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// deployment imitates servers under Sentinels, and an application beside them.
type deployment struct {
	targets.Cluster
	primary  string
	next     []string      // the servers that the next failovers promote
	demotion time.Duration // for which an old primary keeps its role
	switched time.Time
	// writesFrom is the number of failovers after which the application writes; negative: never.
	writesFrom int
	strayIn    int  // the failover during which it writes only to the old primary; 0: none
	watched    bool // the old primary is
	failovers  int
	awaited    int  // the number of failovers at the last AwaitClients
	lost       bool // a failover was ordered beside writes, or beside two primaries
}

func (d *deployment) writes() bool { return d.writesFrom >= 0 && d.failovers >= d.writesFrom }

func (d *deployment) Access() targets.Access {
	return targets.Access{Primary: func() string { return d.primary }}
}

func (d *deployment) SentinelFailover(ctx context.Context, permit func(context.Context) error) error {
	if err := cmp.Or(ctx.Err(), permit(ctx)); err != nil {
		return err
	}
	d.lost = d.lost || d.writes() || d.CheckOnePrimary(ctx) != nil
	d.primary = d.next[d.failovers]
	d.failovers++
	d.switched = time.Now()
	return nil
}

func (d *deployment) SentinelFailoverLine() string { return "redis-cli SENTINEL FAILOVER main" }

func (d *deployment) CheckOnePrimary(context.Context) error {
	if time.Since(d.switched) < d.demotion {
		return errors.New("still a primary")
	}
	return nil
}

func (d *deployment) Check(context.Context) error {
	if d.writes() && d.awaited == d.failovers { // until then, it writes to the old primary
		return errors.New("other clients write")
	}
	return nil
}

func (d *deployment) BeginHandover(context.Context) error {
	d.watched = true
	return nil
}

func (d *deployment) EndHandover(context.Context, string) error {
	defer func() { d.watched = false }()
	if d.watched && d.failovers == d.strayIn {
		return errors.New("stray writes")
	}
	return nil
}

func (d *deployment) Restart(context.Context) {}
func (d *deployment) AwaitClients()           { d.awaited = d.failovers }
func (d *deployment) EndLoad()                {}

// TestSentinelFailoversAreUndone fails over from the server "a", and rolls back after an interruption.
func TestSentinelFailoversAreUndone(t *testing.T) {
	const never, usual = -1, 10 * time.Second
	for name, c := range map[string]struct {
		events, writesFrom int
		promoted           string
		demotion           time.Duration
		primary, harm      string
	}{
		"one replica":             {1, never, "b a", usual, "a", ""},
		"two replicas":            {1, never, "b c a", usual, "a", ""},
		"two events":              {2, never, "b c a", usual, "a", ""},
		"the second event undoes": {2, never, "b a", usual, "a", ""},
		"never chosen":            {1, never, "b c b", usual, "b", "another replica took over"},
		"writes before the event": {1, 0, "", usual, "a", ""},
		"writes after the event":  {1, 1, "b", usual, "b", "other clients write"},
		"writes in the fail-back": {1, 2, "b c", usual, "c", "other clients write"},
		"two primaries remain":    {1, never, "b", time.Hour, "b", "two primaries"},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &deployment{primary: "a", next: strings.Fields(c.promoted), demotion: c.demotion, writesFrom: c.writesFrom}
			k := &Tracker{pending: &Pending{}}
			k.sentinel = &sentinelFailovers{cluster: d, guard: d, pending: k.pending, tell: func(string) {}, home: "a"}
			ctx, interrupt := context.WithCancel(t.Context())
			for range c.events {
				if err := k.FailOver(ctx, 0); (err != nil) != (c.writesFrom == 0) {
					t.Errorf("%s: the event returned %v", name, err)
				}
			}
			interrupt()
			k.AwaitOnePrimary(ctx)
			if err := d.CheckOnePrimary(ctx); (err != nil) != (c.harm == "two primaries") {
				t.Errorf("%s: before the clean-up: %v", name, err)
			}
			k.failBack(ctx)
			harm := strings.Join(k.Report().Harm, "")
			if d.lost || d.primary != c.primary || (harm == "") != (c.harm == "") || !strings.Contains(harm, c.harm) {
				t.Errorf("%s: writes lost: %t, primary %s, harm %q", name, d.lost, d.primary, harm)
			}
			if left := k.pending.Lines(); strings.HasSuffix(strings.Join(left, ""), d.SentinelFailoverLine()) == (c.primary == "a") {
				t.Errorf("%s: left to roll back: %q", name, left)
			}
			if err := d.CheckOnePrimary(ctx); (err != nil) != (c.harm == "two primaries") {
				t.Errorf("%s: at the end: %v", name, err)
			}
		})
	}
}

// TestWritesToTheOldPrimaryAreHarm has such writes during the event, and during the fail-back.
func TestWritesToTheOldPrimaryAreHarm(t *testing.T) {
	for _, strayIn := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			d := &deployment{primary: "a", next: []string{"b", "a"}, demotion: time.Second, writesFrom: -1, strayIn: strayIn}
			k := &Tracker{pending: &Pending{}}
			k.sentinel = &sentinelFailovers{cluster: d, guard: d, pending: k.pending, tell: func(string) {}, home: "a"}
			if err := k.FailOver(t.Context(), 0); err != nil {
				t.Fatal(err)
			}
			k.failBack(t.Context())
			if harm := k.Report().Harm; len(harm) != 1 || !strings.Contains(harm[0], "stray writes") {
				t.Errorf("in failover %d: harm %q", strayIn, harm)
			}
		})
	}
}

// lateGossip is a cluster whose topology lists a primary that its members already
// report as a replica.
type lateGossip struct {
	targets.Cluster
	targets.Restorable
	topology *slot.Topology
	members  []targets.Member
}

func (c *lateGossip) Topology(context.Context) (*slot.Topology, error)  { return c.topology, nil }
func (c *lateGossip) Members(context.Context) ([]targets.Member, error) { return c.members, nil }

// TestMoveAfterFailover moves a slot to node 2, which the topology lists as a primary
// without slots. The slot goes to node 1 if node 2 has become its replica.
func TestMoveAfterFailover(t *testing.T) {
	for replicaOf, want := range map[string]int{"b": 1, "": 2} {
		nodes := []slot.Node{{ID: "a", Port: 1}, {ID: "b", Port: 2}, {ID: "c", Port: 3}}
		topology := slot.NewTopology(slot.DefaultCount, nodes)
		topology.SetOwner(0, 0)
		topology.SetOwner(1, 1)
		c := &lateGossip{topology: topology, members: []targets.Member{
			{Node: nodes[0], Owned: topology.Owned(0)}, {Node: nodes[1], Owned: topology.Owned(1)}, {Node: nodes[2], Of: replicaOf},
		}}
		k := &Tracker{target: targetstate.Target{Cluster: c}, pending: &Pending{}}
		k.pending.Undo.Servers([]targets.Member{{Node: nodes[0]}, {Node: nodes[1], Of: "c"}, {Node: nodes[2]}})
		_, moves, err := k.CurrentMoves(t.Context(), []targets.Move{{Slot: 0, From: 0, To: 2}})
		if err != nil || len(moves) != 1 || moves[0].To != want {
			t.Errorf("node 2 is a replica of %q: moves %v, error %v; want a move to node %d", replicaOf, moves, err, want)
		}
	}
}
