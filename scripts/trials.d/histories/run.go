package histories

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
	"slotbench/targets/reference"
)

// historiesOptions holds the flags.
type historiesOptions struct {
	server  string
	control string        // how the nodes agree: gossip or raft
	length  time.Duration // 0: until all rounds are done
	rounds  int           // rounds of events; 0: as many as fit into length
	seed    uint64
	clients int
	keys    int // every second key is a counter
	kill    bool
	wait    bool
	lag     time.Duration
	// strategy is the way in which slots move. "" and "both" stand for all
	// strategies in turn.
	strategy string
	planted  string // the name of the fault to build into the server; "": none
	// nodeTimeout must be long enough that no replica takes over by itself on a
	// busy machine.
	nodeTimeout time.Duration
}

// strategies returns the strategies to use in turn, or nil if the name is
// unknown.
func (o historiesOptions) strategies() []targets.Strategy {
	switch o.strategy {
	case "", "both":
		return []targets.Strategy{targets.KeyByKey, targets.Atomic}
	case string(targets.KeyByKey), string(targets.Atomic):
		return []targets.Strategy{targets.Strategy(o.strategy)}
	}
	return nil
}

// historiesRun starts a cluster, runs clients and events on it, and checks the
// histories.
func historiesRun(ctx context.Context, o historiesOptions, out io.Writer) error {
	consensus := o.control == "raft"
	cluster, err := reference.Launch(ctx, reference.Options{
		Command: []string{o.server}, Nodes: 3, Replicas: 1, Gossip: !consensus, Consensus: consensus, Partitions: o.lag > 0 || consensus,
		Args: append(peer.LoopArgs(), "--cluster-node-timeout", strconv.FormatInt(o.nodeTimeout.Milliseconds(), 10)),
	})
	if err != nil {
		return err
	}
	defer func() { _ = cluster.Close(context.WithoutCancel(ctx)) }()

	about, err := cluster.Describe(ctx)
	if err != nil {
		return err
	}
	if peer.Loops() > 0 {
		info, err := trial.Info(cluster.Access().Addrs[0])
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "%d event loops are active on a node\n", info.Int("active_event_loops"))
	}
	strategies := o.strategies()
	if len(strategies) > 1 { // use only the strategies that the server supports
		strategies = about.Can.Strategies
	}
	began := time.Now()
	e := &events{cluster: cluster, random: rand.New(rand.NewPCG(o.seed, 0)), keys: o.keys, began: began, lag: o.lag, strategies: strategies, partitions: consensus,
		say: func(format string, args ...any) { fmt.Fprintf(out, format+"\n", args...) }}
	if err := e.noteOwners(ctx, 0); err != nil {
		return err
	}
	working, end := context.WithCancel(ctx)
	eventsEnded := make(chan error, 1)
	go func() {
		defer end()
		var err error
		for n := 0; err == nil && working.Err() == nil && (n < o.rounds || time.Since(began) < o.length); n++ {
			err = e.round(ctx, o.kill)
		}
		eventsEnded <- err
	}()
	histories, err := o.runClients(working, began, cluster.Access().Addrs)
	end()
	if err := errors.Join(err, <-eventsEnded, ctx.Err()); err != nil {
		return err
	}
	if err := o.readAll(ctx, began, cluster.Access().Addrs, histories); err != nil {
		return err
	}
	fmt.Fprintf(out, "%d slots moved, %d failovers by command, %d kills\n", e.moved, e.failovers, len(e.kills))
	err = historiesReport(out, histories, e.kills)
	if !reportOwners(out, histories, e.owners) {
		err = errBroken
	}
	return err
}
