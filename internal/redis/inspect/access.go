package inspect

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// Access holds the options for connecting to servers. The zero value trusts the
// certificates of the system, and uses the addresses that a cluster announces.
type Access struct {
	TLS   *tls.Config              // for rediss URLs
	Reach func(addr string) string // maps an address that a node announces to one that we can reach
	// Credentials supplies the user and password that a URL lacks.
	Credentials endpoint.Credentials
}

// addressOf returns the address at which a node can be reached. It uses the
// node's hostname, if Topology has set one.
func (a Access) addressOf(n *slot.Node) string {
	names := n.Names()
	for _, name := range names {
		if a.Reach != nil && a.Reach(name) != name {
			return a.Reach(name)
		}
	}
	return names[len(names)-1]
}

// ShardsAt returns the nodes with slots that are reached at an address. A proxy may
// stand before several.
func (a Access) ShardsAt(t *slot.Topology, addr string) (nodes []int) {
	for i := range t.Nodes {
		if a.addressOf(&t.Nodes[i]) == addr && t.Slots(i) > 0 {
			nodes = append(nodes, i)
		}
	}
	return nodes
}

// checkFront returns an error if rules lead the addresses of several shards to one server,
// and that server is only one of them: a proxy would serve the slots of all.
func checkFront(ctx context.Context, options redisclient.Options, t *slot.Topology, shards []int) error {
	if !slices.ContainsFunc(shards, func(i int) bool { return t.Nodes[i].Addr() != t.Nodes[shards[0]].Addr() }) {
		return nil
	}
	client := redisclient.New(options)
	defer client.Close()
	var wrong *nodeidentity.WrongNode
	reached := ""
	for _, i := range shards {
		first := t.Owned(i)[0]
		if err := client.Do(ctx, "EXISTS", nodeidentity.KeyIn(first)).Err(); redisclient.HasCode(err, "MOVED") {
			wrong = &nodeidentity.WrongNode{Announced: t.Nodes[i].Addr(), Dialed: options.Addr, Evidence: "it redirects that node's slots"}
		} else if err == nil {
			reached = t.Nodes[i].Addr()
		}
	}
	if wrong == nil {
		return nil
	}
	wrong.Reached = reached
	return *wrong
}

// checkReachable returns an error unless an address soon accepts a connection. Behind a tunnel,
// announced addresses swallow every packet, and each question would wait for its own Timeout.
func checkReachable(ctx context.Context, options redisclient.Options) error {
	conn, err := options.Dial(ctx, &net.Dialer{Timeout: redisclient.DefaultTimeout}, options.Addr)
	if err == nil {
		_ = conn.Close()
	}
	if isDialError(err) && ctx.Err() == nil { // a busy server may need longer for its TLS handshake
		return err
	}
	return nil
}

func isDialError(err error) bool {
	failed, is := errors.AsType[*net.OpError](err)
	return is && failed.Op == "dial"
}

// fault wraps err with the node's address. If the connection has failed, the
// error also names the flag that may help.
func (a Access) fault(n *slot.Node, err error) error {
	if wrong, is := errors.AsType[nodeidentity.WrongNode](err); is {
		return wrong
	}
	at := a.addressOf(n)
	err = fmt.Errorf("%s: %w", at, err)
	if n.ID == "" || !isDialError(err) { // a server outside a cluster is at the address in the URL, so no flag can help
		return err
	}
	return endpoint.Unreached(err, n.Addr(), at)
}

// nameHosts reads the hostnames that the cluster prefers, and sets them in the
// nodes.
func (a Access) nameHosts(ctx context.Context, server Server, t *slot.Topology, asked string) {
	hosts := server.Hosts(ctx, t.Nodes, asked, a.Reach)
	for i := range t.Nodes {
		host, _, _ := net.SplitHostPort(hosts.Of(t.Nodes[i], asked))
		t.Nodes[i].Hostname = host
	}
}

// clientOptions returns the options for connecting to the server of the URL, or to the primary
// of its Sentinels. They select no database.
func (c Cluster) clientOptions(ctx context.Context) (redisclient.Options, error) {
	u, err := endpoint.Parse(c.URL)
	if err != nil {
		return redisclient.Options{}, err
	}
	if u.Sentinel {
		primary, err := PrimaryOf(ctx, u, c.TLS, c.Credentials)
		if err != nil {
			return redisclient.Options{}, err
		}
		u.Hosts = []slot.Node{slot.NodeAt(c.addressOf(&primary))}
		u.Query = nil
	}
	options, err := redisclient.ForURL(u, c.TLS)
	if err != nil {
		return options, err
	}
	options.Connection = c.Credentials.Complete(ctx, options.Connection, options.Addr)
	options.DialTimeout = Timeout
	options.Timeout = Timeout
	return options, nil
}
