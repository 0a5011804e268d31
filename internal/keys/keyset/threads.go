package keyset

// How the inputs tell Options.ByThread about the threads of Dragonfly servers.

import (
	"context"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/threadload"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// addRunning adds a running server. It returns nil if its keys are not counted by thread.
func (o *Options) addRunning(ctx context.Context, client redisclient.Client, info serverinfo.Info, slots []slot.Range) (*threadload.Server, error) {
	if o.ByThread == nil {
		return nil, nil
	}
	evidence, err := keythread.Learn(ctx, client, info)
	if err != nil || evidence.Empty() {
		return nil, err
	}
	if o.ByThread.Fixed() { // with other threads, the server would keep its rule
		if best, ok := evidence.Best(); ok {
			o.ByThread.Prefer(best.Rule)
		}
		return nil, nil
	}
	return o.ByThread.Add(client.Options().Addr, threadload.Running, slots, evidence), nil
}

// addSnapshot adds the server that wrote a dump. It returns nil if its keys are not counted by thread.
func (o *Options) addSnapshot(name string, shards int) *threadload.Server {
	if !o.ByThread.Open() || shards < 1 || shards > keythread.Max {
		return nil
	}
	return o.ByThread.Add(o.Inventory.Name(name), threadload.Snapshot, nil, keythread.Among(shards, shards, keythread.Rules...))
}

// addMonitored adds the primaries at a URL, before their requests are read.
func (o *Options) addMonitored(ctx context.Context, url string) error {
	if !o.ByThread.Open() {
		return nil
	}
	defer o.ByThread.Route()
	return o.eachPrimary(ctx, url, func(client redisclient.Client, slots []slot.Range) error {
		info, _ := inspect.Over(client).Info(ctx, "server") // a server that refuses INFO is watched without it
		_, err := o.addRunning(ctx, client, info, slots)
		return err
	})
}

// finishThreads sets s.Threads. If the mapping of a running server is still in doubt, it first
// asks that server about the heaviest keys.
func (s *Summary) finishThreads(ctx context.Context, inputs []string, o *Options) {
	s.Threads = o.ByThread.Nodes()
	inDoubt := func(n threadload.Node) bool { return n.Rule != "" && !n.Checked }
	if !o.ByThread.Open() || !slices.ContainsFunc(s.Threads, inDoubt) {
		return
	}
	heavy := lists.Map(slices.Concat(s.Heavy.ByOps, s.Heavy.ByBytes), func(k HeavyKey) string { return k.Text })
	for _, url := range inputs {
		if !IsLive(url) {
			continue
		}
		_ = o.eachPrimary(ctx, url, func(client redisclient.Client, _ []slot.Range) error { // after an error, the doubt stays
			if server := o.ByThread.Find(client.Options().Addr); server != nil {
				server.Evidence.Settle(ctx, client, heavy)
			}
			return nil
		})
	}
	s.Threads = o.ByThread.Nodes()
}

func (o *Options) eachPrimary(ctx context.Context, url string, ask func(redisclient.Client, []slot.Range) error) error {
	cluster := inspect.Cluster{URL: url, Access: o.Access}
	t, err := cluster.Topology(ctx)
	if err != nil {
		return err
	}
	return cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		client := redisclient.New(options)
		defer client.Close()
		return ask(client, t.Owned(i))
	})
}

// threadsFirst returns the inputs with running servers and Dragonfly's snapshots in front, since
// they tell the threads for the requests of a log.
func (o *Options) threadsFirst(inputs []string) []string {
	var first, others []string
	for _, name := range inputs {
		if o.sharded[name] || IsLive(name) {
			first = append(first, name)
		} else {
			others = append(others, name)
		}
	}
	return append(first, others...)
}
