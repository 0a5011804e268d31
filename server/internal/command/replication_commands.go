package command

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/server/internal/command/handler"
)

// replicationCommands returns the commands that replicas send to their primary,
// such as PSYNC, and the commands that show the state of replication.
func replicationCommands() []Command {
	const ofReplicas = Admin | NoScript | WhenReplica
	return []Command{
		{Name: "psync", Arity: -3, Flags: ofReplicas | NoAsyncLoading | NoMulti, Run: psync},
		{Name: "sync", Arity: 1, Flags: ofReplicas | NoAsyncLoading | NoMulti, Run: syncAll},
		{Name: "replconf", Arity: -1, Flags: ofReplicas | Loading | Stale | AllowBusy, Run: replconf},
		{Name: "role", Arity: 1, Flags: NoScript | Loading | Stale | Fast, Run: role, Categories: "admin dangerous"},
		{Name: "failover", Arity: -1, Flags: Admin | NoScript | Stale, Run: failover},
		{Name: "wait", Arity: 3, Flags: NoScript, Categories: "connection", Run: waitReplicas},
	}
}

func failover(c *Context) {
	instead := "use REPLICAOF on each node"
	if c.Router != nil {
		instead = whyFailover
	}
	c.Error("ERR FAILOVER is not supported: " + instead)
}

// replica returns what the client has announced with REPLCONF.
func (client *Client) replica() *Replica {
	if client.Replica == nil {
		client.Replica = new(Replica)
	}
	return client.Replica
}

// isReplica reports whether the client receives this node's changes.
func (client *Client) isReplica() bool { return client.Replica != nil && client.Replica.Feed != nil }

func psync(c *Context) {
	if len(c.Args) > 3 && handler.IsWord(c.Args[3], "failover") {
		c.Error("ERR PSYNC FAILOVER can't be sent to a master.")
		return
	}
	next, ok := c.IntArg(2) // position of the first byte that the replica needs; positions begin at 1
	if ok {
		c.feed(string(c.Args[1]), next-1)
	}
}

// syncAll handles SYNC. redis-cli sends it, and so do old replicas that do not
// have PSYNC.
func syncAll(c *Context) {
	c.Client.replica().Old = true
	c.feed("?", 0)
}

// feed makes the client a replica. The client gets no reply: its connection now
// carries the data and the changes.
func (c *Context) feed(history string, offset int64) {
	client := c.Client
	r := client.replica()
	switch {
	case r.Feed != nil, client.state&monitoring != 0:
		return
	case c.Replication == nil:
		c.Error("ERR this server keeps no changes for replicas")
		return
	}
	if up, following := c.upstream(); following && up.Phase != "connected" {
		c.Error("NOMASTERLINK Can't SYNC while not connected with my master")
		return
	}
	if c.Lease != nil && !c.Lease(time.Now()) { // the data of this node may be older than the replica's
		c.Error("NOMASTERLINK Can't SYNC before this node has a lease of its cluster")
		return
	}
	r.ID, r.Wake = client.ID, client.Wake
	if r.Host == "" {
		r.Host, _, _ = net.SplitHostPort(client.Addr)
	}
	r.Feed = c.Replication.Sync(*r, history, offset)
	client.state |= replicating
	client.Wake()
}

// maxAnnouncedBytes is the maximum length of a replica's address.
const maxAnnouncedBytes = 255

func replconf(c *Context) {
	if len(c.Args)%2 == 0 {
		c.Error(handler.ErrSyntax)
		return
	}
	r := c.Client.replica()
	for at := 1; at < len(c.Args); at += 2 {
		value := c.Args[at+1]
		switch option := c.Args[at]; {
		case handler.IsWord(option, "listening-port"):
			port, ok := c.IntArg(at + 1)
			if !ok {
				return
			}
			r.Port = int(port)
		case handler.IsWord(option, "ip-address"):
			if len(value) > maxAnnouncedBytes {
				c.Errorf("ERR REPLCONF ip-address provided by replica instance is too long: %d bytes", len(value))
				return
			}
			r.Host = string(value)
		case handler.IsWord(option, "capa"): // as in Redis, ignore capabilities that the server does not support
			r.Marked = r.Marked || handler.IsWord(value, "eof")
			r.Renames = r.Renames || handler.IsWord(value, "psync2")
		case handler.IsWord(option, "version"): // sent by replicas newer than Redis 7.0
		case handler.IsWord(option, "ack"):
			c.acknowledge(value)
			return
		case handler.IsWord(option, "getack"): // a replica replies to this, but a primary does not
			return
		case handler.IsWord(option, "rdb-only"):
			only, ok := c.IntBetween(at+1, 0, 1, "ERR value is out of range, value must between 0 and 1")
			if !ok {
				return
			}
			r.DataOnly = only == 1
		// With an empty value or "functions", the replica wants no keys. This
		// server has no functions, so no data are left to send.
		case handler.IsWord(option, "rdb-filter-only"):
			if len(value) > 0 && !handler.IsWord(value, "functions") {
				c.Errorf("ERR Unsupported rdb-filter-only option: %s", handler.Excerpt(value))
				return
			}
			r.Empty = true
		default:
			c.Errorf("ERR Unrecognized REPLCONF option: %s", handler.Excerpt(option))
			return
		}
	}
	c.OK()
}

// acknowledge handles REPLCONF ACK: the replica has applied all changes up to
// an offset. There is no reply.
func (c *Context) acknowledge(value []byte) {
	offset, ok := handler.ParseInt(value)
	if ok && c.Client.isReplica() {
		c.Client.Replica.Feed.Acknowledge(offset)
		c.replicasAcknowledged()
	}
}

// upstream returns the primary of this node. If this node is itself a primary,
// it returns false.
func (d *Dispatcher) upstream() (Upstream, bool) {
	if d.Following == nil {
		return Upstream{}, false
	}
	return d.Following.Upstream()
}

// replicationState returns the values that INFO and ROLE show about this node's
// replicas.
func (d *Dispatcher) replicationState() ReplicationState {
	if d.Replication == nil {
		return ReplicationState{KeepingUp: -1}
	}
	return d.Replication.State()
}

// role handles ROLE. A primary replies with its offset and its replicas. A
// replica replies with the state of the connection to its primary.
func role(c *Context) {
	if up, following := c.upstream(); following {
		c.Row("slave", up.Host, up.Port, up.Phase, up.Offset)
		return
	}
	state := c.replicationState()
	replicas := slices.DeleteFunc(state.Replicas, func(r ReplicaState) bool { return !r.Online })
	c.Row("master", state.Offset, func() {
		c.Array(len(replicas))
		for _, r := range replicas {
			c.Row(r.Host, strconv.Itoa(r.Port), strconv.FormatInt(r.Offset, 10))
		}
	})
}

// replicaofCommands returns REPLICAOF and its synonym SLAVEOF.
func replicaofCommands() []Command {
	row := func(name string) Command {
		return Command{Name: name, Arity: 3, Flags: Admin | NoScript | Stale | NoAsyncLoading | OffLoop, Run: replicaof}
	}
	return []Command{row("replicaof"), row("slaveof")}
}

func replicaof(c *Context) {
	host, port := c.Args[1], int64(0)
	switch {
	case c.Router != nil:
		c.Error("ERR REPLICAOF not allowed in cluster mode.")
		return
	case c.Following == nil:
		c.Error("ERR this server cannot act as a replica")
		return
	case handler.IsWord(host, "no") && handler.IsWord(c.Args[2], "one"):
		host = nil
	default:
		var ok bool
		if port, ok = c.ValidInt(2, 0, 65535, "ERR Invalid master port"); !ok {
			return
		}
	}
	if up, following := c.upstream(); host != nil && following && strings.EqualFold(up.Host, string(host)) && up.Port == int(port) {
		c.Simple("OK Already connected to specified master")
		return
	}
	follow, to := c.Following.Follow, string(host)
	c.runUnlocked(func() { follow(to, int(port)) })
	c.OK()
}
