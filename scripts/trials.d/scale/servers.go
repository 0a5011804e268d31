package scale

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

const (
	roundTrip = 50 * time.Millisecond
	meetEvery = 3 * time.Second
	formLimit = time.Minute
)

// distant returns a proxy that puts a server a round trip away.
func distant(addr string) (*tcpproxy.Proxy, error) {
	return tcpproxy.Listen(addr, tcpproxy.Options{Delay: roundTrip / 2})
}

// startFilled starts a server with strings.
func startFilled(ctx context.Context, all *trial.Servers, keys int) (*trial.Instance, error) {
	const step = 500_000 // each is answered within the timeout
	server, err := all.Start(ctx, trial.Server("redis7"), "--enable-debug-command", "yes")
	for made := 0; made < keys && err == nil; made += step {
		err = server.Tell("DEBUG", "POPULATE", strconv.Itoa(min(step, keys-made)), fmt.Sprint("user:", made/step))
	}
	return server, err
}

// startCluster starts an even cluster. The gossip of a hundred nodes would take all CPUs
// of a small machine, so they have a long node timeout, and each is introduced to all.
func startCluster(ctx context.Context, all *trial.Servers, nodes int) (*slot.Topology, error) {
	owners := slot.Even(slot.DefaultCount, make([]slot.Node, nodes))
	for i := range nodes {
		server, err := all.Start(ctx, trial.Server("redis7"), "--cluster-enabled", "yes", "--cluster-node-timeout", "600000")
		if err != nil {
			return nil, err
		}
		owned := owners.Owned(i)[0]
		err = trial.Fill(server.Addr, func(add func(...string)) {
			add("CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i+1))
			add("CLUSTER", "ADDSLOTSRANGE", fmt.Sprint(owned.First), fmt.Sprint(owned.Last))
		})
		if err := errors.Join(err, meet(server, (*all)[:i])); err != nil {
			return nil, err
		}
	}
	// A node believes the slots of another only when it knows it already, so they meet again.
	return owners, trial.Await(ctx, formLimit, func() error {
		if err := await.Pause(ctx, meetEvery); err != nil {
			return err
		}
		unformed := trial.Whole(all.Addrs())
		for i := 0; unformed != nil && i < nodes; i++ {
			unformed = errors.Join(unformed, meet((*all)[i], *all))
		}
		return unformed
	})
}

func meet(server *trial.Instance, others trial.Servers) error {
	return trial.Fill(server.Addr, func(add func(...string)) {
		for _, other := range others {
			add("CLUSTER", "MEET", trial.Host, fmt.Sprint(other.Node.Port))
		}
	})
}

// spent is what a server has done since its start.
type spent struct {
	cpuSeconds float64
	measured   int64 // keys, with MEMORY USAGE
	keys       int64 // that it holds
}

func spentBy(server *trial.Instance) (spent, error) {
	reply, err := trial.Ask(server.Addr, "INFO", "all")
	info := serverinfo.Parse(reply.Text)
	seconds, _, unread := server.Usage()
	return spent{seconds, max(0, info.Subfields("cmdstat_memory|usage").Int("calls")), info.Subfields("db0").Int("keys")}, errors.Join(err, unread)
}

// during returns by how much the counters of a server have grown while work ran.
func during(server *trial.Instance, work func() error) (spent, error) {
	before, err := spentBy(server)
	failed := work()
	after, unread := spentBy(server)
	return spent{after.cpuSeconds - before.cpuSeconds, after.measured - before.measured, after.keys - before.keys}, errors.Join(err, failed, unread)
}
