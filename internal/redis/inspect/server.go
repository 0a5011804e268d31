// Package inspect reads running servers and clusters: their topology, INFO, keyspace
// and migrations. It is the one client for this, below both the targets of loadgen and
// the readers of analyze. It sends no command that changes a server.
//
// A [Server] reads one server over a connection that the caller owns. A [Cluster] finds
// the servers behind a URL, and connects to each of them for a moment. The replies are
// parsed by clusternodes and serverinfo; what differs between products comes from the
// table in product.
//
// A new question to a running server is a method of [Server]. Nothing but those two packages parses
// INFO or CLUSTER NODES. So that the cost follows the job and not the cluster, ask several nodes
// with fanout.Each, and scan keys with a walk.Walker.
package inspect

import (
	"context"
	"fmt"
	"strings"

	"slotbench/internal/redis/clustermap"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// Server reads one server.
type Server struct {
	// Send sends a command and returns its reply. An error reply is an error. The
	// methods return errors of Send as they are.
	Send func(ctx context.Context, args ...any) (any, error)
	// Name, if not empty, begins the error for a reply that cannot be parsed.
	Name string
}

// Over returns a Server that sends its commands with a client.
func Over(client redisclient.Client) Server {
	return Server{Send: func(ctx context.Context, args ...any) (any, error) { return client.Do(ctx, args...).Result() }}
}

// malformed returns the error for a reply that cannot be parsed, or nil if err is nil.
func (s Server) malformed(err error) error {
	if err == nil || s.Name == "" {
		return err
	}
	return fmt.Errorf("%s: %w", s.Name, err)
}

// text sends a command whose reply is a string. name is the command's name for errors.
func (s Server) text(ctx context.Context, name string, args ...any) (string, error) {
	reply, err := s.Send(ctx, args...)
	if err != nil {
		return "", err
	}
	text, isText := reply.(string)
	if !isText {
		return "", s.malformed(fmt.Errorf("%s: the reply is not a string", name))
	}
	return text, nil
}

// fields sends a command whose reply has the format of INFO.
func (s Server) fields(ctx context.Context, name string, args ...any) (serverinfo.Info, error) {
	text, err := s.text(ctx, name, args...)
	if err != nil {
		return nil, err
	}
	return serverinfo.Parse(text), nil
}

// Info returns the given sections of INFO, or its default sections. With an error it
// returns nil, in which every field is unknown.
func (s Server) Info(ctx context.Context, sections ...string) (serverinfo.Info, error) {
	args := []any{"INFO"}
	for _, section := range sections {
		args = append(args, section)
	}
	return s.fields(ctx, "INFO", args...)
}

// Hello returns what HELLO says of a server, under the names that INFO has for it: product,
// version, mode and role. No ACL forbids that command. With an error it returns nil.
func (s Server) Hello(ctx context.Context) (serverinfo.Info, error) {
	reply, err := s.Send(ctx, "HELLO", 2)
	if err != nil {
		return nil, err
	}
	names := map[string]string{"server": "server_name", "version": "redis_version", "mode": "redis_mode", "role": "role"}
	info := serverinfo.Info{}
	pairs, _ := reply.([]any)
	for i := 0; i+1 < len(pairs); i += 2 {
		if name, wanted := names[fmt.Sprint(pairs[i])]; wanted {
			info[name] = fmt.Sprint(pairs[i+1])
		}
	}
	return info, nil
}

// ClusterInfo returns the fields of CLUSTER INFO.
func (s Server) ClusterInfo(ctx context.Context) (serverinfo.Info, error) {
	return s.fields(ctx, "CLUSTER INFO", "CLUSTER", "INFO")
}

// Product returns the server's product. If INFO is forbidden or names no version, it
// tries the probes of the table. A server that shows nothing counts as Redis.
func (s Server) Product(ctx context.Context) product.Product {
	info, _ := s.Info(ctx, "server")
	for field := range info {
		if strings.HasSuffix(field, "_version") {
			return info.Traits()
		}
	}
	for _, p := range product.All {
		if p.Probe == nil {
			continue
		}
		if _, err := s.Send(ctx, p.Probe...); err == nil {
			return p
		}
	}
	return info.Traits()
}

// clusterNodes returns the reply to CLUSTER NODES.
func (s Server) clusterNodes(ctx context.Context) (string, error) {
	return s.text(ctx, "CLUSTER NODES", "CLUSTER", "NODES")
}

// View returns the cluster as the server sees it. host is the host at which the server
// was reached; it replaces an address that the server does not know yet.
func (s Server) View(ctx context.Context, host string) (clusternodes.View, error) {
	text, err := s.clusterNodes(ctx)
	if err != nil {
		return clusternodes.View{}, err
	}
	view, err := clusternodes.ParseView(text, host)
	return view, s.malformed(err)
}

// OpenSlots returns the slots that the server is migrating or importing key by key,
// and its id.
func (s Server) OpenSlots(ctx context.Context) (open []clusternodes.Open, self string, err error) {
	text, err := s.clusterNodes(ctx)
	if err != nil {
		return nil, "", err
	}
	open, self, err = clustermap.OpenSlots([]byte(text))
	if err != nil {
		return nil, "", s.malformed(fmt.Errorf("open slots: %w", err))
	}
	return open, self, nil
}

// Hosts chooses the hosts at which the nodes of the server's cluster are reached: those
// that the cluster prefers, or others that answer. host and reach are as for
// [endpoint.Choose].
func (s Server) Hosts(ctx context.Context, nodes []slot.Node, host string, reach func(string) string) endpoint.Hosts {
	slots, _ := s.Send(ctx, "CLUSTER", "SLOTS") // if the server refuses the command, the addresses are used
	return endpoint.Choose(ctx, endpoint.Preferred(slots), nodes, host, reach)
}
