package command

import (
	"fmt"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// Gossiping is a Cluster whose nodes exchange messages, like those of Redis.
// If a method fails, the client receives "ERR " followed by the error's text.
type Gossiping interface {
	// Gossips reports whether the nodes exchange messages. If it returns false,
	// do not call the other methods.
	Gossips() bool
	// Members returns all nodes in this node's view of the cluster. This node
	// comes first.
	Members() []topology.Member
	// Traffic returns how many messages of each type were sent and received.
	Traffic() []topology.Traffic
	// Cut returns how many links between nodes were closed because too much
	// data was waiting to be sent.
	Cut() int64

	// Meet connects this node to a node of another cluster, and so joins the
	// clusters.
	Meet(host string, port, busPort int) error
	// Forget removes a node from this node's view of the cluster.
	Forget(id string) error
	// Replicate makes this node a replica of the given node.
	Replicate(id string) error
	// Failover makes this replica the primary of its shard. Normally, the old
	// primary helps. With `force`, the replica only needs the votes of other
	// primaries. With `takeover`, it needs neither.
	Failover(force, takeover bool) error
	// Reset makes this node leave the cluster. With `hard`, the node also gets
	// a new id, and its epochs begin at 0 again.
	Reset(hard bool) error
	// FlushSlots removes this node as the owner of all its slots.
	FlushSlots() error
	// SetConfigEpoch sets the epoch of a node that does not have one yet.
	SetConfigEpoch(epoch uint64) error
	// BumpEpoch gives this node a new epoch, higher than that of any other
	// node. If this node already has the highest epoch, bumped is false.
	BumpEpoch() (epoch uint64, bumped bool)
	// SaveConfig writes this node's view of the cluster to the node's file.
	SaveConfig() error
	// Publish sends a message to the subscribers on the other nodes. If shard
	// is true, it sends the message only to the nodes of this node's shard.
	// Publish must return at once, since the caller may hold slot locks.
	Publish(channel, message []byte, shard bool)
}

// gossip returns the control plane if its nodes exchange messages. Otherwise,
// it returns nil.
func (d *Dispatcher) gossip() Gossiping {
	if g, ok := d.Cluster.(Gossiping); ok && g.Gossips() {
		return g
	}
	return nil
}

// gossipCommands returns the subcommands of CLUSTER that exist only if the
// nodes exchange messages.
func gossipCommands() []Command {
	row := func(name string, arity int, flags Flags, run func(*Context, Gossiping)) Command {
		return Command{Name: name, Arity: arity, Flags: flags | Admin | Stale | Gossips | OffLoop | Alone, Run: func(c *Context) {
			g := c.gossip()
			if g == nil { // DFLYCLUSTER CONFIG has just ended the exchange of messages
				c.unknown(c.byName["cluster"])
				return
			}
			run(c, g)
		}}
	}
	return []Command{
		row("bumpepoch", 2, NoAsyncLoading, bumpEpoch),
		row("failover", -2, NoAsyncLoading, clusterFailover),
		row("flushslots", 2, NoAsyncLoading, flushSlots),
		row("forget", 3, NoAsyncLoading, func(c *Context, g Gossiping) { c.okOrError(g.Forget(string(c.Args[2]))) }),
		row("meet", -4, NoAsyncLoading, meet),
		row("replicate", 3, NoAsyncLoading, func(c *Context, g Gossiping) { c.okOrError(g.Replicate(string(c.Args[2]))) }),
		row("reset", -2, NoScript, clusterReset),
		row("saveconfig", 2, NoAsyncLoading, saveConfig),
		row("set-config-epoch", 3, NoAsyncLoading, setConfigEpoch),
	}
}

// find looks up the command or subcommand in args. cmd is nil if there is none,
// or if the control plane does not support it.
func (d *Dispatcher) find(args [][]byte) (cmd, container *Command) {
	cmd, container = d.table.find(args)
	if cmd != nil && cmd.Flags&Gossips != 0 && !d.has(cmd) {
		return nil, d.byName["cluster"]
	}
	return cmd, container
}

// has reports whether the control plane supports a command. It also returns
// true for a standalone server, where the command itself replies with an error.
func (d *Dispatcher) has(cmd *Command) bool {
	return cmd.Flags&Gossips == 0 || d.Cluster == nil || d.gossip() != nil
}

func bumpEpoch(c *Context, g Gossiping) {
	epoch, bumped := g.BumpEpoch()
	word := "STILL"
	if bumped {
		word = "BUMPED"
	}
	c.Simple(fmt.Sprintf("%s %d", word, epoch))
}

func clusterFailover(c *Context, g Gossiping) {
	switch {
	case len(c.Args) > 3:
		c.WrongSubcommand()
	case len(c.Args) == 2:
		c.okOrError(g.Failover(false, false))
	case handler.IsWord(c.Args[2], "force"):
		c.okOrError(g.Failover(true, false))
	case handler.IsWord(c.Args[2], "takeover"):
		c.okOrError(g.Failover(true, true))
	default:
		c.Error(handler.ErrSyntax)
	}
}

func flushSlots(c *Context, g Gossiping) {
	if store.Keys(c.Store) > 0 {
		c.Error("ERR DB must be empty to perform CLUSTER FLUSHSLOTS.")
		return
	}
	c.okOrError(g.FlushSlots())
}

// busPortDistance is the default offset of the cluster bus port from the client
// port.
const busPortDistance = 10000

func meet(c *Context, g Gossiping) {
	if len(c.Args) > 5 {
		c.WrongSubcommand()
		return
	}
	port, ok := handler.ParseInt(c.Args[3])
	if !ok {
		c.Errorf("ERR Invalid TCP base port specified: %s", handler.Excerpt(c.Args[3]))
		return
	}
	busPort := port + busPortDistance
	if len(c.Args) == 5 {
		if busPort, ok = handler.ParseInt(c.Args[4]); !ok {
			c.Errorf("ERR Invalid TCP bus port specified: %s", handler.Excerpt(c.Args[4]))
			return
		}
	}
	if port < 1 || port > 65535 || busPort < 1 || busPort > 65535 {
		c.Errorf("ERR Invalid node address specified: %s:%s", handler.Excerpt(c.Args[2]), handler.Excerpt(c.Args[3]))
		return
	}
	c.okOrError(g.Meet(string(handler.Excerpt(c.Args[2])), int(port), int(busPort)))
}

// voting is a Gossiping cluster that needs a majority of its nodes.
type voting interface {
	// ResetMajority makes this node the only voter. Without force, it only returns
	// a warning.
	ResetMajority(force bool) error
}

func clusterReset(c *Context, g Gossiping) {
	v, votes := g.(voting)
	force := len(c.Args) == 4 && handler.IsWord(c.Args[3], "force")
	switch {
	case votes && (len(c.Args) == 3 || force) && handler.IsWord(c.Args[2], "majority"):
		c.okOrError(v.ResetMajority(force))
	case len(c.Args) > 3:
		c.WrongSubcommand()
	case len(c.Args) == 2 || handler.IsWord(c.Args[2], "soft"):
		c.okOrError(g.Reset(false))
	case handler.IsWord(c.Args[2], "hard"):
		c.okOrError(g.Reset(true))
	default:
		c.Error(handler.ErrSyntax)
	}
}

func saveConfig(c *Context, g Gossiping) {
	if err := g.SaveConfig(); err != nil {
		c.Errorf("ERR error saving the cluster node config: %v", err)
		return
	}
	c.OK()
}

func setConfigEpoch(c *Context, g Gossiping) {
	epoch, ok := c.IntArg(2)
	switch {
	case !ok:
	case epoch < 0:
		c.Errorf("ERR Invalid config epoch specified: %d", epoch)
	default:
		c.okOrError(g.SetConfigEpoch(uint64(epoch)))
	}
}
