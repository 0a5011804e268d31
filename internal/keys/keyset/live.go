package keyset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// The limits for reading a running server.
const (
	// DefaultSample is the default sampling interval: one key in ten is
	// measured.
	DefaultSample = 10
	liveTimeout   = 30 * time.Second // the longest wait for an answer
	failoverLimit = 5 * time.Second  // the longest wait until an old primary becomes a replica
	failoverPoll  = 100 * time.Millisecond
)

// IsLive reports whether an input is a running server, given by a redis:// or
// rediss:// URL.
func IsLive(name string) bool {
	return strings.HasPrefix(name, "redis://") || strings.HasPrefix(name, "rediss://")
}

// Redacted returns a URL without user and password. It returns other names
// unchanged.
func Redacted(name string) string {
	if _, known := endpoint.FormOf(name); known {
		return endpoint.Redacted(name)
	}
	return name
}

// Topology reads the owners of the slots from the server at a URL. A server
// outside a cluster owns all slots. Right after a failover, the old primary
// still looks like a primary without slots. Topology then waits until it has
// become a replica.
func Topology(ctx context.Context, url string, access Access) (t *slot.Topology, err error) {
	for end := time.Now().Add(failoverLimit); ; {
		t, err = topologyNow(ctx, url, access)
		if err != nil || time.Now().After(end) || !isFailingOver(ctx, url, access, t) {
			return t, err
		}
		if err := wait(ctx, failoverPoll); err != nil {
			return nil, err
		}
	}
}

// isFailingOver reports whether a failover is in progress. It asks each node that
// looks like a primary without slots. If such a node reports that it is a
// replica or that it owns slots, there is a failover.
func isFailingOver(ctx context.Context, url string, access Access, t *slot.Topology) bool {
	options, err := clientOptions(url, access)
	for i := range t.Nodes {
		if err != nil || t.Slots(i) > 0 {
			continue
		}
		own := *options
		own.Addr = access.addressOf(&t.Nodes[i])
		client := newClient(&own)
		asking, cancel := context.WithTimeout(ctx, OpenTimeout)
		text, fault := client.ClusterNodes(asking).Result()
		cancel()
		_ = client.Close()
		if fault == nil && !isEmptyPrimary(text) {
			return true
		}
	}
	return false
}

// isEmptyPrimary reports whether a node is a primary without slots. text is
// that node's own reply to CLUSTER NODES.
func isEmptyPrimary(text string) bool {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) >= 8 && strings.Contains(fields[2], "myself") {
			return strings.Contains(fields[2], "master") && (len(fields) == 8 || strings.HasPrefix(fields[8], "["))
		}
	}
	return false
}

func topologyNow(ctx context.Context, url string, access Access) (*slot.Topology, error) {
	options, err := clientOptions(url, access)
	if err != nil {
		return nil, err
	}
	if options.TLSConfig != nil {
		if err := endpoint.CheckTLS(ctx, options.Addr, options.TLSConfig, endpoint.Patience); err != nil {
			return nil, err
		}
	}
	host, port, err := net.SplitHostPort(options.Addr)
	if err != nil {
		return nil, err
	}
	client := newClient(options)
	defer client.Close()
	text, err := client.ClusterNodes(ctx).Result()
	if !isErrorReply(err) && options.TLSConfig == nil {
		err = endpoint.ExplainTLS(ctx, options.Addr, err)
	}
	switch {
	case isErrorReply(err) && !isAccessDenied(err) && isAlone(ctx, client, err):
		n := slot.Node{Host: host}
		if n.Port, err = strconv.Atoi(port); err != nil {
			return nil, fmt.Errorf("port %s: %w", port, err)
		}
		return slot.Even(slot.DefaultCount, []slot.Node{n}), nil
	case err != nil:
		return nil, err
	}
	t, _, err := clustermap.Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	for i := range t.Nodes {
		if t.Nodes[i].Host == "" { // the node has not found out its own address yet
			t.Nodes[i].Host = host
		}
	}
	nameHosts(ctx, client, t, host, access)
	if len(t.Nodes) > 1 && isDragonfly(ctx, client) {
		followMigrations(ctx, url, access, t)
	}
	return t, nil
}

// isAlone reports whether a server that has refused CLUSTER NODES is outside a
// cluster. It may also be busy, or have the command renamed.
func isAlone(ctx context.Context, client *redis.Client, refusal error) bool {
	if redis.HasErrorPrefix(refusal, "LOADING") || redis.HasErrorPrefix(refusal, "BUSY") {
		return false
	}
	text, _ := client.Info(ctx, "cluster").Result()
	return keyspace.Fields(text)["cluster_enabled"] != "1"
}

// isAccessDenied reports whether an error reply means that the user lacks
// permission. Any other error reply means that the server does not support the
// command.
func isAccessDenied(answer error) bool {
	text := answer.Error()
	return strings.HasPrefix(text, "NOPERM") || strings.HasPrefix(text, "WRONGPASS") || strings.Contains(text, "AUTH")
}

// silence stops the client library from printing errors. The library also
// returns them, which is enough.
var silence = sync.OnceFunc(func() { redis.SetLogger(discard{}) })

type discard struct{}

func (discard) Printf(context.Context, string, ...any) {}

func newClient(options *redis.Options) *redis.Client {
	silence()
	o := *options
	o.DisableIdentity = true
	o.MaxRetries, o.DialerRetries = -1, 1
	o.ReadTimeout, o.DialTimeout = liveTimeout, liveTimeout
	return redis.NewClient(&o)
}

// readLive reads all primaries of the cluster at a URL in parallel. It returns a
// worker for each.
func (s *Summary) readLive(ctx context.Context, url string, o *Options) (workers []*worker, err error) {
	note := Note{Name: Redacted(url), Format: Live}
	if err := s.parts.checkRecipe(note.Name, o.recipe(true), o); err != nil {
		return nil, err
	}
	defer func() { s.Inputs, s.Lines = append(s.Inputs, note), s.Lines+note.Lines }()
	if o, err = o.pickedDB(url); err != nil {
		return nil, err
	}
	if o.Filter.byValue() { // the filter needs the values of each key, so every key must be measured
		own := *o
		own.Sample = 1
		o = &own
	}
	t, err := Topology(ctx, url, o.Access)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	err = eachNode(t, url, o.Access, func(i int, options *redis.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		mu.Lock()
		w := newWorker(o) // calls o.Visit and o.Survey
		mu.Unlock()
		w.copies = copiedSlots(ctx, options, t, i)
		seen, err := w.readNode(ctx, options)
		node := NodeBytes{Addr: options.Addr}
		if err == nil && o.Filter == nil && !o.OneDB {
			w.flush()
			node.Summed, node.Reported = w.ownBins().total(Bytes), reportedBytes(ctx, options)
		}
		mu.Lock()
		defer mu.Unlock()
		workers = append(workers, w)
		note.Nodes = append(note.Nodes, node)
		note.Lines += seen.Lines
		note.Dump = seen.Dump
		note.Checksum = seen.Checksum
		note.Remark = cmp.Or(note.Remark, seen.Remark)
		for _, d := range seen.DBs {
			note.addDB(d.DB, d.Keys)
		}
		return err
	})
	return workers, err
}

// readNode reads one server in the way that the options select.
func (w *worker) readNode(ctx context.Context, options *redis.Options) (Note, error) {
	if w.o.UseSlotStats {
		slots, complete, err := w.readServerSlotStats(ctx, options)
		if err != nil || complete {
			return Note{Lines: slots}, err
		}
	}
	if w.o.Replication {
		return w.replicate(ctx, options, w.o)
	}
	return w.scan(ctx, options, w.o)
}

// isEmpty reports whether a node has no slots. It returns false for a server
// outside a cluster.
func isEmpty(t *slot.Topology, node int) bool { return t.Slots(node) == 0 && len(t.Nodes) > 1 }

// eachNode calls a function for all nodes at the same time, with the options for
// connecting to them. It returns all their errors, joined.
func eachNode(t *slot.Topology, url string, access Access, call func(node int, options *redis.Options) error) error {
	options, err := clientOptions(url, access)
	if err != nil {
		return err
	}
	var group sync.WaitGroup
	failures := make([]error, len(t.Nodes))
	for i := range t.Nodes {
		own := *options
		own.Addr = access.addressOf(&t.Nodes[i])
		group.Go(func() {
			if err := call(i, &own); err != nil {
				failures[i] = access.fault(&t.Nodes[i], endpoint.ExplainLoading(err))
			}
		})
	}
	group.Wait()
	return errors.Join(failures...)
}

// scan reads the keys of a server with SCAN, one database after the other.
func (w *worker) scan(ctx context.Context, options *redis.Options, o *Options) (note Note, err error) {
	own := *options
	own.DB = 0
	dbs, err := databases(ctx, &own, o)
	for _, db := range dbs {
		own.DB = db
		keys, err := w.scanDB(ctx, &own, o)
		note.Lines += keys
		note.addDB(db, keys)
		if err != nil {
			return note, err
		}
	}
	if w.sums.HasOps && !w.sums.OpsAreMicros {
		note.Remark = "operations are estimated from LFU counters"
	}
	return note, err
}

// scanDB reads the keys of one database, and measures one in every o.Sample
// keys. Filtering by name and type is left to the server.
func (w *worker) scanDB(ctx context.Context, options *redis.Options, o *Options) (seen int64, err error) {
	own := *options
	own.OnConnect = func(ctx context.Context, conn *redis.Conn) error {
		// From Redis 7.2 on, this setting makes the server ignore our
		// commands when it records the last use of a key.
		if err := conn.Process(ctx, redis.NewStatusCmd(ctx, "client", "no-touch", "on")); !isErrorReply(err) {
			return err
		}
		return nil
	}
	client := newClient(&own)
	defer client.Close()
	match, kinds := "", []rdb.Kind{rdb.None}
	if o.Filter != nil {
		match = o.Filter.Match
		if o.Filter.Kinds != nil {
			kinds = o.Filter.Kinds
		}
	}
	pace := &pace{client: client}
	memory, _ := client.Info(ctx, "memory").Result() // if the server refuses this, the keys' LFU counters are not read
	lfu := strings.Contains(memory, "maxmemory_policy:") && strings.Contains(memory, "-lfu")
	dragonfly := isDragonfly(ctx, client)
	for _, kind := range kinds {
		s := newScanner(w, client, options.DB, kind)
		s.lfu = lfu
		if dragonfly {
			s.entryBytes = dragonflyEntryBytes
		}
		err := scanKeys(ctx, client, match, kind, pace, func(keys []string) error {
			if w.copies != nil {
				keys = slices.DeleteFunc(keys, func(key string) bool { return w.copies[slot.Of([]byte(key))] })
			}
			seen += int64(len(keys))
			for _, key := range keys {
				o.Progress.Add(int64(len(key)))
			}
			return s.add(ctx, keys)
		})
		w.sums.BytesVariance += s.variance()
		if err != nil {
			return seen, err
		}
	}
	return seen, nil
}

// scanKeys reads the keys of a database with SCAN, and calls a function with each
// group of keys. If match is not empty, the keys must match that pattern. If
// kind is not None, they must have that type.
func scanKeys(ctx context.Context, client *redis.Client, match string, kind rdb.Kind, pace *pace, each func([]string) error) error {
	typeName := ""
	if kind != rdb.None {
		typeName = kind.String()
	}
	for cursor := uint64(0); ; {
		if err := pace.checkLoad(ctx); err != nil {
			return err
		}
		began := time.Now()
		keys, next, err := client.ScanType(ctx, cursor, match, pace.keys(), typeName).Result()
		if err == nil && len(keys) > 0 {
			err = each(keys)
		}
		if err != nil {
			return err
		}
		cursor = next
		if cursor == 0 {
			return nil
		}
		if err := pace.rest(ctx, time.Since(began)); err != nil {
			return err
		}
	}
}
