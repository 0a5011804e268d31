package nodes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
)

// A key moves as a whole, and during that time neither of its two nodes serves
// other commands. If it takes too long, the other nodes mark both as failed,
// and replicas replace them. Such big keys are not moved.
const (
	BigKeyBytes          = 8 << 20              // smallest size of a big key; smaller keys are not examined
	maxExaminedKeys      = 100_000              // maximum number of keys examined per slot
	bigKeyTimeoutDivisor = 3                    // moving a key may take at most cluster-node-timeout divided by this number, since nodes ping each other twice per timeout
	usualTimeout         = 15 * time.Second     // assumed cluster-node-timeout if a server does not report it
	bigKeyElements       = 10_000               // number of elements that are read to measure the server's speed
	bigKeyReads          = 3                    // number of measurements; the fastest is used, since noise only adds time
	bigKeyFactor         = 2                    // time to move an element, divided by the time to read it
	bigKeyByteNanos      = 10 * time.Nanosecond // transfer time per byte on a 1 Gbit/s network
	bigKeyPendingTime    = 3 * time.Microsecond // time to move a pending entry of a stream; 2.2 to 2.5 µs were measured
)

// BigKey is a key that cannot be moved, because its nodes would not serve other
// commands for too long.
type BigKey struct {
	Key      string
	Slot     slot.Slot
	Node     string // address of the node
	Kind     string
	Elements int64  // 0 for a string
	Pending  uint64 // the entries of a stream that its groups have not acknowledged
	Bytes    int64
	Takes    time.Duration // estimated time to move it
	Timeout  time.Duration // the node's cluster-node-timeout
}

// String returns a sentence that names the key and explains why it cannot be
// moved.
func (g BigKey) String() string {
	what := g.Kind
	if g.Elements > 0 {
		what += " with " + human.Counted(g.Elements, "element")
	}
	if g.Pending > 0 {
		what += " with " + human.Count(g.Pending) + " pending entries"
	}
	return fmt.Sprintf("slot %d has the key %s, a %s of %s: while it moved, %s would not answer for about %s, too close to its cluster-node-timeout of %s, after which a replica takes over",
		g.Slot, strconv.Quote(g.Key), what, human.Bytes(g.Bytes), g.Node, human.Seconds(g.Takes.Seconds()), human.Seconds(g.Timeout.Seconds()))
}

// NeededTimeout returns the shortest cluster-node-timeout at which a key may move that
// blocks its nodes for the given time.
func NeededTimeout(takes time.Duration) time.Duration { return takes * bigKeyTimeoutDivisor }

// BigKeys returns the keys in the given slots that are too large to move, the
// largest first.
func (n *Nodes) BigKeys(ctx context.Context, slots []slot.Slot) ([]BigKey, error) {
	return n.BigKeysAt(ctx, slots, 0)
}

// BigKeysAt is BigKeys for nodes that had the given cluster-node-timeout. With 0, each
// node's own applies.
func (n *Nodes) BigKeysAt(ctx context.Context, slots []slot.Slot, timeout time.Duration) ([]BigKey, error) {
	topology, err := n.Topology(ctx)
	if err != nil {
		return nil, err
	}
	var found []BigKey
	for owner, slots := range byOwner(topology, slots) {
		databases, err := n.node(owner).databases(ctx)
		if err != nil {
			databases = []int{0} // slots of such a node move only atomically
		}
		for _, db := range databases {
			if n.node(owner).reach(ctx, db) != nil {
				continue // likewise
			}
			bigKeys, err := n.node(owner).in(db).bigKeys(ctx, slots, timeout)
			if err != nil {
				return nil, err
			}
			found = append(found, bigKeys...)
		}
	}
	slices.SortFunc(found, func(a, b BigKey) int {
		return cmp.Or(cmp.Compare(b.Takes, a.Takes), cmp.Compare(a.Slot, b.Slot), strings.Compare(a.Key, b.Key))
	})
	return found, nil
}

// refuseBigKeys returns an error if a slot in moves contains a key that is too
// large to move.
func (n *Nodes) refuseBigKeys(ctx context.Context, moves []targets.Move, sizes map[slot.Slot]targets.SlotSize) error {
	var slots []slot.Slot
	for _, move := range moves {
		if size, known := sizes[move.Slot]; !known || size.LargestBytes >= BigKeyBytes {
			slots = append(slots, move.Slot)
		}
	}
	if len(slots) == 0 {
		return nil
	}
	bigKeys, err := n.BigKeys(ctx, slots)
	if err != nil || len(bigKeys) == 0 {
		return err
	}
	return fmt.Errorf("migrate: nothing was moved: %s; leave slot %d where it is, or raise cluster-node-timeout on all nodes during the move", bigKeys[0], bigKeys[0].Slot)
}

// bigKeys returns the keys in the given slots of a node that are too large to
// move.
func (n node) bigKeys(ctx context.Context, slots []slot.Slot, timeout time.Duration) (found []BigKey, err error) {
	asked := false
	for part := range slices.Chunk(slots, sizedAtOnce) {
		large, err := n.largeKeysIn(ctx, part)
		if err != nil {
			return nil, err
		}
		for _, g := range large {
			if !asked {
				if n.servesDuringMigrate(ctx) {
					return nil, nil
				}
				timeout = cmp.Or(timeout, n.nodeTimeout(ctx))
				asked = true
			}
			g.Node, g.Timeout = n.Addr(), timeout
			if g.Takes, err = n.timeToMove(ctx, &g); err != nil {
				return nil, err
			}
			if NeededTimeout(g.Takes) > timeout {
				found = append(found, g)
			}
		}
	}
	return found, nil
}

// largeKeysIn is largeKeys for the keys of some slots, which share their round trips.
func (n node) largeKeysIn(ctx context.Context, slots []slot.Slot) ([]BigKey, error) {
	answers, err := n.listKeys(ctx, slots, maxExaminedKeys)
	if err != nil {
		return nil, err
	}
	keys := make([][]string, len(slots))
	for i, answer := range answers {
		if keys[i], err = n.listedKeys(answer, slots[i]); err != nil {
			return nil, err
		}
	}
	large, err := n.largeKeys(ctx, slices.Concat(keys...))
	for i, g := range large {
		large[i].Slot = slots[slices.IndexFunc(keys, func(own []string) bool { return slices.Contains(own, g.Key) })]
	}
	return large, err
}

// largeKeys returns the keys whose size is at least BigKeyBytes.
func (n node) largeKeys(ctx context.Context, keys []string) (large []BigKey, err error) {
	for part := range slices.Chunk(keys, maxPipeline) {
		answers, err := n.memoryOf(ctx, part)
		if err != nil {
			return nil, err
		}
		for i, answer := range answers {
			if bytes, err := answer.Int64(); err == nil && bytes >= BigKeyBytes { // an error means that the key is gone, or that MEMORY USAGE is not allowed
				large = append(large, BigKey{Key: part[i], Bytes: bytes})
			}
		}
	}
	return large, nil
}

// memoryOf asks a node for the memory usage of each key.
func (n node) memoryOf(ctx context.Context, keys []string) ([]*redisclient.Reply, error) {
	return forEach(ctx, n, keys, func(key string) []any { return []any{"MEMORY", "USAGE", key} })
}

// NodeTimeout returns a node's cluster-node-timeout, or the default if it does not tell.
func (n *Nodes) NodeTimeout(ctx context.Context, i int) time.Duration {
	return n.node(i).nodeTimeout(ctx)
}

func (n node) nodeTimeout(ctx context.Context) time.Duration {
	text, _ := n.setting(ctx, product.NodeTimeoutSetting)
	return TimeoutOrDefault(text)
}

// TimeoutOrDefault returns the value of cluster-node-timeout, or the default if text holds none.
func TimeoutOrDefault(text string) time.Duration {
	return cmp.Or(product.ParseNodeTimeout(text), usualTimeout)
}

// bigKeyCommands holds two commands for each type of key: one returns the number
// of elements, the other reads some of them. Lists and streams are not in this
// map. Servers send their elements in packed form, like strings, so that only
// their size matters.
var bigKeyCommands = map[string]struct{ length, scan string }{
	"hash": {"HLEN", "HSCAN"},
	"set":  {"SCARD", "SSCAN"},
	"zset": {"ZCARD", "ZSCAN"},
}

// timeToMove estimates how long it takes to move a key. To do so, it measures
// how long the node needs to read some of the key's elements.
func (n node) timeToMove(ctx context.Context, g *BigKey) (time.Duration, error) {
	answers, err := n.pipeline(ctx, CallTimeout, [][]any{{"TYPE", g.Key}})
	if err != nil {
		return 0, err
	}
	g.Kind, _ = answers[0].Text()
	takes := time.Duration(g.Bytes) * bigKeyByteNanos
	if g.Kind == "stream" { // MEMORY USAGE may count its pending entries with more or less than their time
		err := n.countPending(ctx, g)
		return max(takes, time.Duration(g.Pending)*bigKeyPendingTime), err
	}
	how, known := bigKeyCommands[g.Kind]
	if !known {
		return takes, nil
	}
	if answers, err = n.pipeline(ctx, CallTimeout, [][]any{{how.length, g.Key}}); err != nil {
		return 0, err
	}
	g.Elements, _ = answers[0].Int64()
	reads := make([]time.Duration, bigKeyReads)
	for i := range reads {
		began := time.Now()
		if _, err := n.pipeline(ctx, CallTimeout, [][]any{{how.scan, g.Key, 0, "COUNT", bigKeyElements}}); err != nil {
			return 0, err
		}
		reads[i] = time.Since(began)
	}
	return takes + time.Duration(float64(slices.Min(reads))*bigKeyFactor*float64(g.Elements)/bigKeyElements), nil
}

// countPending sets the pending entries of a stream. They stay 0 if the node refuses to tell them.
func (n node) countPending(ctx context.Context, g *BigKey) error {
	answers, err := n.pipeline(ctx, CallTimeout, [][]any{{"XINFO", "GROUPS", g.Key}})
	if err != nil {
		return err
	}
	groups, _ := answers[0].Slice()
	for _, group := range groups {
		g.Pending += redisclient.NumberIn(group, "pending")
	}
	return nil
}
