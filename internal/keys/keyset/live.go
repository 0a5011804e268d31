package keyset

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync"

	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/redis/endpoint"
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
	form, known := endpoint.FormOf(name)
	return known && !form.Sentinel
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
	if _, known := endpoint.FormOf(name); known {
		return endpoint.Redacted(name)
	}
	return name
}

// readLive reads all primaries of the cluster at a URL in parallel. It returns a
// worker for each.
func (s *Summary) readLive(ctx context.Context, url string, o *Options) (workers []*worker, err error) {
	note := Note{Name: Redacted(url), Format: Live, Period: moment(o.Now.UnixMicro())}
	if err := s.parts.checkRecipe(note.Name, o.recipe(true), o); err != nil {
		return nil, err
	}
	defer func() {
		if _, leftOut := err.(duplicateError); !leftOut {
			s.Inputs = append(s.Inputs, note)
			s.Lines += note.Lines
		}
	}()
	if o, err = o.pickedDB(url); err != nil {
		return nil, err
	}
	if o.Filter.byValue() { // the filter needs the values of each key, so every key must be measured
		own := *o
		own.Sample = 1
		o = &own
	}
	cluster := inspect.Cluster{URL: url, Access: o.Access}
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	if err := o.origins.claimServers(note.Name, t, o); err != nil {
		return nil, err
	}
	var mu sync.Mutex
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		mu.Lock()
		w := newWorker(o) // calls o.Visit and o.Survey
		mu.Unlock()
		shards := len(o.Access.ShardsAt(t, options.Addr))
		if shards < 2 {
			w.copies = copiedSlots(ctx, options, t, i)
		}
		seen, err := w.readNode(ctx, options)
		if shards > 1 {
			seen.Notices.Addf(SharedAddress, "%d shards share the address %s, which was read once: keys are missing unless it lists those of all",
				shards, options.Addr)
		}
		server := w.holdAgainstServer(ctx, options, err == nil)
		mu.Lock()
		defer mu.Unlock()
		workers = append(workers, w)
		if server != nil {
			note.Servers = append(note.Servers, *server)
		}
		note.Lines += seen.Lines
		note.Dump = seen.Dump
		note.Scanned = seen.Scanned
		note.Product = seen.Product
		note.Version = seen.Version
		note.Checksum = seen.Checksum
		note.Service = cmp.Or(note.Service, seen.Service)
		note.Notices = notice.Merge(note.Notices, seen.Notices)
		for _, d := range seen.DBs {
			note.addDB(d)
		}
		return err
	})
	slices.SortFunc(note.Servers, func(a, b footprint.Server) int { return cmp.Compare(a.Addr, b.Addr) })
	return workers, err
}

// holdAgainstServer returns the memory of the server that a worker has read, or
// nil if it does not report it. If the worker has all its keys, their sum is
// compared with it.
func (w *worker) holdAgainstServer(ctx context.Context, options redisclient.Options, complete bool) *footprint.Server {
	client := redisclient.New(options)
	defer client.Close()
	server := readFootprint(ctx, client)
	w.flush()
	if bins := w.ownBins(); complete && w.readsAll(server) && (w.sums.HasBytes || bins.total(Keys) == 0) {
		server.Hold(bins.total(Keys), bins.total(Bytes))
	}
	if w.sums.NoSizes != "" {
		w.sums.Sampled = true
		ofModel := modelDoubt * float64(w.ownBins().total(Bytes))
		w.sums.BytesVariance += ofModel * ofModel
		if server != nil && server.Compared { // the server's total shows what the model has missed
			off := float64(server.Unexplained)
			w.sums.BytesVariance += off * off
		}
	}
	return server
}

// readNode reads one server in the way that the options select.
func (w *worker) readNode(ctx context.Context, options redisclient.Options) (Note, error) {
	if w.o.UseSlotStats {
		slots, complete, err := w.readServerSlotStats(ctx, options)
		if err != nil || complete {
			return Note{Lines: slots}, err
		}
	}
	if w.o.Replication {
		return w.replicate(ctx, options, w.o)
	}
	return w.scan(ctx, options)
}

// isEmpty reports whether a node has no slots. It returns false for a server
// outside a cluster.
func isEmpty(t *slot.Topology, node int) bool { return t.Slots(node) == 0 && len(t.Nodes) > 1 }

// copiedSlots returns the slots whose keys a node may hold although another node
// owns the slot. These keys must not count twice. They occur only with
// Dragonfly: both sides of a migration keep the keys until a new configuration
// ends it. For other servers, copiedSlots returns nil.
func copiedSlots(ctx context.Context, options redisclient.Options, t *slot.Topology, node int) *[slot.DefaultCount]bool {
	client := redisclient.New(options)
	defer client.Close()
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
