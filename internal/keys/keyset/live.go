package keyset

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// The limits for reading a running server.
const (
	// DefaultSample is the default sampling interval: the type and
	// time to live of one key in ten are read.
	DefaultSample = 10
)

// IsLive reports whether an input is a running server, given by its URL.
func IsLive(name string) bool {
	_, known := endpoint.FormOf(name)
	return known
}

// FileOrURL returns the URL for HOST:PORT, unless a file has that name. It returns
// other names unchanged.
func FileOrURL(name string) string {
	if _, err := os.Lstat(name); err == nil {
		return name
	}
	return endpoint.AddScheme(name)
}

// Redacted returns a URL without user and password. It returns other names
// unchanged.
func Redacted(name string) string {
	if IsLive(name) {
		return endpoint.Redacted(name)
	}
	return name
}

// readLive reads all primaries of the cluster at a URL in parallel. They share the
// workers, since each of those takes megabytes.
func (s *Summary) readLive(ctx context.Context, url string, o *Options, workers []*worker) (err error) {
	note := Note{Name: Redacted(url), Format: Live, Period: moment(o.Now.UnixMicro())}
	if err := s.parts.checkRecipe(note.Name, o.recipe(true), o); err != nil {
		return err
	}
	defer func() {
		if _, leftOut := err.(duplicateError); !leftOut {
			s.Inputs = append(s.Inputs, note)
			s.Lines += note.Lines
		}
	}()
	if o, err = o.pickedDB(url); err != nil {
		return err
	}
	o = o.forFilter()
	cluster := inspect.Cluster{URL: url, Access: o.Access}
	t, err := cluster.Topology(ctx)
	if err != nil {
		return err
	}
	if err := o.origins.claimServers(note.Name, t, o); err != nil {
		return err
	}
	note.topology = t
	var mu sync.Mutex
	var losses impact.Meter
	var done []int
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		n := &nodeScan{o: o, w: workers[i%len(workers)], options: options, nodes: len(t.Nodes), slots: t.Owned(i)}
		client := losses.WatchAt(ctx, options) // for questions about the server itself
		shards := len(o.Access.ShardsAt(t, options.Addr))
		if shards < 2 {
			n.copies = copiedSlots(ctx, client, t, i)
		}
		err := n.read(ctx, client)
		seen := &n.note
		if shards > 1 {
			seen.Notices.Addf(SharedAddress, "%d shards share the address %s, which was read once: keys are missing unless it lists those of all",
				shards, options.Addr)
		}
		server := n.holdAgainstServer(ctx, client, err == nil)
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			done = slices.Concat(done, []int{i}, o.Access.ShardsAt(t, options.Addr))
		}
		if server != nil {
			note.Servers = append(note.Servers, *server)
		}
		note.Lines += seen.Lines
		note.Dump = seen.Dump
		note.Scanned = seen.Scanned
		note.Product = seen.Product
		note.Version = seen.Version
		note.HidesThreads = note.HidesThreads || seen.HidesThreads
		note.Checksum = seen.Checksum
		note.Service = cmp.Or(note.Service, seen.Service)
		note.Notices = notice.Merge(note.Notices, seen.Notices)
		for _, d := range seen.DBs {
			note.addDB(d)
		}
		return err
	})
	for i := range t.Nodes {
		if err != nil && !slices.Contains(done, i) && t.Count() == slot.DefaultCount {
			s.unread = append(s.unread, t.Owned(i)...)
		}
	}
	s.Losses.Add(losses.Notices("reading the keys")...)
	slices.SortFunc(note.Servers, func(a, b footprint.Server) int { return cmp.Compare(a.Addr, b.Addr) })
	return err
}

// holdAgainstServer returns the memory of the server that was read, or nil if it
// does not report it. If all its keys were read, their sum is compared with it.
func (n *nodeScan) holdAgainstServer(ctx context.Context, client redisclient.Client, complete bool) *footprint.Server {
	server := readFootprint(ctx, client)
	if complete && n.readsAll(server) && (n.sized || n.keys == 0) {
		server.Hold(n.keys, n.picked)
		server.Miscounts = server.Miscounts && !n.o.Replication
	}
	if n.estimated == "" {
		return server
	}
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	sums := &n.w.sums
	sums.NoSizes = n.estimated
	sums.Sampled = true
	ofModel := modelDoubt * float64(n.picked)
	sums.BytesVariance += ofModel * ofModel
	if server != nil && server.Compared { // the server's total shows what the model has missed
		off := float64(server.Unexplained)
		sums.BytesVariance += off * off
	}
	return server
}

// read reads the server in the way that the options select.
func (n *nodeScan) read(ctx context.Context, client redisclient.Client) (err error) {
	if n.o.UseSlotStats {
		if slots, complete, err := n.readServerSlotStats(ctx); err != nil || complete {
			n.note.Lines = slots
			return err
		}
	}
	if !n.o.Replication {
		return n.scan(ctx, client)
	}
	n.note, err = n.w.replicate(ctx, n.options, n.o)
	n.keys = uint64(n.note.Lines)
	n.picked = lists.SumOf(n.note.DBs, func(d Database) uint64 { return d.Bytes })
	n.sized = len(n.note.DBs) < maxDatabases
	return err
}

// isEmpty reports whether a node has no slots. It returns false for a server
// outside a cluster.
func isEmpty(t *slot.Topology, node int) bool { return t.Slots(node) == 0 && len(t.Nodes) > 1 }

// copiedSlots returns the slots whose keys a node may hold although another node
// owns the slot. These keys must not count twice. They occur only with
// Dragonfly: both sides of a migration keep the keys until a new configuration
// ends it. For other servers, copiedSlots returns nil.
func copiedSlots(ctx context.Context, client redisclient.Client, t *slot.Topology, node int) *[slot.DefaultCount]bool {
	if len(t.Nodes) < 2 || !inspect.Over(client).Product(ctx).DflyCluster {
		return nil
	}
	copies := new([slot.DefaultCount]bool)
	for s := range copies {
		owner := t.Owner(slot.Slot(s))
		copies[s] = owner != node && owner != slot.NoOwner
	}
	return copies
}

// readRunning reads the keys of a running cluster, and then its requests. In the other order, the keys
// that those requests have created would seem to predict them.
func (s *Summary) readRunning(ctx context.Context, url string, o *Options, workers []*worker) (err error) {
	monitorFirst := o.Monitor > 0 && o.VisitCommand != nil
	if monitorFirst {
		err = s.readMonitor(ctx, url, o, workers)
	}
	if !o.MonitorOnly && err == nil {
		o.Watch.Begin(o.scanStatus)
		err = s.readLive(ctx, url, o, workers)
	}
	switch {
	case err != nil || monitorFirst:
		return err
	case o.CountFor > 0:
		return s.countRequests(ctx, url, o, workers)
	case o.Monitor > 0:
		return s.readMonitor(ctx, url, o, workers)
	}
	return nil
}
