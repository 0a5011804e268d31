package command

import (
	"slices"

	"slotbench/internal/resp"
)

// pubsubCommands returns the pub/sub commands.
func pubsubCommands() []Command {
	const listen = Pubsub | NoScript | Loading | Stale | WhenSubscribed
	const send = Pubsub | Loading | Stale | Fast | MayWrite
	return []Command{
		{Name: "subscribe", Arity: -2, Flags: listen, Run: func(c *Context) { c.subscribe(toChannel) }},
		{Name: "unsubscribe", Arity: -1, Flags: listen, Run: func(c *Context) { c.unsubscribe(toChannel) }},
		{Name: "psubscribe", Arity: -2, Flags: listen, Run: func(c *Context) { c.subscribe(toPattern) }},
		{Name: "punsubscribe", Arity: -1, Flags: listen, Run: func(c *Context) { c.unsubscribe(toPattern) }},
		{Name: "ssubscribe", Arity: -2, Flags: listen, First: 1, Last: -1, KeySpec: "NOT_KEY", Run: func(c *Context) { c.subscribe(toShard) }},
		{Name: "sunsubscribe", Arity: -1, Flags: listen, First: 1, Last: -1, KeySpec: "NOT_KEY", Run: func(c *Context) { c.unsubscribe(toShard) }},
		{Name: "publish", Arity: 3, Flags: send, Run: func(c *Context) { c.publish(toChannel) }},
		{Name: "spublish", Arity: 3, Flags: send, First: 1, KeySpec: "NOT_KEY", Run: func(c *Context) { c.publish(toShard) }},
		{Name: "pubsub", Arity: -2, Subcommands: pubsubSubcommands()},
	}
}

func pubsubSubcommands() []Command {
	const flags = Pubsub | Loading | Stale
	return []Command{
		{Name: "channels", Arity: -2, Flags: flags, Run: func(c *Context) { c.channels(toChannel) }},
		{Name: "numsub", Arity: -2, Flags: flags, Run: func(c *Context) { c.listeners(toChannel) }},
		{Name: "numpat", Arity: 2, Flags: flags, Run: func(c *Context) { c.Int(int64(c.pubsub.channels(toPattern))) }},
		{Name: "shardchannels", Arity: -2, Flags: flags, Run: func(c *Context) { c.channels(toShard) }},
		{Name: "shardnumsub", Arity: -2, Flags: flags, Run: func(c *Context) { c.listeners(toShard) }},
	}
}

// These words are in the messages that confirm the beginning and the end of a
// subscription.
var (
	subscribeWords   = [subscriptionKinds]string{"subscribe", "psubscribe", "ssubscribe"}
	unsubscribeWords = [subscriptionKinds]string{"unsubscribe", "punsubscribe", "sunsubscribe"}
)

func (c *Context) subscribe(kind subscription) {
	client := c.Client
	if client.sub == nil {
		client.sub = &subscriber{push: client.Push}
	}
	for i, name := range c.Args[1:] {
		if kind == toPattern {
			if _, ok := c.patternArg(1 + i); !ok {
				return
			}
		}
		n := c.pubsub.add(client.sub, kind, string(name))
		c.confirm(subscribeWords[kind])
		c.Bulk(name)
		c.Int(int64(n))
		client.state |= subscribed
	}
}

// confirm writes the beginning of a message that confirms a subscription or its
// end.
func (c *Context) confirm(word string) {
	c.Out = resp.AppendBulk(resp.AppendPush(c.Out, c.Client.Proto, 3), word)
	c.pushed = true
}

func (c *Context) unsubscribe(kind subscription) {
	client := c.Client
	names := c.Args[1:]
	if len(names) == 0 && client.sub != nil {
		for _, name := range c.pubsub.namesOf(client.sub, kind) {
			names = append(slices.Clip(names), []byte(name))
		}
	}
	if len(names) == 0 {
		names = [][]byte{nil} // without a subscription, the reply contains null instead of a name
	}
	for _, name := range names {
		left := 0
		if client.sub != nil {
			left = c.pubsub.remove(client.sub, kind, string(name))
		}
		c.confirm(unsubscribeWords[kind])
		if name == nil {
			c.Null()
		} else {
			c.Bulk(name)
		}
		c.Int(int64(left))
	}
	c.Subscribed(client) // clears the client's bit for subscriptions if none is left
}

// publish sends a message to all subscribers. If the client itself is one of
// them, it receives the message before the reply.
func (c *Context) publish(kind subscription) {
	var self func(frame []byte)
	if c.mode == Direct && !c.detached && c.Client.sub != nil {
		self = func(frame []byte) { c.Out = AppendPushed(c.Out, c.Client.Proto, frame) }
	}
	c.Int(int64(c.pubsub.publish(kind, c.Args[1], c.Args[2], c.Client.sub, self)))
	if c.Router == nil { // a standalone server sends the message to its replicas; in a cluster, the nodes exchange messages
		c.effectAsIs()
	} else if g := c.gossip(); g != nil && !c.trusted {
		g.Publish(c.Args[1], c.Args[2], kind == toShard)
	}
}

// Deliver sends a message to the subscribers on this node. The message was
// published on another node.
func (d *Dispatcher) Deliver(channel, message []byte, shard bool) {
	kind := toChannel
	if shard {
		kind = toShard
	}
	d.pubsub.publish(kind, channel, message, nil, nil)
}

// AppendPushed appends a message that was passed to Client.Push. proto is the
// version of the protocol that the client uses.
func AppendPushed(dst []byte, proto int, frame []byte) []byte {
	at := len(dst)
	dst = append(dst, frame...)
	if proto >= 3 && frame[0] == '*' {
		dst[at] = '>'
	}
	return dst
}

// channels replies with the names of all channels that have subscribers. If the
// client has given a pattern, the names must match it.
func (c *Context) channels(kind subscription) {
	if len(c.Args) > 3 {
		c.wrongSubcommand()
		return
	}
	var pattern []byte
	if len(c.Args) == 3 {
		var ok bool
		if pattern, ok = c.patternArg(2); !ok {
			return
		}
	}
	var names []string
	c.pubsub.mu.RLock()
	for name := range c.pubsub.subs[kind] {
		if pattern == nil || resp.MatchPattern(pattern, []byte(name)) {
			names = append(names, name)
		}
	}
	c.pubsub.mu.RUnlock()
	c.bulkStrings(c.Array, names)
}

// listeners replies with the channels in the arguments, each with the number of
// its subscribers.
func (c *Context) listeners(kind subscription) {
	c.pubsub.mu.RLock()
	defer c.pubsub.mu.RUnlock()
	c.Array(2 * len(c.Args[2:]))
	for _, name := range c.Args[2:] {
		c.Bulk(name)
		c.Int(int64(len(c.pubsub.subs[kind][string(name)])))
	}
}
