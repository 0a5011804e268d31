package targetstate

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"slotbench/internal/redis/keyspec"
)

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
