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
	"slotbench/targets/nodes/scripted"
)

// sentinels simulates three servers. Server 2 is a Sentinel that makes server 0
// or 1 the primary. The replica is up to date from the fifth INFO command to
// the primary.
type sentinels struct {
	*scripted.Cluster
	primary  atomic.Int32
	asked    atomic.Int32 // number of INFO commands to the primary
	ordered  atomic.Int32 // number of failovers
	tooEarly atomic.Bool  // a failover was ordered before the replica was up to date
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
		t.Errorf("described as %+v, %v", d, err)
	}
	primary := c.Access().Primary
	if primary() != s.Nodes[0].Addr() {
		t.Errorf("the primary is %s", primary())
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
		t.Errorf("%+v, %v", topology, err)
	}
	if stats, err := c.Stats(ctx); err != nil || !stats[0].Replica || stats[1].Replica {
		t.Errorf("%+v, %v", stats, err)
	}
	switches := c.(*cluster).Switches()
	if len(switches) != 1 || switches[0].From != s.Nodes[0].Addr() || switches[0].To != s.Nodes[1].Addr() {
		t.Errorf("%+v", switches)
	}
	if standby, err := c.(*cluster).Standby(ctx); err != nil || len(standby) != 1 {
		t.Errorf("%+v, %v", standby, err)
	}
}

// TestSentinelFailover makes a failover and then another one back. The replica
// is not up to date at first, the Sentinel refuses once, and the reply to the
// second order is lost. No third node may appear, and no failover may be
// ordered twice.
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
		t.Errorf("ordered %d times, too early: %v", s.ordered.Load(), s.tooEarly.Load())
	}
	var addrs []string
	for _, node := range c.(*cluster).List() {
		addrs = append(addrs, node.Addr())
	}
	if !slices.Equal(addrs, []string{s.Nodes[0].Addr(), s.Nodes[1].Addr()}) {
		t.Errorf("nodes %s", strings.Join(addrs, " "))
	}
}
