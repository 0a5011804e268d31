package moves

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
	"slotbench/scripts/trials.d/trial/ledger"
)

const (
	doubleFault = "double fault" // the name of the case
	// doubleClusters is the number of clusters that run at once. They mostly wait.
	doubleClusters = 16
	// idlePause is the interval of writes and checks after the faults.
	idlePause = 200 * time.Millisecond
	// movingTag is a hash tag of slot 0.
	movingTag = "{06S}"
)

// runDoubles runs rounds in which both nodes of a handover fail.
func (r *movesRow) runDoubles(ctx context.Context, o movesOptions) error {
	var begun atomic.Int64
	all := make([]double, min(o.double, doubleClusters))
	err := trial.Go(ctx, len(all), func(ctx context.Context, i int) error {
		d := &all[i]
		proxy, err := tcpproxy.Listen("", tcpproxy.Options{OnConnect: d.wire.watch})
		if err != nil {
			return err
		}
		defer proxy.Close()
		_, port, _ := net.SplitHostPort(proxy.Addr())
		server := r.cluster.commands[ours]
		proxied := slices.Concat(server, []string{"--cluster-announce-port", port})
		d.cluster = &movesCluster{commands: map[string][]string{ours: server, "proxied": proxied}, fsync: o.fsync}
		defer d.cluster.nodes.Close()
		if err := d.cluster.form(ctx, ours, "proxied", ours); err != nil {
			return err
		}
		proxy.SetTarget(d.cluster.nodes[1].Addr)
		for n := begun.Add(1); n <= int64(o.double); n = begun.Add(1) {
			d.random = rand.New(rand.NewPCG(o.seed, uint64(n)))
			d.rounds++
			story, err := d.play(ctx, proxy.Addr())
			if ctx.Err() != nil {
				d.rounds--
				return nil
			}
			say("  %3d: %s", n, story)
			if err != nil {
				d.broken++
				return fmt.Errorf("round %d: %w\n%s\n%s", n, err, d.cluster.nodes[0].Explain(), d.cluster.nodes[1].Explain())
			}
		}
		return nil
	}).Wait()
	for i := range all {
		r.add(&all[i].movesRow)
	}
	return errors.Join(err, ctx.Err())
}

// double is a cluster that suffers double faults. The source and the target each have
// a writer that ignores redirects, so it finds any time at which both serve the slots.
type double struct {
	movesRow
	wire         tripwire
	lists        [2]ledger.Entries // by node
	acknowledged atomic.Int64
	struck       atomic.Bool // both faults of the round have begun
}

// outage is the fault of one node.
type outage struct {
	node   int
	signal syscall.Signal
	length time.Duration
}

func (o outage) String() string {
	how := map[syscall.Signal]string{syscall.SIGKILL: "killed", syscall.SIGSTOP: "stopped"}[o.signal]
	return fmt.Sprintf("%s %s for %.1f s", []string{"source", "target"}[o.node], how, o.length.Seconds())
}

// draw returns an outage of each node, in the order of their beginnings. One is short,
// so that its node has time to serve while the other is away.
func (d *double) draw() (both [2]outage) {
	signals := []syscall.Signal{syscall.SIGKILL, syscall.SIGKILL, syscall.SIGSTOP}
	first := d.random.IntN(2)
	for i := range both {
		both[i] = outage{(first + i) % 2, signals[d.random.IntN(len(signals))], trial.RandomDuration(d.random, time.Second)}
	}
	both[d.random.IntN(2)].length = trial.RandomDuration(d.random, longestDowntime)
	return both
}

// play runs one round, and describes it. It returns an error if the cluster does not recover.
func (d *double) play(ctx context.Context, proxy string) (story string, err error) {
	word, outages := handoverWords[d.random.IntN(len(handoverWords))], d.draw()
	story = fmt.Sprintf("at %s, %s, %s", word, outages[0], outages[1])
	if err := d.prepare(ctx, proxy); err != nil {
		return story, err
	}
	writers := trial.Go(ctx, len(d.lists), d.write)
	if err = d.strike(ctx, word, outages); err == nil {
		limited, cancel := context.WithTimeout(ctx, movesWholeLimit)
		defer cancel()
		err = await.Until(limited, idlePause, func(context.Context) error { return d.cluster.whole() })
	}
	if err := errors.Join(err, writers.Stop()); err != nil {
		return story, err
	}
	outcome, err := d.check(ctx)
	return story + "; " + outcome, err
}

// prepare empties the lists, and waits until the source knows the proxy. In half of the
// rounds, all nodes know the target's epoch before the handover, as they do after a long copy.
func (d *double) prepare(ctx context.Context, proxy string) error {
	d.lists = [2]ledger.Entries{}
	d.acknowledged.Store(0)
	d.struck.Store(false)
	source, target := d.cluster.nodes[0], d.cluster.nodes[1]
	err := source.Tell("FLUSHALL")
	if d.random.IntN(2) == 0 {
		err = errors.Join(err, target.Tell("CLUSTER", "BUMPEPOCH"), target.Tell("PUBLISH", "every message", "has the epoch"))
	}
	if err != nil {
		return err
	}
	return trial.Await(ctx, movesWholeLimit, func() error {
		view, err := trial.View(source.Addr)
		if p, _ := view.Primary(target.Node.ID); err == nil && p.Addr() != proxy {
			return errors.New("the source does not learn the target's new port")
		}
		return err
	})
}

// strike starts the move. The first outage begins while the message with the word is on
// its way, and the second a moment later. strike returns when both have ended.
func (d *double) strike(ctx context.Context, word string, outages [2]outage) error {
	begin := func(o outage) error { return d.cluster.nodes[o.node].Signal(ctx, o.signal) }
	started, tripped := make(chan struct{}), make(chan error, 1)
	d.wire.armed.Store(&trip{word, func() {
		<-started
		tripped <- begin(outages[0])
	}})
	_, err := d.startMigration(0, 1)
	close(started)
	if err != nil {
		return err
	}
	select {
	case err = <-tripped:
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(movesWholeLimit):
		return fmt.Errorf("the migration has not sent %s", word)
	}
	if err := errors.Join(err, await.Pause(ctx, trial.RandomDuration(d.random, longestTakeover)), begin(outages[1])); err != nil {
		return err
	}
	d.struck.Store(true)
	return trial.Go(ctx, len(outages), func(_ context.Context, i int) error {
		o, node := outages[i], d.cluster.nodes[outages[i].node]
		err := await.Pause(ctx, o.length)
		if o.signal == syscall.SIGSTOP { // even after an interruption, since a writer waits for its answer
			return errors.Join(err, node.Signal(context.WithoutCancel(ctx), syscall.SIGCONT))
		}
		return errors.Join(err, node.Restart(ctx))
	}).Wait()
}

func listOf(node int) string { return movingTag + strconv.Itoa(node) }

// write appends to a node's list, at that node, until ctx ends.
func (d *double) write(ctx context.Context, node int) error {
	for n := 1; ctx.Err() == nil; n++ {
		if c, err := resp.Dial(d.cluster.nodes[node].Addr); err == nil {
			entry := strconv.Itoa(n) + ":"
			switch reply := c.Send([]string{"RPUSH", listOf(node), entry})[0]; {
			case c.Err != nil:
				d.lists[node].Record(entry, false)
			case reply.Kind != resp.Error:
				d.lists[node].Record(entry, true)
				d.acknowledged.Add(1)
			}
			_ = c.Close()
		}
		pause := writePause
		if d.struck.Load() {
			pause = idlePause
		}
		_ = await.Pause(ctx, pause) // the loop tests ctx
	}
	return nil
}

// check counts the faults in the lists at the slots' owner, and moves the slots back.
func (d *double) check(ctx context.Context) (outcome string, err error) {
	owners, err := trial.Owners(d.cluster.nodes[0].Addr)
	if err != nil {
		return "", err
	}
	owner, outcome, round := 0, "stayed", movesRow{stayed: 1}
	if owners[0] == d.cluster.nodes[1].Node.ID {
		owner, outcome, round = 1, "moved", movesRow{moved: 1}
	}
	defer d.add(&round)
	for node := range d.lists {
		reply, err := trial.Ask(d.cluster.nodes[owner].Addr, "LRANGE", listOf(node), "0", "-1")
		if err = errors.Join(err, reply.Err()); err != nil {
			return outcome, err
		}
		lost, duplicated, _ := d.lists[node].Check(trial.Texts(reply))
		round.add(&movesRow{lost: lost, duplicated: duplicated})
	}
	outcome += fmt.Sprintf("; %d lost, %d duplicated of %d writes", round.lost, round.duplicated, d.acknowledged.Load())
	if _, err = d.cluster.awaitNoStrayKeys(ctx); err == nil && owner == 1 {
		_, err = d.move(ctx, 1, 0)
	}
	return outcome, err
}
