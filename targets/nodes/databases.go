package nodes

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// A node of Valkey 9 may have several databases. A slot belongs to a node in
// all of them, but COUNTKEYSINSLOT, GETKEYSINSLOT and MIGRATE see only the
// database of their connection. A node that loses a slot deletes its keys in
// every database.

// otherDatabases holds a node's clients for the databases after 0. Each has its
// own connections, so that no command can reach the wrong database.
type otherDatabases struct {
	none atomic.Bool // the node has said that it has only database 0

	options redisclient.Options // those of the client for database 0
	mu      sync.Mutex
	clients map[int]redisclient.Client
}

// client returns the client for a database.
func (o *otherDatabases) client(db int) redisclient.Client {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.clients[db] != nil {
		return o.clients[db]
	}
	options := o.options
	options.DB = db
	if o.clients == nil {
		o.clients = map[int]redisclient.Client{}
	}
	o.clients[db] = redisclient.New(options)
	return o.clients[db]
}

// close closes all connections to a node.
func (n node) close() error {
	n.others.mu.Lock()
	defer n.others.mu.Unlock()
	for _, client := range n.others.clients {
		_ = client.Close() // it fails only if it is closed already
	}
	return n.client.Close()
}

// in returns the node with a client for the given database.
func (n node) in(db int) node {
	if db != 0 && n.err == nil {
		n.client = n.others.client(db)
	}
	return n
}

// reach returns an error if the user cannot use a database of the node.
func (n node) reach(ctx context.Context, db int) error {
	if db == 0 {
		return nil
	}
	_, err := n.in(db).do(ctx, "SELECT", db)
	return err
}

// CheckDatabase returns an error if a node does not let the user work in the
// database of the options.
func (n *Nodes) CheckDatabase(ctx context.Context) error {
	return fanout.First(fanout.Each(ctx, n.all(), fanout.NoTimeout, func(ctx context.Context, _ int, node node) error {
		switch err := node.reach(ctx, n.options.DB); {
		case inspect.IsLastDatabase(err) && n.options.Cluster:
			return fmt.Errorf("the cluster has no database %d (Valkey has them from version 9 on, with cluster-databases): %w",
				n.options.DB, err)
		case inspect.IsLastDatabase(err):
			return fmt.Errorf("the server has no database %d: %w", n.options.DB, err)
		case err != nil:
			return fmt.Errorf("database %d: %w", n.options.DB, err)
		}
		return nil
	}))
}

// databases returns 0, followed by the other databases that hold keys. It fails
// if the node does not tell which these are.
func (n node) databases(ctx context.Context) ([]int, error) {
	if n.err != nil {
		return nil, n.err
	}
	if n.others.none.Load() {
		return []int{0}, nil
	}
	switch err := n.reach(ctx, 1); {
	case inspect.IsLastDatabase(err):
		n.others.none.Store(true)
		return []int{0}, nil
	case err != nil && !IsErrorReply(err):
		return nil, err
	}
	others, err := inspect.Keyspace(ctx, n.client).Others().Get()
	if err != nil {
		return nil, fmt.Errorf("node %s: cannot tell which databases hold keys: %w", n.Addr(), err)
	}
	return append([]int{0}, others...), nil
}

// CountInOtherDatabases works like CountKeys for the databases after 0, and adds
// them up.
func (n *Nodes) CountInOtherDatabases(ctx context.Context, i int, slots []slot.Slot) ([]int64, error) {
	counts := make([]int64, len(slots))
	return counts, n.node(i).addOtherDatabases(ctx, slots, counts)
}

// addOtherDatabases adds the keys of the databases after 0 to the counts of
// slots.
func (n node) addOtherDatabases(ctx context.Context, slots []slot.Slot, counts []int64) error {
	databases, err := n.databases(ctx)
	if err != nil {
		return err
	}
	for _, db := range databases[1:] {
		if err := n.reach(ctx, db); err != nil {
			return fmt.Errorf("cannot count the keys of database %d: %w", db, err)
		}
		more, err := n.in(db).countKeys(ctx, slots)
		if err != nil {
			return err
		}
		for i := range more {
			counts[i] += more[i]
		}
	}
	return nil
}

// countEverywhere returns the number of keys that a node holds in each of the
// slots, in all databases together.
func (n node) countEverywhere(ctx context.Context, slots []slot.Slot) ([]int64, error) {
	counts, err := n.countKeys(ctx, slots)
	if err != nil {
		return nil, err
	}
	return counts, n.addOtherDatabases(ctx, slots, counts)
}

func (n *Nodes) countEverywhere(ctx context.Context, i int, slots []slot.Slot) ([]int64, error) {
	return n.node(i).countEverywhere(ctx, slots)
}

// inventory is what a node holds of some slots, and which process said so.
type inventory struct {
	keys  []int64 // for each slot, in all databases together
	runID known.Value[string]
	later []*redisclient.Reply // to the commands that followed the counts
}

// inventory counts the keys of a few slots, and then sends further commands. It needs one
// round trip if the node has one database.
func (n node) inventory(ctx context.Context, slots []slot.Slot, further ...[]any) (inventory, error) {
	keys := make([]int64, len(slots))
	if err := n.addOtherDatabases(ctx, slots, keys); err != nil {
		return inventory{}, err
	}
	commands := slices.Concat([][]any{{"INFO", "server"}}, lists.Map(slots, countCommand), further)
	answers, err := n.pipeline(ctx, CallTimeout, commands)
	if err != nil {
		return inventory{}, err
	}
	info, counts, later := answers[0], answers[1:1+len(slots)], answers[1+len(slots):]
	inFirst, err := n.counted(counts, slots)
	if err != nil {
		return inventory{}, err
	}
	for i := range keys {
		keys[i] += inFirst[i]
	}
	text, _ := info.Text() // without INFO, the run id is unknown
	return inventory{keys, serverinfo.Parse(text).Text("run_id"), later}, nil
}

// checkDatabases returns an error if the slots have keys at one node in a
// database that cannot be used at the other.
func checkDatabases(ctx context.Context, from, to node, slots []slot.Slot) error {
	databases, err := from.databases(ctx)
	if err != nil {
		return err
	}
	for _, db := range databases[1:] {
		if err := from.reach(ctx, db); err != nil {
			return fmt.Errorf("slots move with their keys in all databases, but database %d is closed to this user; "+
				"allow it: %w", db, err)
		}
		counts, err := from.in(db).countKeys(ctx, slots)
		if err != nil {
			return err
		}
		for i, count := range counts {
			if count == 0 {
				continue
			}
			if err := to.reach(ctx, db); err != nil {
				return fmt.Errorf("slot %d has keys in database %d, which its destination cannot take (see cluster-databases): %w", slots[i], db, err)
			}
			break
		}
	}
	return nil
}

// ErrOtherDatabases refuses an atomic migration that could lose writes. Valkey 9.1 loses track of the
// selected database in one: the destination applies new writes to the last database of the snapshot,
// and its replicas store the slots' keys in the one that a client last wrote to, in whatever slot.
var ErrOtherDatabases = errors.New("an atomic migration by Valkey can then put keys into the wrong database: use the strategy key-by-key")

// CheckAtomic returns ErrOtherDatabases if a node of the moves reports keys outside database 0.
func (n *Nodes) CheckAtomic(ctx context.Context, moves []targets.Move) error {
	for _, b := range batches(moves) {
		for _, node := range []node{n.node(b.From), n.node(b.To)} {
			if databases, _ := node.databases(ctx); len(databases) > 1 {
				return fmt.Errorf("migrate: %s has keys in database %d, and %w", node.Addr(), databases[1], ErrOtherDatabases)
			}
		}
	}
	return nil
}

// isRefusal reports whether an error is, or passes on, a reply that begins with
// the given code.
func isRefusal(err error, code string) bool { return strings.Contains(err.Error(), code+" ") }
