package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// ErrRedirects is the error of AttachOptions.AddressOnly for a node of a cluster.
var ErrRedirects = errors.New("it is a node of a cluster, and redirects the keys of the other nodes (MOVED)")

// saysNoCluster reports whether an error is the reply of a standalone server to CLUSTER.
func saysNoCluster(err error) bool {
	return nodes.IsErrorReply(err) && strings.Contains(err.Error(), "cluster support disabled")
}

// frontOfAddress returns what stands before the servers if an address whose INFO claims a
// cluster gets all requests. That is nil if the cluster has one primary, to which INFO must
// belong. view and unread are the outcome of CLUSTER NODES.
func frontOfAddress(ctx context.Context, asked *nodes.Nodes, info serverinfo.Info, view clusternodes.View, unread error) (*nodes.Front, error) {
	if unread != nil && !nodes.IsErrorReply(unread) {
		return nil, unread
	}
	shards := slices.DeleteFunc(slices.Clone(view.Primaries), func(p clusternodes.Primary) bool { return len(p.Owned) == 0 })
	for _, shard := range shards {
		if _, err := asked.Do(ctx, 0, "EXISTS", nodeidentity.KeyIn(shard.Owned[0])); redisclient.HasCode(err, "MOVED") {
			return nil, ErrRedirects
		}
	}
	if len(shards) == 1 {
		return nil, nil
	}
	front := &nodes.Front{Why: "is a proxy, whose INFO may be its own or that of any server behind it"}
	front.Product, front.Version = info.Product()
	return front, nil
}

// maxListedNodes is the largest number of nodes that a sentence names.
const maxListedNodes = 3

// bypassed says where requests go if the address that the user has named is not that of a
// server of its cluster. Otherwise it returns "".
func (o AttachOptions) bypassed(ctx context.Context, named slot.Node, view clusternodes.View, reach func(string) string) string {
	own := o.spellings(ctx, named.Addr())
	for _, server := range view.Servers() {
		if slices.Contains(own, reach(server.Addr())) {
			return ""
		}
	}
	for _, server := range view.Servers() { // this may take a DNS query for each
		if slices.ContainsFunc(o.spellings(ctx, reach(server.Addr())), func(addr string) bool { return slices.Contains(own, addr) }) {
			return ""
		}
	}
	var addrs []string
	for _, primary := range primaries(view) {
		addrs = append(addrs, reach(primary.Addr()))
	}
	if more := len(addrs) - maxListedNodes; more > 0 {
		addrs = append(addrs[:maxListedNodes], fmt.Sprintf("%d more", more))
	}
	return fmt.Sprintf("%s is not among the cluster's nodes, so the load goes directly to %s", named.Addr(), human.Enumerate(addrs, "and"))
}

// spellings returns an address, followed by the IP addresses that it stands for.
func (o AttachOptions) spellings(ctx context.Context, addr string) []string {
	all := []string{addr}
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return all
	}
	found, _ := o.lookup(ctx, slot.Node{Host: host}) // a name without an address has only its own spelling
	for _, node := range found {
		all = append(all, net.JoinHostPort(node.Host, port))
	}
	return all
}
