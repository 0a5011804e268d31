package targetstate

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// CheckUnused returns an error if another client uses the target, or if a node does not tell.
// Such a client may write any key at any time, even if the target is empty now.
func (s Target) CheckUnused(ctx context.Context) error {
	return fanout.Each(ctx, s.Topology.Nodes, StatsTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if s.Topology.Slots(i) == 0 {
			return nil
		}
		list, err := s.Cluster.Command(ctx, i, "CLIENT", "LIST")
		if err != nil {
			return fmt.Errorf("%s does not list its clients (%w)", node.Addr(), err)
		}
		reply, _ := s.Cluster.Command(ctx, i, "CLIENT", "ID")
		own, _ := strconv.Atoi(strings.TrimSpace(reply))
		if user := firstUser(list, own); user != "" {
			return fmt.Errorf("the client %s uses %s", user, node.Addr())
		}
		return nil
	})
}

// firstUser returns the address of a client in a CLIENT LIST whose last command used keys or
// channels, unlike that of an exporter. The IDs from own on may be the run's; 0 means unknown.
func firstUser(list string, own int) string {
	for line := range strings.Lines(list) {
		client := map[string]string{}
		for field := range strings.FieldsSeq(line) {
			name, value, _ := strings.Cut(field, "=")
			client[name] = value
		}
		if id, _ := strconv.Atoi(client["id"]); own > 0 && id >= own {
			continue
		}
		name, subcommand, _ := strings.Cut(client["cmd"], "|")
		if name == "restore-asking" { // a node keeps the connection of its last MIGRATE for ten seconds
			continue
		}
		command := keyspec.Find([][]byte{[]byte(name), []byte(subcommand)})
		if (command != nil && command.HasKeys()) || name == "exec" || strings.ContainsAny(client["flags"], "xP") {
			return client["addr"]
		}
	}
	return ""
}
