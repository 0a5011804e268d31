package endpoint

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/slot"
)

// Hosts is the kind of host by which clients reach the nodes of a cluster.
type Hosts uint8

// The kinds that Redis supports (cluster-preferred-endpoint-type).
const (
	Addresses Hosts = iota // the addresses that the nodes use among themselves
	Hostnames              // the hostnames that the nodes announce
	Asked                  // the host to which the client connected, with the port of each node
)

// Preferred returns the kind of hosts in a cluster's answer to CLUSTER SLOTS.
// The answer contains a node's host, port, id and further information. That
// information includes the node's IP address only if the host field is not the
// IP address.
func Preferred(clusterSlots any) Hosts {
	ranges, _ := clusterSlots.([]any)
	if len(ranges) == 0 {
		return Addresses
	}
	first, _ := ranges[0].([]any)
	if len(first) < 3 {
		return Addresses
	}
	node, _ := first[2].([]any)
	if len(node) < 4 {
		return Addresses
	}
	if node[0] == nil {
		return Asked
	}
	if more, _ := node[3].([]any); len(more) > 0 && more[0] == "ip" {
		return Hostnames
	}
	return Addresses
}

// Of returns the host and port at which clients reach a node. The argument
// asked is the host to which the client first connected.
func (h Hosts) Of(n slot.Node, asked string) string {
	host := n.Host
	switch {
	case h == Asked && slot.IsSocket(asked):
		host = "localhost"
	case h == Asked:
		host = asked
	case h == Hostnames && n.Hostname != "":
		host = n.Hostname
	}
	return net.JoinHostPort(host, strconv.Itoa(n.Port))
}

// tryLimit is the shared timeout for connecting to all nodes.
const tryLimit = 2 * time.Second

// Choose returns the kind of hosts by which this machine can reach the most
// nodes. It prefers the given kind. If all kinds lead to the same addresses, it
// does not connect to any node. The reach function, if not nil, translates each
// address first.
func Choose(ctx context.Context, preferred Hosts, nodes []slot.Node, asked string, reach func(string) string) Hosts {
	var ways [][]string
	var by []Hosts
	for _, hosts := range []Hosts{preferred, Addresses, Hostnames} {
		addrs := make([]string, len(nodes))
		for i, n := range nodes {
			addrs[i] = hosts.Of(n, asked)
			if reach != nil {
				addrs[i] = reach(addrs[i])
			}
		}
		if !slices.ContainsFunc(ways, func(known []string) bool { return slices.Equal(known, addrs) }) {
			ways, by = append(ways, addrs), append(by, hosts)
		}
	}
	best, most := preferred, 0
	for i := 0; len(ways) > 1 && i < len(ways) && most < len(nodes); i++ {
		if reached := accepting(ctx, ways[i]); reached > most {
			best, most = by[i], reached
		}
	}
	return best
}

// accepting returns the number of addresses that accept a connection.
func accepting(ctx context.Context, addrs []string) int {
	var accepted atomic.Int64
	_ = fanout.Each(ctx, addrs, tryLimit, func(ctx context.Context, _ int, addr string) error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
		if err != nil {
			return err
		}
		accepted.Add(1)
		return conn.Close()
	})
	return int(accepted.Load())
}

// Unreached returns a clearer error for a node that could not be reached: the
// cluster announced an address that does not lead to the node. The text
// suggests the flag --map.
func Unreached(err error, announced, at string) error {
	if at != announced {
		return fmt.Errorf("%w (the cluster announces %s, which leads to %s from here; --map %s=HOST:PORT changes that)", err, announced, at, announced)
	}
	return fmt.Errorf("%w (the cluster announces this address; if this machine reaches the node at another address, use --map %s=HOST:PORT)", err, announced)
}
