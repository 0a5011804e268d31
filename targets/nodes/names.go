package nodes

import (
	"context"
	"sync"

	"slotbench/internal/endpoint"
	"slotbench/internal/slot"
)

// hostNames maps the addresses in CLUSTER NODES to other hosts at which the
// nodes can be reached. All Nodes with the same options share it.
type hostNames struct {
	hosts endpoint.Hosts
	asked string              // host of the node that was asked first
	next  func(string) string // original Options.Reach

	mu sync.Mutex
	at map[string]string // indexed by announced address
}

// learn stores the hosts of the given nodes.
func (h *hostNames) learn(nodes ...slot.Node) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, n := range nodes {
		h.at[n.Addr()] = h.hosts.Of(n, h.asked)
	}
}

// reach returns the address to which this program must connect, given an
// address that a node announces. It is the value of Options.Reach.
func (h *hostNames) reach(addr string) string {
	if h.next != nil {
		if at := h.next(addr); at != addr { // the user has given a rule for this address
			return at
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if at, known := h.at[addr]; known {
		addr = at
	}
	if h.next != nil {
		return h.next(addr)
	}
	return addr
}

// ReachedBy returns options with which all nodes in a view can be reached. They
// use the hosts that the cluster prefers, or other hosts that answer. asked
// holds the node that returned the view, and host is that node's host.
func (o Options) ReachedBy(ctx context.Context, asked *Nodes, view View, host string) Options {
	all := view.Servers()
	slots, _ := asked.Do(ctx, 0, "CLUSTER", "SLOTS") // if the command is refused, use the addresses
	hosts := endpoint.Choose(ctx, endpoint.Preferred(slots), all, host, o.Reach)
	if hosts == endpoint.Addresses {
		return o
	}
	o.names = &hostNames{hosts: hosts, asked: host, next: o.Reach, at: map[string]string{}}
	o.names.learn(all...)
	o.Reach = o.names.reach
	return o
}
