package receive

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"slotbench/internal/redis/resp"
)

// subscriber simulates a client that subscribes to channels. It has a link to
// each node with at least one of its channels.
type subscriber struct {
	all     *Receivers
	number  int // index of its receiver group
	command string

	mu    sync.Mutex // guards s.links, s.known and some fields of each link
	links map[string]*link
	known map[string]bool // channels that any node has confirmed
}

// link is a subscriber's connection to one node. Each of its channels goes
// through these states:
//
//	subscribe --> waiting --(SUBSCRIBE)--> asked --(confirmed)--> held
//	   ^                                     |                     |
//	   +------- MOVED, connection lost ------+---- SUNSUBSCRIBE ---+
type link struct {
	*subscriber
	addr string

	// subscriber.mu guards these fields.
	conn    *messageConn // nil before the connection is open
	waiting []string     // channels to subscribe to when the connection is open
	asked   []string     // channels without a confirmation yet, in the order of the requests
	held    map[string]bool
}

// subscribe subscribes to a channel at the node with the given address.
func (s *subscriber) subscribe(channel, addr string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[addr]
	if l == nil {
		l = &link{subscriber: s, addr: addr, held: map[string]bool{}}
		s.links[addr] = l
		s.all.reading.Go(l.run)
	}
	l.waiting = append(l.waiting, channel)
	if l.conn != nil && l.askWaiting() != nil {
		l.conn.Close() // l.run then subscribes to the channels again
	}
}

// askWaiting sends the subscriptions for the waiting channels. The caller must
// hold l.mu.
func (l *link) askWaiting() error {
	var frame []byte
	for _, channel := range l.waiting {
		frame = resp.AppendCommand(frame, l.command, channel)
	}
	l.asked = append(l.asked, l.waiting...)
	l.waiting = nil
	return l.conn.Send(frame)
}

// run opens the connection and serves it until it closes or has no channel
// left. Then it subscribes to the remaining channels again, over other links.
func (l *link) run() {
	counts := &l.all.counts[l.number]
	conn, err := l.all.dial(l.addr)
	next := l.addr
	if err != nil {
		l.all.failOpen(err)
		next = l.all.next(l.addr)
	} else {
		counts.connections.Add(1)
		l.listen(conn)
		conn.Close()
		counts.connections.Add(-1)
	}
	l.mu.Lock()
	delete(l.links, l.addr)
	left := slices.AppendSeq(append(l.waiting, l.asked...), maps.Keys(l.held))
	l.mu.Unlock()
	if len(left) == 0 || !l.all.pause() {
		return
	}
	counts.reconnects.Add(1)
	for _, channel := range left {
		l.subscribe(channel, next)
	}
}

// listen subscribes to the waiting channels and reports messages. It returns
// when the connection closes or has no channel left.
func (l *link) listen(conn *messageConn) {
	l.mu.Lock()
	l.conn = conn
	err := l.askWaiting()
	l.mu.Unlock()
	for err == nil {
		var reply resp.Reply
		if reply, err = conn.Next(); err != nil {
			return
		}
		if reply.IsError() {
			l.subscriptionFailed(reply.Text)
		} else {
			l.push(conn, reply)
		}
		l.mu.Lock()
		idle := len(l.waiting)+len(l.asked)+len(l.held) == 0
		if idle {
			delete(l.links, l.addr) // new channels now get a new link
		}
		l.mu.Unlock()
		if idle {
			return
		}
	}
}

// push handles a message, which is an array [kind, channel, content].
func (l *link) push(conn *messageConn, reply resp.Reply) {
	elements := resp.ElementsOf(reply.Raw)
	head, _ := elements.Next()
	kind, okKind := elements.Next()
	channel, okChannel := elements.Next()
	content, ok := elements.Next()
	if head.Len != 3 || !okKind || !okChannel || !ok {
		return // a PONG, or an unknown message from a newer server
	}
	switch string(kind.Text) {
	case "message", "smessage":
		l.all.sink.Received(l.number, channel.Text, content.Text, conn.arrivals.readAt)
	case "subscribe", "ssubscribe":
		l.confirmed(string(channel.Text))
	case "unsubscribe", "sunsubscribe": // the server sends this unsolicited when the slot moves away
		l.leave(string(channel.Text), l.all.next(l.addr))
	}
}

// confirmed records that the server has confirmed the oldest requested
// subscription.
func (l *link) confirmed(channel string) {
	l.mu.Lock()
	if len(l.asked) > 0 {
		l.asked = l.asked[1:]
	}
	l.held[channel] = true
	isFirst := !l.known[channel]
	l.known[channel] = true
	l.mu.Unlock()
	if isFirst {
		l.all.markListening()
	}
}

// leave subscribes to a channel at another node, after this node has ended the
// subscription.
func (l *link) leave(channel, addr string) {
	l.mu.Lock()
	delete(l.held, channel)
	l.mu.Unlock()
	l.all.counts[l.number].moved.Add(1)
	l.subscribe(channel, addr)
}

// subscriptionFailed handles an error reply, which belongs to the oldest
// requested subscription.
func (l *link) subscriptionFailed(text []byte) {
	l.mu.Lock()
	if len(l.asked) == 0 {
		l.mu.Unlock()
		return
	}
	channel := l.asked[0]
	l.asked = l.asked[1:]
	l.mu.Unlock()
	if word, addr := resp.Redirect(text, l.addr); word == "MOVED" {
		l.all.counts[l.number].moved.Add(1)
		l.subscribe(channel, addr)
		return
	}
	l.all.counts[l.number].errors.Add(1)
	l.all.failOpen(fmt.Errorf("node %s: %s %s: %s", l.addr, l.command, channel, text))
	l.all.reading.Go(func() {
		if l.all.pause() {
			l.subscribe(channel, l.addr)
		}
	})
}
