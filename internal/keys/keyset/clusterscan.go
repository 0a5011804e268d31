package keyset

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// clusterScan reads the shards of a cluster in parallel, and collects what each has shown. They
// share the workers, since each of those takes megabytes.
type clusterScan struct {
	o        *Options
	workers  []*worker
	topology *slot.Topology
	shards   []inspect.Shard // nil if only primaries are read
	losses   impact.Meter

	mu     sync.Mutex // guards the following fields
	note   *Note
	doubts notice.List
	done   []int // the nodes that were read to their end
}

// readShard reads the server that options name for a node.
func (c *clusterScan) readShard(ctx context.Context, node int, options redisclient.Options) error {
	t := c.topology
	if isEmpty(t, node) {
		return nil
	}
	n := &nodeScan{o: c.o, w: c.workers[node%len(c.workers)], options: options, nodes: len(t.Nodes), slots: t.Owned(node)}
	standsIn := c.shards != nil && c.shards[node].StandIn != nil
	n.onReplica = standsIn                   // prepareAlone also sets it, for a replica outside a cluster
	client := c.losses.WatchAt(ctx, options) // for questions about the server itself
	sharing := c.o.Access.ShardsAt(t, options.Addr)
	if len(sharing) < 2 {
		n.copies = copiedSlots(ctx, client, t, node)
	}
	if t.Nodes[node].ID == "" {
		n.prepareAlone(ctx, client, c.note)
	}
	err := n.read(ctx, client)
	if standsIn && err == nil && !c.o.Replication { // a snapshot is of one moment
		err = n.checkStandIn(ctx, client, c.shards[node].StandIn)
	}
	if len(sharing) > 1 {
		n.note.Notices.Addf(SharedAddress, "%d shards share the address %s, which was read once: keys are missing unless it lists those of all",
			len(sharing), options.Addr)
	}
	server := n.holdAgainstServer(ctx, client, err == nil)
	if standsIn && server != nil {
		n.asShard(server, &c.shards[node])
	}
	var done []int
	if err == nil {
		done = slices.Concat(sharing, []int{node})
	}
	c.add(n, server, done)
	return err
}

// add adds what the scan of a node has shown. server may be nil.
func (c *clusterScan) add(n *nodeScan, server *footprint.Server, done []int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.doubts.Add(n.doubts...)
	c.done = append(c.done, done...)
	all, seen := c.note, &n.note
	if server != nil {
		all.Servers = append(all.Servers, *server)
	}
	all.Lines += seen.Lines
	all.Dump = seen.Dump
	all.Scanned = seen.Scanned
	all.Product = seen.Product
	all.Version = seen.Version
	all.HidesThreads = all.HidesThreads || (seen.HidesThreads && !all.FromReplicas())
	all.Checksum = seen.Checksum
	all.Service = cmp.Or(all.Service, seen.Service)
	all.Notices = notice.Merge(all.Notices, seen.Notices)
	for _, d := range seen.DBs {
		all.addDB(d)
	}
}

// unreadSlots returns the slots of the nodes that were not read to their end.
func (c *clusterScan) unreadSlots() (unread []slot.Range) {
	if c.topology.Count() != slot.DefaultCount {
		return nil
	}
	for node := range c.topology.Nodes {
		if !slices.Contains(c.done, node) {
			unread = append(unread, c.topology.Owned(node)...)
		}
	}
	return unread
}
