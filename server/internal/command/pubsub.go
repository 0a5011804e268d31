package command

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/topology"
)

// subscription is the kind of a subscription. A client can subscribe to a
// channel, to all channels that match a pattern, or to a shard channel. A shard
// channel belongs to a slot, as a key does.
type subscription uint8

const (
	toChannel subscription = iota
	toPattern
	toShard
	subscriptionKinds
)

// pubsub holds the subscriptions of all clients. Lock slots before pubsub.mu,
// and never after it.
type pubsub struct {
	mu   sync.RWMutex
	subs [subscriptionKinds]map[string]map[*subscriber]struct{} // subscribers by kind, and by channel or pattern

	// delivering is held while a message is passed to its subscribers, so that
	// all of them get the messages in one order. Lock it after mu.
	delivering sync.Mutex
}

// subscriber holds the subscriptions of one client. pubsub.mu guards its
// fields.
type subscriber struct {
	push  func(frame []byte)
	names [subscriptionKinds]map[string]struct{}
	bytes atomic.Int64 // approximate memory that the subscriptions use
}

// add adds a subscription. It returns the client's subscription count; see
// subscriber.count.
func (p *pubsub) add(s *subscriber, kind subscription, name string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.names[kind] == nil {
		s.names[kind] = make(map[string]struct{})
	}
	if _, twice := s.names[kind][name]; !twice {
		s.bytes.Add(int64(len(name) + heldOverhead))
	}
	s.names[kind][name] = struct{}{}
	if p.subs[kind] == nil {
		p.subs[kind] = make(map[string]map[*subscriber]struct{})
	}
	if p.subs[kind][name] == nil {
		p.subs[kind][name] = make(map[*subscriber]struct{})
	}
	p.subs[kind][name][s] = struct{}{}
	return s.count(kind)
}

// remove removes a subscription. It returns the client's subscription count;
// see subscriber.count.
func (p *pubsub) remove(s *subscriber, kind subscription, name string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.drop(s, kind, name)
}

// drop removes a subscription. It returns the client's subscription count; see
// subscriber.count. The caller must hold p.mu.
func (p *pubsub) drop(s *subscriber, kind subscription, name string) int {
	if _, had := s.names[kind][name]; had {
		s.bytes.Add(-int64(len(name) + heldOverhead))
	}
	delete(s.names[kind], name)
	delete(p.subs[kind][name], s)
	if len(p.subs[kind][name]) == 0 {
		delete(p.subs[kind], name)
	}
	return s.count(kind)
}

// count returns the subscription count that SUBSCRIBE and similar commands
// report. For shard channels, this is the number of the client's shard
// channels. Otherwise, it is the number of its channels and patterns together.
func (s *subscriber) count(kind subscription) int {
	if kind == toShard {
		return len(s.names[toShard])
	}
	return len(s.names[toChannel]) + len(s.names[toPattern])
}

// namesOf returns the channels or patterns to which a client has subscribed.
// kind selects one kind of subscription.
func (p *pubsub) namesOf(s *subscriber, kind subscription) []string {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return slices.Collect(maps.Keys(s.names[kind]))
}

// counts returns how many subscriptions of each kind a client has.
func (p *pubsub) counts(s *subscriber) (n [subscriptionKinds]int) {
	if s == nil {
		return n
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	for kind := range n {
		n[kind] = len(s.names[kind])
	}
	return n
}

// leave removes all subscriptions of a client.
func (p *pubsub) leave(s *subscriber) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for kind, names := range s.names {
		for name := range names {
			p.drop(s, subscription(kind), name)
		}
	}
}

// channels returns how many different channels or patterns have subscribers.
func (p *pubsub) channels(kind subscription) int {
	p.mu.RLock()
	defer p.mu.RUnlock()
	return len(p.subs[kind])
}

// clients returns how many clients have subscriptions.
func (p *pubsub) clients() int {
	p.mu.RLock()
	defer p.mu.RUnlock()
	all := make(map[*subscriber]struct{})
	for _, names := range p.subs {
		for _, to := range names {
			for s := range to {
				all[s] = struct{}{}
			}
		}
	}
	return len(all)
}

// publish sends a message to all subscribers and returns the number of
// deliveries. A client with several matching subscriptions receives the message
// several times, and is counted each time.
func (p *pubsub) publish(kind subscription, channel, message []byte) int {
	p.mu.RLock()
	defer p.mu.RUnlock()
	receivers := 0
	send := func(to map[*subscriber]struct{}, frame []byte) {
		if receivers == 0 { // a message without subscribers needs no lock
			p.delivering.Lock()
		}
		for s := range to {
			s.push(frame)
		}
		receivers += len(to)
	}
	if to := p.subs[kind][string(channel)]; len(to) > 0 {
		word := "message"
		if kind == toShard {
			word = "smessage"
		}
		send(to, resp.AppendCommand(nil, []byte(word), channel, message))
	}
	if kind == toChannel {
		for pattern, to := range p.subs[toPattern] {
			if glob.Match([]byte(pattern), channel) {
				send(to, resp.AppendCommand(nil, []byte("pmessage"), []byte(pattern), channel, message))
			}
		}
	}
	if receivers > 0 {
		p.delivering.Unlock()
	}
	return receivers
}

// Subscribed reports whether the client has at least one subscription.
func (d *Dispatcher) Subscribed(client *Client) bool {
	if client.state&subscribed == 0 {
		return false
	}
	if d.pubsub.counts(client.sub) == [subscriptionKinds]int{} { // the subscriptions have ended because their slots have moved
		client.state &^= subscribed
		return false
	}
	return true
}

// Pinned reports whether the server may send messages to the client at any
// time. The connection must then not move to another event loop. Otherwise,
// messages could arrive in the wrong order.
func (d *Dispatcher) Pinned(client *Client) bool {
	return client.state&(monitoring|replicating) != 0 || client.Intake != nil || d.Subscribed(client)
}

// unsubscribeMoved removes the subscriptions to shard channels whose slots have
// moved to other nodes. It sends each affected subscriber a sunsubscribe message.
func (c *Context) unsubscribeMoved() {
	p := &c.pubsub
	p.mu.Lock()
	defer p.mu.Unlock()
	for channel, to := range p.subs[toShard] {
		if kind := c.route(c.Store.Count().Of([]byte(channel)), Pubsub).Kind; kind != topology.Moved && kind != topology.Unbound {
			continue
		}
		for s := range to {
			left := p.drop(s, toShard, channel)
			frame := resp.AppendBulk(resp.AppendArray(nil, 3), "sunsubscribe")
			s.push(resp.AppendInt(resp.AppendBulk(frame, channel), int64(left)))
		}
	}
}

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

// These are the message types that confirm subscribing and unsubscribing.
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
			if _, ok := c.PatternArg(1 + i); !ok {
				return
			}
		}
		n := c.pubsub.add(client.sub, kind, string(name))
		c.confirm(subscribeWords[kind])
		c.Bulk(name)
		c.Int(int64(n))
		client.state |= subscribed
		client.MessagesFirst = false // in a transaction: no message may precede this confirmation
	}
}

// confirm writes the header of a subscribe or unsubscribe confirmation.
func (c *Context) confirm(word string) {
	c.Out = resp.AppendBulk(resp.AppendPush(c.Out, c.Client.Proto, 3), word)
	c.replyIsPush = true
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
	client.MessagesFirst = true
	c.Subscribed(client) // clears the client's "subscribed" bit if no subscription is left
}

// publish sends a message to all subscribers. If the publisher itself is
// subscribed, it receives the message before the reply.
func (c *Context) publish(kind subscription) {
	if c.mode == Direct && !c.detached && c.Client.sub != nil {
		c.Client.MessagesFirst = true
	}
	c.Int(int64(c.pubsub.publish(kind, c.Args[1], c.Args[2])))
	if c.Router == nil { // a standalone server sends the message to its replicas; in a cluster, the nodes exchange messages
		c.EffectAsIs()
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
	d.pubsub.publish(kind, channel, message)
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
		c.WrongSubcommand()
		return
	}
	var pattern []byte
	if len(c.Args) == 3 {
		var ok bool
		if pattern, ok = c.PatternArg(2); !ok {
			return
		}
	}
	var names []string
	c.pubsub.mu.RLock()
	for name := range c.pubsub.subs[kind] {
		if pattern == nil || glob.Match(pattern, []byte(name)) {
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
