package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/redis"
)

// answerLimit is how long a command may take, including redirects
// and retries.
const answerLimit = time.Minute

// System is a launched server or cluster on free ports of the loopback
// interface.
type System struct {
	targets.Cluster
	Addrs []string // addresses of all servers, the original primaries first

	mu    sync.Mutex // guards the fields below
	keyed *resp.Cluster
	err   error // the first error of Ask and AskAll
}

// Launch starts servers of a product with the command line that Server
// returned. They run until End is called or this program ends, even if this
// program is killed.
func Launch(ctx context.Context, command []string, o redis.LaunchOptions) (*System, error) {
	if len(command) == 0 {
		return nil, errors.New("there is no such server: install it with scripts/peers")
	}
	o.Command = command
	c, err := redis.Launch(ctx, o)
	if err != nil {
		return nil, err
	}
	s := Over(c)
	if o.Replicas == 0 {
		return s, nil
	}
	view, err := View(s.Addrs[0])
	if err != nil {
		s.End()
		return nil, err
	}
	for _, r := range view.Replicas {
		s.Addrs = append(s.Addrs, r.Addr())
	}
	return s, nil
}

// Over returns the System of a launched cluster.
func Over(c targets.Cluster) *System {
	addrs := c.Access().Addrs
	return &System{Cluster: c, Addrs: addrs, keyed: resp.NewCluster(addrs)}
}

// End stops the servers.
func (s *System) End() {
	s.keyed.Close()
	_ = s.Close(context.Background()) // a shutdown error does not matter to a trial
}

// URL returns the URL of the first server.
func (s *System) URL() string { return "redis://" + s.Addrs[0] }

// Ask sends a command to the server that owns its key. It sends KEYS to all
// servers. An error reply is returned as a reply. If there is no reply, Ask
// returns an empty one, and Err returns the error.
func (s *System) Ask(args ...string) (reply resp.Value) {
	if args[0] == "KEYS" {
		for _, keys := range s.AskAll(args...) {
			reply.Elems = append(reply.Elems, keys.Elems...)
		}
		return reply
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), answerLimit)
	defer cancel()
	reply, err := s.keyed.Ask(ctx, args[1], args...)
	s.err = cmp.Or(s.err, err)
	return reply
}

// AskAll sends a command to all servers, and returns their replies. Err returns
// the first error, which may be an error reply.
func (s *System) AskAll(args ...string) []resp.Value {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Map(s.Addrs, func(addr string) resp.Value {
		reply, err := Ask(addr, args...)
		s.err = cmp.Or(s.err, err)
		return reply
	})
}

// Owner returns the address of the server that owns a key.
func (s *System) Owner(ctx context.Context, key string) (string, error) {
	now, err := s.Topology(ctx)
	if err != nil {
		return "", err
	}
	owner := now.Owner(slot.Of([]byte(key)))
	if owner < 0 {
		return "", fmt.Errorf("no node owns the slot of %q", key)
	}
	return now.Nodes[owner].Addr(), nil
}

// KeyCount returns the number of keys on all servers. Err returns its error.
func (s *System) KeyCount() int64 {
	return lists.SumOf(s.AskAll("DBSIZE"), func(size resp.Value) int64 {
		keys, _ := size.Int()
		return keys
	})
}

// Err returns the first error of Ask and AskAll.
func (s *System) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Ask sends a command to one server. It returns an error reply as an error.
func Ask(addr string, args ...string) (resp.Value, error) {
	c, err := resp.Dial(addr)
	if err != nil {
		return resp.Value{}, err
	}
	defer c.Close()
	reply := c.Ask(args...)
	if err := errors.Join(c.Err, reply.Err()); err != nil {
		return reply, fmt.Errorf("%s: %s: %w", addr, args[0], err)
	}
	return reply, nil
}

// View returns the cluster's state according to one node.
func View(addr string) (clusternodes.View, error) {
	reply, err := Ask(addr, "CLUSTER", "NODES")
	if err != nil {
		return clusternodes.View{}, err
	}
	return clusternodes.ParseView(reply.Text, Host)
}

// Info returns the fields of a server's INFO.
func Info(addr string) (serverinfo.Info, error) {
	reply, err := Ask(addr, "INFO", "everything")
	return serverinfo.Parse(reply.Text), err
}
