package command

import (
	"bytes"
	"strconv"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/store"
	"slotbench/server/internal/topology"
)

// routing says whether this cluster node runs a command, or how it replies
// instead.
type routing uint8

const (
	runHere routing = iota
	replyMoved
	replyAsk
	replyTryAgain
	replyUnbound
	replyDown
	replyReadsOnly
)

// keysHere counts the distinct keys of a command, and how many of them this
// node lacks. It compares each key only with the first one, as Redis does. A
// repeated key may thus count twice.
type keysHere struct {
	first         []byte
	keys, missing int
}

func (k *keysHere) add(t store.Table, key []byte) {
	switch {
	case k.keys == 0:
		k.first = key
	case bytes.Equal(key, k.first):
		return
	}
	k.keys++
	if _, found := t.Peek(key); !found {
		k.missing++
	}
}

// decide returns how a cluster node handles a command, by the rules of Redis.
// The command has its keys in one slot. The argument `keys` counts the distinct
// keys, and `missing` counts those that the node lacks.
func decide(kind topology.RouteKind, asking bool, keys, missing int) routing {
	switch kind {
	case topology.Mine:
		return runHere
	case topology.Migrating:
		switch {
		case missing == 0:
			return runHere
		case missing < keys:
			return replyTryAgain
		}
		return replyAsk
	case topology.Importing:
		switch {
		case !asking:
			return replyMoved
		case keys > 1 && missing > 0:
			return replyTryAgain
		}
		return runHere
	case topology.Moved, topology.Copied:
		return replyMoved
	case topology.Unbound:
		return replyUnbound
	case topology.DownToWrites:
		return replyReadsOnly
	}
	return replyDown
}

// readsCopy reports whether this replica runs the command instead of
// redirecting it to the primary. A replica runs read-only commands if the
// client has sent READONLY. It also runs commands for shard channels.
func (c *Context) readsCopy(route topology.Route, flags Flags) bool {
	return route.Kind == topology.Copied && flags&Write == 0 && (c.Client.ReadOnly || flags&Pubsub != 0)
}

const errDownToWrites = "CLUSTERDOWN The cluster is down and only accepts read commands"

// redirect replies with the redirection or error for r. The messages match
// Redis's.
func (c *Context) redirect(r routing, addr string) {
	switch r {
	case replyMoved:
		c.redirectTo("MOVED", addr)
	case replyAsk:
		c.redirectTo("ASK", addr)
	case replyTryAgain:
		c.Error("TRYAGAIN Multiple keys request during rehashing of slot")
	case replyUnbound:
		c.clusterDown("Hash slot not served")
	case replyDown:
		c.clusterDown("The cluster is down")
	case replyReadsOnly:
		c.Error(errDownToWrites)
	case runHere:
		panic("command: redirect called for a command that runs on this node")
	}
}

// clusterDown replies CLUSTERDOWN, with the control plane's reason if it has one.
func (c *Context) clusterDown(text string) {
	if c.Cluster != nil && c.Cluster.Map().Why() != "" {
		text += ": " + c.Cluster.Map().Why()
	}
	c.Error("CLUSTERDOWN " + text)
}

// redirectTo replies with MOVED or ASK. It allocates no memory, since there may
// be many redirections while slots move.
func (c *Context) redirectTo(code, addr string) {
	c.Failed, c.ErrorText = true, code
	c.Out = append(c.Out, '-')
	c.Out = append(c.Out, code...)
	c.Out = append(c.Out, ' ')
	c.Out = strconv.AppendInt(c.Out, int64(c.namedSlot()), 10)
	c.Out = append(c.Out, ' ')
	c.Out = append(c.Out, addr...)
	c.Out = append(c.Out, "\r\n"...)
}

// namedSlot returns the slot number for a redirection. Clients cache it, so it
// must be one of the protocol's slot.DefaultCount slots, even if the cluster
// uses a different slot count.
func (c *Context) namedSlot() slot.Slot {
	n := c.Dispatcher.Store.Count() // c.Store may be nil if the command was blocked
	switch {
	case n == slot.DefaultCount:
		return c.Slot
	case len(c.KeyPositions) > 0:
		return slot.Of(c.Args[c.KeyPositions[0]])
	case n > slot.DefaultCount:
		return c.Slot % slot.Slot(slot.DefaultCount)
	}
	return c.Slot * slot.Slot(slot.DefaultCount/n)
}

// Router says which node owns a slot. Commands hold the lock of the slot when
// they call Route.
//
// A goroutine that changes the owner of a slot must hold the slot's lock during
// the change. Alternatively, it can lock and unlock the slot afterwards. In
// both cases, all commands that have used the old owner have then ended.
type Router interface {
	Route(s slot.Slot) topology.Route
}

var _ Router = (*topology.Holder)(nil)

// route returns where a command with keys in slot s must run.
func (c *Context) route(s slot.Slot, flags Flags) topology.Route {
	route := c.Router.Route(s)
	if route.Kind != topology.Down || c.Cluster == nil {
		return route
	}
	return c.Cluster.Map().RouteDown(s, useOf(flags))
}

// useOf returns the purpose for which a command needs its slot.
func useOf(flags Flags) topology.Use {
	switch {
	case flags&Write != 0:
		return topology.Writes
	case flags&Pubsub != 0:
		return topology.Channels
	}
	return topology.Reads
}

// routeHere reports whether this node runs the command. If not, it has replied
// with a redirection or an error. The caller must hold the slot's lock. For a
// script, it must have called takeFooting.
func (c *Context) routeHere(cmd *Command, asking bool) bool {
	if c.trusted {
		return true
	}
	flags := cmd.Flags
	var route topology.Route
	if flags&Holding == 0 {
		route = c.route(c.Slot, flags)
	} else {
		flags = c.flagsFor(cmd, c.Args) // the flags of a script may say that it only reads
		route = c.routeOnFooting(c.Slot, flags)
	}
	return route.Kind == topology.Mine || c.follow(cmd, flags, route, asking)
}

// follow reports whether the route lets this node run the command. If not, it
// has replied with a redirection or an error. If the slot is moving, the caller
// must hold its lock.
func (c *Context) follow(cmd *Command, flags Flags, route topology.Route, asking bool) bool {
	if c.readsCopy(route, flags) {
		return true
	}
	decided := c.decideHere(cmd, route, asking)
	if decided == runHere {
		return true
	}
	c.redirect(decided, route.Addr)
	return false
}

// moving reports whether a route depends on which keys of the slot are here.
func moving(route topology.Route) bool {
	return route.Kind == topology.Migrating || route.Kind == topology.Importing
}

// redirected must be called before a command gets an error such as READONLY,
// OOM or NOSCRIPT. As in Redis, a node gives these only for commands that it
// would otherwise run. Cluster clients repeat a command after MOVED, ASK,
// TRYAGAIN and CLUSTERDOWN, but pass other errors on to the application.
//
// If elsewhere is true, the command has been answered or parked, and o is its
// outcome. No slot may be locked.
func (c *Context) redirected(cmd *Command) (o Outcome, elsewhere bool) {
	switch tx := c.Client.tx; {
	case c.Router == nil || c.trusted:
		return Done, false
	case tx != nil && cmd == c.execCommand:
		return Done, c.redirectedTransaction(tx)
	case cmd.First == 0 && cmd.Keys == nil, tx != nil && cmd.Flags&AtOnce == 0: // queueable has routed the latter
		return Done, false
	}
	if !c.findSlots(cmd) {
		c.reject(cmd)
		return Done, true
	}
	if len(c.slots) == 0 {
		return Done, false
	}
	flags := c.flagsFor(cmd, c.Args)
	route := c.route(c.Slot, flags)
	if !moving(route) {
		c.slots = c.slots[:0]
	} else if !c.holdUnlessBusy() {
		return c.lockFailed(cmd), true
	}
	here := c.follow(cmd, flags, route, c.asking)
	c.release()
	if !here {
		c.reject(cmd)
	}
	return Done, !here
}

// decideHere calls decide. If the slot is moving, it first counts the keys that
// this node lacks.
func (c *Context) decideHere(cmd *Command, route topology.Route, asking bool) routing {
	var here keysHere
	if moving(route) {
		if cmd.Flags&AnyPlace != 0 {
			return runHere
		}
		for _, at := range c.KeyPositions {
			if cmd.Flags&Pubsub != 0 { // channels have no keys that could be missing
				break
			}
			here.add(c.Table, c.Args[at])
		}
	}
	return decide(route.Kind, asking || cmd.Flags&Asking != 0, here.keys, here.missing)
}
