package preflight

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/redis/walk"
	"slotbench/targets/admin"
	"slotbench/targets/nodes"
)

// The limits for finding out whether the names of a run's keys are in use.
const (
	quickScanKeys  = 20_000  // keys that any check may scan on each node, which takes it about 20 ms
	firstPagesKeys = 100_000 // keys of earlier runs, among which a check looks for another
	keysAtOnce     = 4000    // names in the pipelines to all nodes
	stampedFields  = 64      // fields of a hash whose stamps are read
)

// keyNames describes the keys that a run may change.
type keyNames struct {
	// each calls visit with every key that can be listed, until it returns false.
	each       func(ctx context.Context, visit func(key []byte) bool) error
	beginnings []string // of the other keys
	scanFirst  int64    // a scan of this many keys is cheaper than asking for each
}

// finder looks for a key of somebody else's on the primaries. Its methods return a
// nil key if there is none.
type finder struct {
	topology *slot.Topology
	clients  []*walk.Walker
	scanned  bool // find has needed a scan without a limit

	isOwn     func(key string) bool // nil: no name makes a key the run's own
	ownStamps bool                  // a key whose value has a stamp is the run's own
}

func newFinder(target targetstate.Target, pace walk.Options) *finder {
	t, access := target.Topology, target.Cluster.Access()
	pace.Nodes = len(t.Nodes)
	return &finder{topology: t, clients: lists.Map(t.Nodes, func(node slot.Node) *walk.Walker {
		return walk.New(redisclient.New(nodes.ClientOptions(access, node)), pace)
	})}
}

func (f *finder) close() {
	_ = errors.Join(lists.Map(f.clients, (*walk.Walker).Close)...) // a failure to close does not matter
}

// find returns a key that has one of the names. All names begin with prefix.
func (f *finder) find(ctx context.Context, prefix string, names keyNames) known.Value[*string] {
	if !f.ownStamps { // otherwise many keys have the prefix, and each would be read twice
		if found, err := f.scan(ctx, prefix, max(quickScanKeys, names.scanFirst)); err == nil && found == nil {
			return known.Is(found)
		}
	}
	found, unasked := f.ask(ctx, names)
	beginnings := names.beginnings
	if unasked != nil {
		beginnings = []string{prefix}
	}
	for _, beginning := range beginnings {
		if found != nil {
			break
		}
		f.scanned = true
		var err error
		if found, err = f.scan(ctx, beginning, 0); err != nil && unasked != nil {
			return known.Not[*string](fmt.Errorf("%w; %w", unasked, err))
		} else if err != nil {
			return known.Not[*string](err)
		}
	}
	return known.Is(found)
}

// errFound ends the search on a node.
var errFound = errors.New("a key was found")

// search calls look for all primaries, and returns the key of the first that has found one.
func (f *finder) search(ctx context.Context, look func(node int) (*string, error)) (*string, error) {
	keys, err := fanout.Map(ctx, f.topology.Nodes, fanout.NoTimeout, func(_ context.Context, i int, node slot.Node) (*string, error) {
		found, err := look(i)
		if err != nil {
			err = fmt.Errorf("node %s: %w", node.Addr(), err)
		}
		return found, err
	})
	if found := cmp.Or(keys...); found != nil {
		return found, nil
	}
	return nil, fanout.First(err)
}

// scan returns a key with a beginning that SCAN finds. A lock does not count. limit is
// as in walk.Query.
func (f *finder) scan(ctx context.Context, beginning string, limit int64) (*string, error) {
	ctx, stopOthers := context.WithCancel(ctx)
	defer stopOthers()
	return f.search(ctx, func(node int) (found *string, err error) {
		if f.topology.Nodes[node].Away {
			return nil, nil
		}
		err = f.clients[node].Scan(ctx, walk.Query{Match: keyspace.Beginning(beginning), Limit: limit}, func(keys []string) (err error) {
			keys = slices.DeleteFunc(keys, func(key string) bool { return !strings.HasPrefix(key, beginning) || admin.IsLock([]byte(key)) })
			if found, err = f.firstForeign(ctx, node, keys); found != nil {
				stopOthers()
				return errFound
			}
			return err
		})
		return found, err
	})
}

// ask returns one of the listed names that exists on its owner. Any error, also a
// redirect, leaves that open.
func (f *finder) ask(ctx context.Context, names keyNames) (found *string, err error) {
	batches := make([]redisclient.Batch, len(f.clients))
	send := func(node int) (*string, error) {
		batch := batches[node]
		batches[node] = nil
		if failed := cmp.Or(f.clients[node].Send(ctx, batch), batch.Err()); failed != nil {
			return nil, fmt.Errorf("EXISTS: %w", failed)
		}
		var existing []string
		for _, answer := range batch {
			if count, _ := answer.Int64(); count > 0 {
				existing = append(existing, fmt.Sprint(answer.Args()[1]))
			}
		}
		return f.firstForeign(ctx, node, existing)
	}
	asked := 0
	unlisted := names.each(ctx, func(key []byte) bool {
		if owner := f.topology.Owner(f.topology.Count().Of(key)); owner != slot.NoOwner {
			batches[owner].Add("EXISTS", string(key))
		}
		if asked++; asked%keysAtOnce == 0 && err == nil && found == nil {
			found, err = f.search(ctx, send)
		}
		return err == nil && found == nil
	})
	if err == nil && found == nil {
		found, err = f.search(ctx, send)
	}
	return found, errors.Join(unlisted, err)
}

// firstForeign returns the first of a node's keys that is not the run's own.
func (f *finder) firstForeign(ctx context.Context, node int, keys []string) (*string, error) {
	if f.isOwn != nil {
		keys = slices.DeleteFunc(keys, f.isOwn)
	}
	if len(keys) == 0 {
		return nil, nil
	}
	if !f.ownStamps {
		return &keys[0], nil
	}
	var starts redisclient.Batch
	for _, key := range keys {
		starts.Add("GETRANGE", key, 0, request.StampBytes-1)
	}
	if err := f.clients[node].Send(ctx, starts); err != nil {
		return nil, err
	}
	for i, key := range keys {
		start, err := starts[i].Text()
		values := []string{start}
		if redisclient.HasCode(err, "WRONGTYPE") {
			values = someElements(ctx, f.clients[node], key)
			if ctx.Err() != nil { // the missing values say nothing about this key
				return nil, ctx.Err()
			}
		}
		unstamped := func(value string) bool {
			_, _, stamped := request.ReadStamp([]byte(value), []byte(key))
			return !stamped
		}
		if len(values) == 0 || slices.ContainsFunc(values, unstamped) {
			return &key, nil
		}
	}
	return nil, nil
}

// someElements returns the values of some fields of a hash, or both ends of a list. It
// returns none for other types, whose elements have no stamps, and after an error.
func someElements(ctx context.Context, client redisclient.Client, key string) (values []string) {
	var batch redisclient.Batch
	fields := batch.Add("HRANDFIELD", key, stampedFields, "WITHVALUES")
	ends := []*redisclient.Reply{batch.Add("LINDEX", key, 0), batch.Add("LINDEX", key, -1)}
	_ = client.Send(ctx, batch) // each reply has the error too
	pairs, _ := fields.StringSlice()
	for i := 1; i < len(pairs); i += 2 {
		values = append(values, pairs[i])
	}
	for _, end := range ends {
		if value, err := end.Text(); err == nil {
			values = append(values, value)
		}
	}
	return values
}
