package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
)

// sentinels simulates three servers. Server 2 is a Sentinel that makes server 0
// or 1 the primary. The replica lags until the primary has answered four INFO
// commands.
type sentinels struct {
	*scripted.Cluster
	primary  atomic.Int32
	asked    atomic.Int32 // number of INFO commands to the primary
	ordered  atomic.Int32 // number of SENTINEL FAILOVER commands
	tooEarly atomic.Bool  // a failover was requested before the replica was up to date
}

func startSentinels(t *testing.T) *sentinels {
	s := &sentinels{}
	s.Cluster = scripted.Start(t, 3, func(node int, words []string) []byte {
		primary := s.Nodes[s.primary.Load()]
		switch {
		case words[0] == "INFO" && node == int(s.primary.Load()):
			offset := 0
			if s.asked.Add(1) > 4 {
				offset = 1 << 20
			}
			other := s.Nodes[1-node]
			return resp.AppendBulk(nil, fmt.Sprintf("redis_version:7.0.0\r\nrole:master\r\ncluster_enabled:0\r\nconnected_slaves:1\r\nmaster_repl_offset:%d\r\nslave0:ip=%s,port=%d,state=online,offset=%d\r\n",
				1<<20, other.Host, other.Port, offset))
		case words[0] == "INFO":
			return resp.AppendBulk(nil, "redis_version:7.0.0\r\nrole:slave\r\ncluster_enabled:0\r\n")
		case words[0] == "SENTINEL" && words[1] == "FAILOVER":
			s.tooEarly.Store(s.tooEarly.Load() || s.asked.Load() <= 4)
			order := s.ordered.Add(1)
			if order == 1 {
				return resp.AppendError(nil, "NOGOODSLAVE No suitable replica to promote")
			}
			s.primary.Store(1 - s.primary.Load())
			if order == 3 {
				return resp.AppendError(nil, "ERR the answer was lost, the order was carried out")
			}
			return scripted.OK()
		case words[0] == "SENTINEL":
			return scripted.Fields(primary.Host, strconv.Itoa(primary.Port))
		}
		return scripted.Unknown(words)
	})
	return s
}

// TestSentinelsAreFollowed makes the Sentinels choose another primary. It must
// become the node that owns the slots. Failures of the old primary must not
// count as errors.
func TestSentinelsAreFollowed(t *testing.T) {
	s := startSentinels(t)
	ctx := t.Context()
	c, err := Attach(ctx, "redis+sentinel://"+s.Nodes[2].Addr()+"/main", AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	d, err := c.Describe(ctx)
	if err != nil || !d.Can.Failover || d.Can.Migrate || d.Mode != "standalone" {
		t.Errorf("Describe = %+v, %v; want a standalone target that can fail over but not migrate", d, err)
	}
	primary := c.Access().Primary
	if primary() != s.Nodes[0].Addr() {
		t.Errorf("the primary is %s, want server 0", primary())
	}
	s.primary.Store(1)
	if err := until(ctx, "follow", func(context.Context) error {
		if primary() != s.Nodes[1].Addr() {
			return errors.New("the primary is still " + primary())
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	topology, err := c.Topology(ctx)
	if err != nil || len(topology.Nodes) != 2 || topology.Owner(7) != 1 || !topology.Nodes[0].Away || topology.Nodes[1].Away {
		t.Errorf("Topology = %+v, %v; want 2 nodes, with node 0 away and node 1 owning the slots", topology, err)
	}
	if stats, err := c.Stats(ctx); err != nil || !stats[0].Replica || stats[1].Replica {
		t.Errorf("Stats = %+v, %v; want node 0 as replica and node 1 as primary", stats, err)
	}
	switches := c.(*cluster).Switches()
	if len(switches) != 1 || switches[0].From != s.Nodes[0].Addr() || switches[0].To != s.Nodes[1].Addr() {
		t.Errorf("Switches = %+v, want one switch from server 0 to server 1", switches)
	}
	if standby, err := c.(*cluster).Standby(ctx); err != nil || len(standby) != 1 {
		t.Errorf("Standby = %+v, %v; want one server", standby, err)
	}
}

// TestSentinelFailover fails over and then back. The replica lags at first, the
// Sentinel refuses once, and the reply to the second failover is lost. No third
// node may appear, and no failover may be performed twice.
func TestSentinelFailover(t *testing.T) {
	s := startSentinels(t)
	ctx := t.Context()
	c, err := Attach(ctx, "redis+sentinel://"+s.Nodes[2].Addr()+"/main", AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close(ctx)
	for i, want := range []int{1, 0} {
		if err := c.Failover(ctx, i); err != nil {
			t.Fatal(err)
		}
		topology, err := c.Topology(ctx)
		if err != nil || topology.Owner(0) != want || len(topology.Nodes) != 2 {
			t.Errorf("failover %d: %+v, %v", i, topology, err)
		}
	}
	if s.tooEarly.Load() || s.ordered.Load() != 3 {
		t.Errorf("got %d FAILOVER commands, want 3; sent while the replica lagged: %v", s.ordered.Load(), s.tooEarly.Load())
	}
	var addrs []string
	for _, node := range c.(*cluster).Nodes.List() {
		addrs = append(addrs, node.Addr())
	}
	if !slices.Equal(addrs, []string{s.Nodes[0].Addr(), s.Nodes[1].Addr()}) {
		t.Errorf("got nodes %s, want servers 0 and 1", strings.Join(addrs, " "))
	}
}

func attachSentinels(t *testing.T, s *sentinels) *cluster {
	t.Helper()
	c, err := Attach(t.Context(), "redis+sentinel://"+s.Nodes[2].Addr()+"/main", AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(context.Background()) })
	return c.(*cluster)
}

// TestEachOrderNeedsPermission withdraws the permission after the Sentinel has refused the first order.
func TestEachOrderNeedsPermission(t *testing.T) {
	s := startSentinels(t)
	withdrawn := errors.New("withdrawn")
	err := attachSentinels(t, s).SentinelFailover(t.Context(), func(context.Context) error {
		if s.ordered.Load() > 0 {
			return withdrawn
		}
		return nil
	})
	if !errors.Is(err, withdrawn) || s.ordered.Load() != 1 {
		t.Errorf("got %v after %d orders, want the objection after one", err, s.ordered.Load())
	}
}

// TestOrderOutlivesAnInterruption interrupts a failover that the Sentinel has accepted. The caller must
// still learn of the new primary, and then of the old one that has kept its role.
func TestOrderOutlivesAnInterruption(t *testing.T) {
	s := startSentinels(t)
	c := attachSentinels(t, s)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var demoted atomic.Bool
	s.Answers(func(node int, words []string) []byte {
		switch {
		case words[0] == "INFO" && node == 0 && demoted.Load():
			return resp.AppendBulk(nil, "role:slave\r\n")
		case words[0] == "INFO":
			return resp.AppendBulk(nil, "role:master\r\nconnected_slaves:1\r\nmaster_repl_offset:0\r\nslave0:ip=h,port=1,state=online,offset=0\r\n")
		case words[0] == "SENTINEL" && words[1] == "FAILOVER":
			interrupt()
			s.primary.Store(1)
			return scripted.OK()
		case words[0] == "SENTINEL":
			primary := s.Nodes[s.primary.Load()]
			return scripted.Fields(primary.Host, strconv.Itoa(primary.Port))
		}
		return scripted.Unknown(words)
	})
	if err := c.Failover(ctx, 0); err != nil {
		t.Fatal(err)
	}
	if err := c.CheckOnePrimary(t.Context()); err == nil || !strings.Contains(err.Error(), s.Nodes[0].Addr()+" is still a primary") {
		t.Errorf("with two primaries: got %v", err)
	}
	demoted.Store(true)
	if err := c.CheckOnePrimary(t.Context()); err != nil {
		t.Errorf("with one primary: got %v", err)
	}
}

func TestFailoverLine(t *testing.T) {
	got := failoverLine(slot.Node{Host: "127.0.0.1", Port: 26379}, nodes.Options{Username: "ops", Password: "secret"}, "my shop")
	if want := "redis-cli -h 127.0.0.1 -p 26379 --user ops SENTINEL FAILOVER 'my shop'"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
