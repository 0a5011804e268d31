package plane

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/server/internal/bus"
	"slotbench/server/internal/raft"
	"slotbench/server/internal/topology"
)

// Contact holds what another node reports about itself.
type Contact struct {
	ID        string
	Bus       string // host:port of its cluster bus
	Slots     slot.Count
	Alone     bool // its cluster has no other node
	Keys      int64
	Owned     []slot.Range  // as clients number them
	Cluster   string        // id of its cluster
	Name      string        // of its cluster
	Leader    string        // id of the leader that it follows, or ""
	Position  raft.Position // the end of its log
	localHost string        // this node's address on the connection to it
}

// Asker sends commands to the client ports of other nodes.
type Asker struct {
	Source   net.Addr // local address of connections; nil: the system chooses
	Password func() string
}

// contactTimeout limits one exchange with another node, including the dial.
const contactTimeout = 5 * time.Second

// The fields of CLUSTER INFO that only this control plane adds.
const (
	controlField = "cluster_control"
	slotsField   = "cluster_slots_total"
	lostField    = "cluster_slots_lost"
	idField      = "cluster_id"
	nameField    = "cluster_name"
	leaderField  = "cluster_leader"
	votersField  = "cluster_voters"
	termField    = "cluster_log_term"
	indexField   = "cluster_log_index"
	timeoutField = "cluster_agreed_timeout"
)

// Details returns the fields of CLUSTER INFO that only this control plane adds.
func (p *Plane) Details() []topology.Detail {
	var lost, voters int
	var leader, name string
	at := p.position.Load()
	if v := p.view.Load(); v != nil && v.state != nil {
		lost = v.state.Lost()
		leader = v.leader
		name = v.state.Name
		voters = len(v.voters)
	}
	return []topology.Detail{
		{Name: controlField, Value: "raft"},
		{Name: slotsField, Value: strconv.Itoa(int(p.config.Store.Count()))},
		{Name: lostField, Value: strconv.Itoa(lost)},
		{Name: idField, Value: p.ClusterID()},
		{Name: nameField, Value: url.QueryEscape(name)},
		{Name: leaderField, Value: leader},
		{Name: votersField, Value: strconv.Itoa(voters)},
		{Name: termField, Value: strconv.FormatUint(at.Term, 10)},
		{Name: indexField, Value: strconv.FormatUint(at.Index, 10)},
		{Name: timeoutField, Value: strconv.FormatInt(p.timeout().Milliseconds(), 10)},
	}
}

// ClusterID returns the id of this node's cluster, or "" if it has none yet.
func (p *Plane) ClusterID() string {
	if v := p.view.Load(); v != nil && v.state != nil {
		return v.state.ID
	}
	return ""
}

// send sends commands to the node at an address, and returns its replies as
// strings, along with the local address of the connection. It stops at the
// first error reply.
func (a Asker) send(ctx context.Context, addr string, commands ...[]string) (replies []string, localHost string, err error) {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	conn, err := (&net.Dialer{LocalAddr: a.Source}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, "", err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	client := resp.Conn{Conn: conn}
	if password := a.Password(); password != "" {
		commands = append([][]string{{"AUTH", password}}, commands...)
	}
	for _, command := range commands {
		if _, err := conn.Write(resp.AppendCommand(nil, command...)); err != nil {
			return nil, "", fmt.Errorf("cannot send to %s: %w", addr, err)
		}
		reply, err := client.Next()
		if err != nil {
			return nil, "", fmt.Errorf("%s does not answer: %w", addr, errors.Join(err, ctx.Err()))
		}
		value, err := resp.Decode(reply.Raw)
		if err != nil {
			return nil, "", fmt.Errorf("%s: %w", addr, err)
		}
		if value.Kind == resp.Error && strings.HasPrefix(value.Text, "LOADING") { // no refusal, so a joining node tries again
			return nil, "", fmt.Errorf("%s: %s", addr, value.Text)
		}
		if value.Kind == resp.Error {
			return nil, "", fmt.Errorf("%s: %w", addr, topology.Refusal(strings.TrimPrefix(value.Text, "ERR ")))
		}
		replies = append(replies, value.Text)
	}
	return replies, bus.HostOf(conn.LocalAddr()), nil
}

// Find returns the description of the node at an address. It returns a Refusal
// if that node answers, but does not use this control plane.
func (a Asker) Find(ctx context.Context, addr string) (c Contact, err error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return c, topology.Refusal(fmt.Sprintf("%q is not an address: want HOST:PORT", addr))
	}
	replies, localHost, err := a.send(ctx, addr, []string{"CLUSTER", "INFO"}, []string{"CLUSTER", "NODES"}, []string{"DBSIZE"})
	if err != nil {
		return c, err
	}
	replies = replies[len(replies)-3:]
	info := serverinfo.Parse(replies[0])
	if info[controlField] != "raft" {
		return c, topology.Refusal(addr + " is not a node with --control raft")
	}
	slots, _ := strconv.Atoi(info[slotsField])
	c.Slots, c.Alone, c.localHost = slot.Count(slots), info["cluster_known_nodes"] == "1", localHost
	c.Name, _ = url.QueryUnescape(info[nameField])
	c.Cluster = info[idField]
	c.Leader = info[leaderField]
	c.Position.Term, _ = strconv.ParseUint(info[termField], 10, 64)
	c.Position.Index, _ = strconv.ParseUint(info[indexField], 10, 64)
	c.Keys, _ = strconv.ParseInt(replies[2], 10, 64)
	if own, found := clusternodes.Find(replies[1], clusternodes.Line.IsMyself); found {
		c.ID = own.ID
		c.Owned, _ = own.Owned()
		c.Bus = net.JoinHostPort(host, strconv.Itoa(own.BusPort()))
	}
	if c.ID == "" || c.Slots.Validate() != nil {
		return c, topology.Refusal(addr + " does not describe itself as a node")
	}
	return c, nil
}
