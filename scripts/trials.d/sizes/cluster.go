package sizes

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/scripts/trials.d/trial"
)

// formLimit is the longest wait for a cluster to form.
const formLimit = 2 * time.Minute

// launchCluster launches a cluster whose nodes own the given slots. The caller must
// call end, also after an error.
func launchCluster(ctx context.Context, server, slotsOfNodes []string, args ...string) (nodes []*trial.Instance, end func(), err error) {
	var started []*trial.Instance
	var addrs []string
	end = func() {
		for _, s := range started {
			s.Close()
		}
	}
	for i, slots := range slotsOfNodes {
		s, err := trial.Serve(ctx, server, nil, append([]string{"--cluster-enabled", "yes"}, args...)...)
		if err != nil {
			return nil, end, err
		}
		started = append(started, s)
		addrs = append(addrs, s.Addr)
		ranges, err := parseRanges(slots)
		if err != nil {
			return nil, end, err
		}
		claim := []string{"CLUSTER", "ADDSLOTSRANGE"}
		for _, r := range ranges {
			claim = append(claim, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
		}
		commands := [][]string{{"CLUSTER", "SET-CONFIG-EPOCH", strconv.Itoa(i + 1)}, claim}
		for _, other := range started[:i] { // gossip alone would take much longer
			commands = append(commands, []string{"CLUSTER", "MEET", trial.Host, strconv.Itoa(other.Node.Port)})
		}
		for _, command := range commands {
			if _, err := trial.Ask(s.Addr, command...); err != nil {
				return nil, end, err
			}
		}
	}
	return started, end, trial.Await(ctx, formLimit, func() error { return trial.Whole(addrs) })
}

func parseRanges(slots string) ([]slot.Range, error) {
	return slot.ParseRanges(strings.ReplaceAll(slots, " ", ","), slot.DefaultCount)
}

// fullestNode launches a cluster whose nodes own the given slots, loads it with a
// keyset, and returns the largest used_memory of a node.
func fullestNode(ctx context.Context, server, slotsOfNodes []string, k keyset) (bytes float64, err error) {
	nodes, end, err := launchCluster(ctx, server, slotsOfNodes)
	defer end()
	if err != nil {
		return 0, err
	}
	owners := slot.NewTopology(slot.DefaultCount, make([]slot.Node, len(nodes)))
	for i, slots := range slotsOfNodes {
		ranges, _ := parseRanges(slots) // launchCluster has parsed them
		for _, r := range ranges {
			owners.SetRange(r, i)
		}
	}
	for i, s := range nodes {
		if err := load(s, k, func(key string) bool { return owners.Owner(slot.Of([]byte(key))) == i }); err != nil {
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

// batchCommands is the number of commands that are sent at once.
const batchCommands = 500

// load writes those keys of a keyset that a server owns.
func load(s *trial.Instance, k keyset, owns func(key string) bool) error {
	var batch [][]string
	send := func() error {
		for _, reply := range s.Client.Send(batch...) {
			if err := reply.Err(); err != nil {
				return fmt.Errorf("%s: %w", s.Addr, err)
			}
		}
		batch = batch[:0]
		return s.Client.Err
	}
	for command := range k.commands {
		if owns(command[1]) {
			batch = append(batch, command)
		}
		if len(batch) == batchCommands {
			if err := send(); err != nil {
				return err
			}
		}
	}
	return send()
}
