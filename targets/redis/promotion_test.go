package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes"
	"slotbench/targets/nodes/scripted"
)

// candidate scripts a replica and its primary, with a node timeout of 15 s and a clock of their own.
type candidate struct {
	info, control string
	stoodAgo      time.Duration // 0: it has never stood
	syncsAfter    time.Duration
	losses        int // orders that lead to no takeover
	primaryDown   bool
	epochRises    bool          // with each order
	orderLimit    time.Duration // the setting; 0: the server has none
	winsAfter     time.Duration // its latest order

	mu      sync.Mutex
	id      string
	elapsed time.Duration
	orders  []int // the second of each
}

func (c *candidate) answer(_ int, words []string) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case words[0] == "PING" && c.primaryDown:
		return []byte("?\r\n")
	case words[0] == "INFO" && c.elapsed < c.syncsAfter:
		return resp.AppendBulk(nil, c.info+"\nmaster_link_status:down")
	case words[0] == "INFO":
		return resp.AppendBulk(nil, c.info+"\nmaster_link_status:up")
	case words[0] == "CONFIG" && words[2] == orderLimitSetting && c.orderLimit > 0:
		return scripted.Fields(orderLimitSetting, fmt.Sprint(c.orderLimit.Milliseconds()))
	case words[0] != "CLUSTER":
		return scripted.Unknown(words)
	case words[1] == "INFO" && c.epochRises:
		return resp.AppendBulk(nil, fmt.Sprint("cluster_state:ok\ncluster_current_epoch:", len(c.orders)))
	case words[1] == "INFO":
		return resp.AppendBulk(nil, "cluster_state:ok\ncluster_current_epoch:1\ncluster_control:"+c.control)
	case words[1] == "FAILOVER":
		c.orders = append(c.orders, int(c.elapsed.Seconds()))
		return []byte("+OK\r\n")
	case len(c.orders) > c.losses && c.elapsed >= time.Duration(c.orders[len(c.orders)-1])*time.Second+c.winsAfter:
		return resp.AppendBulk(nil, c.id+" 127.0.0.1:3@4 myself,master - 0 0 2 connected 0-16383\n")
	}
	return resp.AppendBulk(nil, "node-0 127.0.0.1:1@2 master,fail? - 0 0 1 connected 0-16383\n"+
		c.id+" 127.0.0.1:3@4 myself,slave node-0 0 0 1 connected\n")
}

// promote runs a promotion, in which each pause takes a second.
func (c *candidate) promote(t *testing.T) error {
	servers := scripted.Start(t, 2, c.answer)
	h := handover{from: servers.Nodes[0], to: servers.Nodes[1]}
	h.to.ID = c.id
	replica := nodes.New(nodes.Options{}, servers.Nodes[1:])
	defer replica.Close()
	began := time.Unix(1e9, 0)
	elections.note(c.id, time.Time{})
	if c.stoodAgo > 0 {
		elections.note(c.id, began.Add(-c.stoodAgo))
	}
	p := &promotion{handover: h, cluster: new(cluster), replica: replica}
	p.cluster.Use(replica)
	p.now = func() time.Time { return began.Add(c.elapsed) }
	p.pause = func(context.Context, time.Duration) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.elapsed += time.Second
		return nil
	}
	var told []string
	p.cluster.TellOfWaits(func(text string) { told = append(told, text) })
	err := p.run(t.Context())
	if again := strings.Count(fmt.Sprint(told), "holds the writes again"); again != max(0, p.holding-1) {
		t.Errorf("%d orders held writes, and the user was told %q", p.holding, told)
	}
	if err == nil && !elections.of(c.id).Equal(p.now()) {
		t.Errorf("the election is noted for %v, want %v", elections.of(c.id), p.now())
	}
	if limit := p.cluster.PromotionLimit(t.Context()); c.elapsed > limit+time.Second {
		t.Errorf("it took %s, but a rollback allows only %s", c.elapsed, limit)
	}
	return err
}

func TestNoOrderHoldsWritesInVain(t *testing.T) {
	const (
		redis   = "redis_version:8.2.1"
		valkey  = "valkey_version:8.1.0"
		builtIn = "slotbench_version:1"
		lags    = redis + "\nmaster_repl_offset:900\nslave_repl_offset:899"
		inSync  = redis + "\nmaster_repl_offset:900\nslave_repl_offset:900"
		lately  = 10 * time.Second
	)
	for i, test := range []struct {
		name   string
		server *candidate
		orders []int
		err    error
	}{
		{"first election", &candidate{info: redis}, []int{0}, nil},
		{"stood lately", &candidate{info: redis, stoodAgo: lately}, []int{50}, nil},
		{"stood long ago", &candidate{info: redis, stoodAgo: time.Minute}, []int{0}, nil},
		{"restarted since", &candidate{info: redis + "\nuptime_in_seconds:3", stoodAgo: lately}, []int{20}, nil},
		{"loses once", &candidate{info: redis, losses: 1}, []int{0, 66}, nil},
		{"lags once", &candidate{info: lags, losses: 1}, []int{0, 7}, nil},
		{"lags for good", &candidate{info: lags, losses: 99}, []int{0, 7, 14}, errNoTakeover},
		{"lags, but has stood", &candidate{info: lags, losses: 1, epochRises: true}, []int{0, 66}, nil},
		{"has caught up", &candidate{info: inSync, losses: 1}, []int{0, 66}, nil},
		{"never wins", &candidate{info: redis, stoodAgo: lately, losses: 99}, []int{50, 116}, errNoTakeover},
		{"still syncs", &candidate{info: redis, syncsAfter: 8 * time.Second}, []int{8}, nil},
		{"never syncs", &candidate{info: redis, syncsAfter: time.Hour}, nil, context.DeadlineExceeded},
		{"FORCE holds nothing", &candidate{info: redis, stoodAgo: lately, losses: 3, primaryDown: true}, []int{0, 7, 14, 21}, nil},
		{"Valkey", &candidate{info: valkey, stoodAgo: lately, losses: 1}, []int{0, 7}, nil},
		{"Valkey never wins", &candidate{info: valkey, losses: 99}, []int{0, 7, 14}, errNoTakeover},
		{"Valkey with more time", &candidate{info: valkey, orderLimit: 90 * time.Second, winsAfter: 80 * time.Second}, []int{0}, nil},
		{"the same, in vain", &candidate{info: valkey, orderLimit: 30 * time.Second, losses: 99}, []int{0, 32, 64}, errNoTakeover},
		{"older Valkey", &candidate{info: "valkey_version:8.0.4", stoodAgo: lately}, []int{50}, nil},
		{"built-in, gossip", &candidate{info: builtIn, stoodAgo: lately}, []int{20}, nil},
		{"built-in, Raft", &candidate{info: builtIn, control: "raft", stoodAgo: lately}, []int{0}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.server.id = fmt.Sprint("candidate-", i)
			if err := test.server.promote(t); !errors.Is(err, test.err) || !slices.Equal(test.server.orders, test.orders) {
				t.Errorf("orders at %v s, error %v; want %v s, %v", test.server.orders, err, test.orders, test.err)
			}
		})
	}
}
