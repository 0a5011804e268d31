package targetstate

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/slot"
)

// CheckUnused returns an error if another client uses the target, or if a node does not tell.
// Such a client may write any key at any time, even if the target is empty now. It also
// returns one if the run must notice a client that comes later.
func (s Target) CheckUnused(ctx context.Context) error {
	if s.WatchesWriters {
		return errors.New("a failover by Sentinel must tell the run's writes from those of other clients")
	}
	return fanout.Each(ctx, s.Topology.Nodes, StatsTimeout, func(ctx context.Context, i int, node slot.Node) error {
		if s.Topology.Slots(i) == 0 {
			return nil
		}
		clients, onlyOthers, err := s.OtherClients(ctx, i)
		if err != nil {
			return fmt.Errorf("%s does not list its clients (%w)", node.Addr(), err)
		}
		if user := firstUser(clients); user != "" {
			return fmt.Errorf("the client %s uses %s", user, node.Addr())
		}
		for _, client := range clients {
			isAsker := !onlyOthers && len(clients) == 1
			if client["cmd"] == "" && !isAsker { // as on Dragonfly
				return fmt.Errorf("%s does not tell what its client %s does", node.Addr(), client["addr"])
			}
		}
		return nil
	})
}

// Client holds the fields of a line of CLIENT LIST.
type Client map[string]string

// LastCommand returns the client's last command, or nil if that is unknown.
func (c Client) LastCommand() *keyspec.Command {
	name, subcommand, _ := strings.Cut(c["cmd"], "|")
	return keyspec.Find([][]byte{[]byte(name), []byte(subcommand)})
}

// isOtherNode reports whether a connection is another server's, and could pass for an application's.
func (c Client) isOtherNode() bool {
	if c["cmd"] == "" { // Dragonfly lists no commands, but names the links of its replicas
		return strings.HasPrefix(c["name"], "repl_ctrl_") || strings.HasPrefix(c["name"], "repl_flow_")
	}
	return c["cmd"] == "restore-asking" // a node keeps the connection of its last MIGRATE for ten seconds
}

// OtherClients returns the clients that connected to a node before the run did. If the node
// does not tell when that was, it returns all clients, and onlyOthers is false.
func (s Target) OtherClients(ctx context.Context, node int) (clients []Client, onlyOthers bool, err error) {
	list, err := s.Cluster.Command(ctx, node, "CLIENT", "LIST")
	if err != nil {
		return nil, false, err
	}
	if strings.TrimSpace(list) == "" { // a true list has at least the client that asks
		return nil, false, errors.New("the reply to CLIENT LIST is empty")
	}
	reply, _ := s.Cluster.Command(ctx, node, "CLIENT", "ID")
	own, _ := strconv.Atoi(strings.TrimSpace(reply))
	return clientsBefore(list, own), own > 0, nil
}

// clientsBefore parses a CLIENT LIST. The IDs from own on may be the run's; 0 means unknown.
func clientsBefore(list string, own int) (clients []Client) {
	for line := range strings.Lines(list) {
		client := Client{}
		for field := range strings.FieldsSeq(line) {
			name, value, _ := strings.Cut(field, "=")
			client[name] = value
		}
		if id, _ := strconv.Atoi(client["id"]); own > 0 && id >= own {
			continue
		}
		if !client.isOtherNode() {
			clients = append(clients, client)
		}
	}
	return clients
}

// firstUser returns the address of a client whose last command used keys or channels, unlike
// that of an exporter.
func firstUser(clients []Client) string {
	for _, client := range clients {
		command := client.LastCommand()
		if (command != nil && command.HasKeys()) || client["cmd"] == "exec" || strings.ContainsAny(client["flags"], "xP") {
			return client["addr"]
		}
	}
	return ""
}
