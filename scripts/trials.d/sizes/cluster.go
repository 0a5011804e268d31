package sizes

import (
	"context"
	"fmt"
	"strconv"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// launchCluster launches a cluster whose nodes own the given slots.
func launchCluster(ctx context.Context, server, slotsOfNodes []string, args ...string) (nodes trial.Servers, err error) {
	defer func() {
		if err != nil {
			nodes.Close()
		}
	}()
	for range slotsOfNodes {
		if _, err := nodes.Start(ctx, server, append([]string{"--cluster-enabled", "yes"}, args...)...); err != nil {
			return nodes, err
		}
	}
	return nodes, nodes.Form(ctx, slotsOfNodes...)
}

// fullestNode launches a cluster whose nodes own the given slots, loads it with a
// keyset, and returns the largest used_memory of a node.
func fullestNode(ctx context.Context, server, slotsOfNodes []string, k keyset) (bytes float64, err error) {
	nodes, err := launchCluster(ctx, server, slotsOfNodes)
	if err != nil {
		return 0, err
	}
	defer nodes.Close()
	owners, err := trial.Owners(nodes[0].Addr)
	if err != nil {
		return 0, err
	}
	for _, s := range nodes {
		if err := load(s, k, func(key string) bool { return owners[slot.Of([]byte(key))] == s.Node.ID }); err != nil {
			return 0, err
		}
	}
	return mostUsed(nodes)
}

// mostUsed returns the largest used_memory of a node.
func mostUsed(nodes []*trial.Instance) (bytes float64, err error) {
	for _, s := range nodes {
		used, err := strconv.ParseFloat(s.Client.Info("used_memory"), 64)
		if err != nil {
			return 0, fmt.Errorf("used_memory of %s: %w", s.Addr, err)
		}
		bytes = max(bytes, used)
	}
	return bytes, nil
}

// load writes those keys of a keyset that a server owns.
func load(s *trial.Instance, k keyset, owns func(key string) bool) error {
	return trial.Fill(s.Addr, func(add func(...string)) {
		for command := range k.commands {
			if owns(command[1]) {
				add(command...)
			}
		}
	})
}
