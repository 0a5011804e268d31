package nodes

import (
	"cmp"
	"context"
	"slices"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// Info returns the given sections of a node's INFO, or the default sections.
func (n *Nodes) Info(ctx context.Context, i int, sections ...string) (serverinfo.Info, error) {
	return n.node(i).info(ctx, sections...)
}

// AnyInfo is like Info for the first node that answers.
func (n *Nodes) AnyInfo(ctx context.Context, sections ...string) (serverinfo.Info, error) {
	return askAny(ctx, n.all(), func(ctx context.Context, asked node) (serverinfo.Info, error) { return asked.info(ctx, sections...) })
}

func (n node) info(ctx context.Context, sections ...string) (serverinfo.Info, error) {
	if n.unseen {
		return serverinfo.Info{}, nil
	}
	return n.reader().Info(ctx, sections...)
}

// ClusterInfo returns the fields of a node's CLUSTER INFO.
func (n *Nodes) ClusterInfo(ctx context.Context, i int) (serverinfo.Info, error) {
	return n.Reader(i).ClusterInfo(ctx)
}

// settings lists the configuration parameters that can affect a run's results.
var settings = []string{
	"activedefrag", "appendfsync", "appendonly", "cluster-allow-replica-migration", "cluster-node-timeout",
	"cluster-slot-stats-enabled", "hz", "io-threads", "io-threads-do-reads", "lazyfree-lazy-expire", "maxclients",
	"maxmemory", "maxmemory-policy", "repl-diskless-sync-delay", "save", "tls-port",
}

// Settings returns the configuration parameters that can affect a run's
// results, from the first node that answers. If the server forbids CONFIG, the result has one
// entry that says so.
func (n *Nodes) Settings(ctx context.Context) (map[string]string, error) {
	return settingsOfAny(ctx, n.all())
}

// SettingsOf is Settings for one node.
func (n *Nodes) SettingsOf(ctx context.Context, i int) (map[string]string, error) {
	return settingsOfAny(ctx, []node{n.node(i)})
}

func settingsOfAny(ctx context.Context, nodes []node) (map[string]string, error) {
	answers, err := askAny(ctx, nodes, func(ctx context.Context, asked node) ([]*redisclient.Reply, error) {
		return forEach(ctx, asked, settings, func(name string) []any { return []any{"CONFIG", "GET", name} })
	})
	if err != nil {
		return nil, err
	}
	values := map[string]string{}
	for i, answer := range answers {
		if err := answer.Err(); err != nil {
			values["CONFIG GET"] = err.Error()
			break
		}
		if pair, err := answer.StringSlice(); err == nil && len(pair) == 2 {
			values[settings[i]] = pair[1]
		}
	}
	return values, nil
}

// Describe returns the description of the nodes. The caller adds whether they
// were launched or attached.
func (n *Nodes) Describe(ctx context.Context) (targets.Description, error) {
	if front := n.options.Front; front != nil {
		d := front.describe(n.options.Cluster)
		d.Bypassed = n.options.Bypassed
		return d, nil
	}
	info, err := n.AnyInfo(ctx)
	if err != nil {
		return targets.Description{}, err
	}
	d := targets.Description{Mode: "standalone", Bypassed: n.options.Bypassed}
	d.Product, d.Version = info.Product()
	if d.Product == product.Reference {
		d.Build = info["redis_build_id"]
	}
	if d.Settings, err = n.Settings(ctx); err != nil {
		return targets.Description{}, err
	}
	if info.Traits().KeysByThread {
		n.addThreads(ctx, d.Settings)
	}
	if n.options.Cluster {
		d.Mode = "cluster"
		d.Can.Migrate = (len(n.all()) > 1 || n.options.FirstOfSeveral) && n.options.DB == 0
		if d.Can.Migrate || n.Temporary { // a launched cluster may get its second node from an event
			if d.Can.Strategies, _, err = n.strategies(ctx, targets.Atomic); err != nil {
				return d, err
			}
		}
		if d.OwnSlots, err = n.OwnSlots(ctx); err != nil || d.OwnSlots < slot.DefaultCount {
			return d, err // with fewer slots, each statistics entry would cover several slots of the topology
		}
		d.Can.SlotStats, err = n.hasSlotStats(ctx)
	}
	return d, err
}

// addThreads adds the nodes' threads to their settings, and how many of these hold keys if that
// differs. Only INFO tells them. A node that does not answer is left out.
func (n *Nodes) addThreads(ctx context.Context, settings map[string]string) {
	all := n.all()
	threads := make(product.Threads, len(all))
	shards := make(product.Threads, len(all))
	_ = fanout.Each(ctx, all, fanout.NoTimeout, func(ctx context.Context, i int, asked node) error {
		server, _ := asked.info(ctx, "server")
		transaction, _ := asked.info(ctx, "transaction")
		threads[i] = cmp.Or(server.Threads(), transaction.Shards())
		shards[i] = cmp.Or(transaction.Shards(), server.Threads())
		return nil
	})
	if value := threads.Setting(); value != "" {
		settings[product.ThreadsSetting] = value
	}
	if !slices.Equal(threads, shards) {
		settings["num_shards"] = shards.Setting()
	}
}
