package moves

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// The cluster of the trial of late messages. Each primary begins with some of the slots that
// travel, and has others that never move.
const (
	latePrimaries   = 3
	lateSlots       = 24
	lateKeysPerSlot = 5
	lateNodeTimeout = 4 * time.Second
	busPortOffset   = 10000
)

var lateOwners = []string{"0-7 24-5460", "8-15 5461-10921", "16-23 10922-16383"}

// lateRow counts what has happened to the moves of one server and strategy.
type lateRow struct {
	server   string
	strategy targets.Strategy

	moves, slots int
	failed       int // moves that ended with an error
	lostKeys     int
	silentLosses int // moves that lost keys without an error
}

// tryLateBus runs all rows at once, since they mostly wait.
func tryLateBus(ctx context.Context, o movesOptions) error {
	var rows []*lateRow
	for server := range strings.SplitSeq(o.servers, ",") {
		if trial.Server(server) == nil {
			return fmt.Errorf("there is no server for %s: install one with scripts/peers", server)
		}
		rows = append(rows, &lateRow{server: server, strategy: targets.KeyByKey})
		if server == redis8 || server == valkey {
			rows = append(rows, &lateRow{server: server, strategy: targets.Atomic})
		}
	}
	err := fanout.AtMost(len(rows), rows, func(i int, r *lateRow) error {
		random := rand.New(rand.NewPCG(o.seed, uint64(i)))
		for r.moves < o.late {
			if err := r.useCluster(ctx, random, o.late); err != nil {
				return fmt.Errorf("%s, %s: %w", r.server, r.strategy, err)
			}
		}
		return nil
	})
	table := trial.NewTable("server\tstrategy\tmoves\tslots\tfailed\tlost keys\tlosses without an error")
	for _, r := range rows {
		table.Row("%s\t%s\t%d\t%d\t%d\t%d\t%d", r.server, r.strategy, r.moves, r.slots, r.failed, r.lostKeys, r.silentLosses)
	}
	table.Print()
	if slices.ContainsFunc(rows, func(r *lateRow) bool { return r.failed+r.lostKeys > 0 }) {
		return errors.Join(err, errors.New("keys were lost, or moves failed"))
	}
	return err
}

// useCluster makes moves on a new cluster, until the row has enough or one goes wrong.
func (r *lateRow) useCluster(ctx context.Context, random *rand.Rand, enough int) error {
	c := &lateCluster{lateness: lateness{seed: random.Uint64()}}
	defer c.close()
	if err := c.form(ctx, trial.Server(r.server)); err != nil {
		return err
	}
	c.active.Store(true)
	mover := nodesOf(c.nodes[:latePrimaries])
	defer func() { _ = mover.Close() }()
	var moves []targets.Move
	var failure error
	for lost := 0; r.moves < enough && failure == nil && lost == 0; {
		if random.IntN(2) == 0 { // another program knows nothing of the earlier moves
			_ = mover.Close()
			mover = nodesOf(c.nodes[:latePrimaries])
		}
		moves = c.nextMoves(random, moves)
		_, failure = mover.Migrate(ctx, moves, targets.Migration{Strategy: r.strategy, Sizes: small, Parallel: random.IntN(2) == 0})
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		r.moves++
		r.slots += len(moves)
		var err error
		if lost, err = c.missingKeys(); err != nil {
			return err
		}
	}
	c.active.Store(false)
	if err := await.Pause(ctx, 4*mostLateness); err != nil { // for what is still under way, and for the answers to it
		return err
	}
	lost, err := c.missingKeys()
	r.lostKeys += lost
	if failure != nil {
		r.failed++
	} else if lost > 0 {
		r.silentLosses++
	}
	if failure != nil || lost > 0 {
		fmt.Fprintf(os.Stderr, "%s, %s, move %d: %d keys lost; error: %v\n", r.server, r.strategy, r.moves, lost, failure)
	}
	return err
}

// lateCluster is a cluster whose nodes reach each other's bus ports through proxies.
type lateCluster struct {
	lateness
	nodes   trial.Servers // the primaries, and then a replica of each
	proxies []*tcpproxy.Proxy
	owners  [lateSlots]int // as the moves intend them
}

func (c *lateCluster) close() {
	c.nodes.Close()
	for _, p := range c.proxies {
		p.Close()
	}
}

// form starts the nodes, and writes the keys.
func (c *lateCluster) form(ctx context.Context, command []string) error {
	for range 2 * latePrimaries {
		n, err := c.nodes.Start(ctx, command, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0",
			"--cluster-node-timeout", strconv.FormatInt(lateNodeTimeout.Milliseconds(), 10))
		if err != nil {
			return err
		}
		proxy, err := c.proxy(net.JoinHostPort(trial.Host, strconv.Itoa(n.Node.Port+busPortOffset)))
		if err != nil {
			return err
		}
		c.proxies = append(c.proxies, proxy)
		if err := n.Tell("CONFIG", "SET", "cluster-announce-bus-port", strconv.Itoa(slot.NodeAt(proxy.Addr()).Port)); err != nil {
			return err
		}
	}
	if err := c.nodes.Form(ctx, lateOwners...); err != nil {
		return err
	}
	for i, replica := range c.nodes[latePrimaries:] {
		if err := replica.Tell("CLUSTER", "REPLICATE", c.nodes[i].Node.ID); err != nil {
			return err
		}
	}
	if err := trial.Await(ctx, movesWholeLimit, c.isReady); err != nil {
		return err
	}
	for s := range lateSlots {
		c.owners[s] = s / (lateSlots / latePrimaries)
		for i := range lateKeysPerSlot {
			if err := c.nodes[c.owners[s]].Tell("SET", fmt.Sprintf("{%s}%d", nodes.SlotTags()[s], i), "value"); err != nil {
				return err
			}
		}
	}
	return nil
}

// isReady returns an error unless all nodes use the proxies, and know the replica of each primary.
func (c *lateCluster) isReady() error {
	for _, asked := range c.nodes {
		view, err := trial.View(asked.Addr)
		if err != nil {
			return err
		}
		for i, n := range c.nodes {
			if view.Statuses[n.Node.ID].BusPort != slot.NodeAt(c.proxies[i].Addr()).Port {
				return fmt.Errorf("%s does not use the proxy of %s", asked.Addr, n.Addr)
			}
			if replica, _ := view.Replica(n.Node.ID); i >= latePrimaries && replica.Of != c.nodes[i-latePrimaries].Node.ID {
				return fmt.Errorf("%s does not know the primary of %s", asked.Addr, n.Addr)
			}
		}
	}
	return errors.Join(lists.Map(c.nodes[latePrimaries:], func(n *trial.Instance) error { return n.Shows("master_link_status:up") })...)
}

// nextMoves returns the reverse of the last moves, or else up to three pairs of nodes with a few
// slots each. The destination of a pair is the source of the next.
func (c *lateCluster) nextMoves(random *rand.Rand, last []targets.Move) (moves []targets.Move) {
	if random.IntN(2) == 0 {
		moves = lists.Map(last, func(m targets.Move) targets.Move { return targets.Move{Slot: m.Slot, From: m.To, To: m.From} })
	}
	for len(moves) == 0 {
		from := random.IntN(latePrimaries)
		for range 1 + random.IntN(3) {
			to := (from + 1 + random.IntN(latePrimaries-1)) % latePrimaries
			free := slices.DeleteFunc(random.Perm(lateSlots), func(s int) bool {
				return c.owners[s] != from || slices.ContainsFunc(moves, func(m targets.Move) bool { return int(m.Slot) == s })
			})
			for _, s := range free[:min(len(free), 1+random.IntN(4))] {
				moves = append(moves, targets.Move{Slot: slot.Slot(s), From: from, To: to})
			}
			from = to
		}
	}
	for _, m := range moves {
		c.owners[m.Slot] = m.To
	}
	return moves
}

// missingKeys returns the number of keys that no primary holds.
func (c *lateCluster) missingKeys() (int, error) {
	held := map[string]bool{}
	for _, n := range c.nodes[:latePrimaries] {
		keys, err := trial.Ask(n.Addr, "KEYS", "*")
		if err != nil {
			return 0, err
		}
		for _, key := range trial.Texts(keys) {
			held[key] = true
		}
	}
	return lateSlots*lateKeysPerSlot - len(held), nil
}
