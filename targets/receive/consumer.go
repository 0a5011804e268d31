package receive

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
)

// consumer is a member of a consumer group. It reads all of its streams in one
// slot over one connection. It waits for entries with XREADGROUP and BLOCK, and
// passes them to the sink. It sends the acknowledgements together with the next
// read.
type consumer struct {
	all     *Receivers
	number  int // index of its receiver group
	in      *request.Reception
	name    string
	streams []string
	addr    string

	read    []byte // the encoded XREADGROUP command
	frame   []byte
	unacked int64 // number of entries that were read, but whose acknowledgement is not confirmed yet
	listens bool  // the consumer has started reading at least once
}

// errNoGroup means that a stream or its group does not exist, for example after
// a restart without data.
var errNoGroup = errors.New("no such stream or group")

// errAgain means that the slot is moving, so that the consumer must ask the
// same node again.
var errAgain = errors.New("the slot is being migrated")

// transientErrors holds the first words of errors that a migration or an
// election causes. Such errors soon go away on their own.
var transientErrors = []string{"ASK", "TRYAGAIN", "CLUSTERDOWN", "UNBLOCKED", "LOADING"}

// errMoved means that the slot is on another node. The consumer's addr already
// holds that node's address.
var errMoved = errors.New("moved")

// run reads until the Receivers are closed.
func (c *consumer) run() {
	args := []string{request.ReadGroup, "GROUP", c.in.Group, c.name, "COUNT", strconv.Itoa(c.in.Batch),
		"BLOCK", strconv.FormatInt(c.in.Block.Milliseconds(), 10), "STREAMS"}
	c.read = resp.AppendCommand(nil, slices.Concat(args, c.streams, slices.Repeat([]string{">"}, len(c.streams)))...)
	counts := &c.all.counts[c.number]
	from := "$" // skip entries from before the run
	for {
		err := c.serve(from)
		if c.all.ctx.Err() != nil {
			return
		}
		switch {
		case errors.Is(err, errMoved):
			counts.moved.Add(1)
		case errors.Is(err, errAgain):
		case errors.Is(err, errNoGroup):
			counts.errors.Add(1)
		default:
			if !c.listens {
				c.all.failOpen(err)
			}
			counts.reconnects.Add(1)
			c.addr = c.all.next(c.addr)
		}
		if !c.all.pause() {
			return
		}
		from = "0"
	}
}

// serve opens a connection, creates missing consumer groups, and reads until an
// error occurs. Newly created groups start after the entry with the given ID.
func (c *consumer) serve(from string) error {
	conn, err := c.all.dial(c.addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	c.all.counts[c.number].connections.Add(1)
	defer c.all.counts[c.number].connections.Add(-1)
	defer func() { c.addUnacknowledged(-c.unacked) }()
	for _, stream := range c.streams {
		reply, err := conn.Ask("XGROUP", "CREATE", stream, c.in.Group, from, "MKSTREAM")
		if err != nil {
			return fmt.Errorf("node %s: XGROUP CREATE %s: %w", c.addr, stream, err)
		}
		if reply.IsError() && !bytes.HasPrefix(reply.Text, []byte("BUSYGROUP")) {
			return c.failure("XGROUP CREATE "+stream, reply.Text)
		}
	}
	if !c.listens {
		c.listens = true
		c.all.markListening()
	}
	acks := 0
	c.frame = append(c.frame[:0], c.read...)
	for {
		if err := conn.Send(c.frame); err != nil {
			return fmt.Errorf("node %s: %w", c.addr, err)
		}
		c.frame = c.frame[:0]
		if acks, err = c.answers(conn, acks); err != nil {
			return err
		}
		c.frame = append(c.frame, c.read...)
	}
}

// failure returns the Go error for a server's error reply.
func (c *consumer) failure(command string, text []byte) error {
	if word, addr := resp.Redirect(text, c.addr); word == "MOVED" {
		c.addr = addr
		return errMoved
	}
	word, _, _ := bytes.Cut(text, []byte(" "))
	if slices.Contains(transientErrors, string(word)) {
		return errAgain
	}
	if string(word) == "NOGROUP" {
		return errNoGroup
	}
	c.all.counts[c.number].errors.Add(1)
	return fmt.Errorf("node %s: %s: %s", c.addr, command, text)
}

// answers reads the replies to several XACKs and to the read that follows them.
// The parameter acks is the number of XACKs sent. The method writes the XACKs
// for the new entries to c.frame, and returns how many it wrote.
func (c *consumer) answers(conn *messageConn, acks int) (next int, err error) {
	for range acks {
		reply, err := conn.Next()
		if err != nil {
			return 0, fmt.Errorf("node %s: XACK: %w", c.addr, err)
		}
		if n, err := strconv.ParseInt(string(reply.Text), 10, 64); err == nil && reply.Kind == resp.Int {
			c.all.counts[c.number].acked.Add(n)
		}
	}
	c.addUnacknowledged(-c.unacked)
	reply, err := conn.Next()
	switch {
	case err != nil:
		return 0, fmt.Errorf("node %s: %s: %w", c.addr, request.ReadGroup, err)
	case reply.IsError():
		return 0, c.failure(request.ReadGroup, reply.Text)
	case reply.Kind == resp.Null:
		return 0, nil // no entry arrived in time
	}
	return c.take(conn, reply)
}

// take hands the sink the entries of an XREADGROUP reply. The reply holds the
// name and the entries of each stream, and the id and the fields of each entry.
// take returns the number of XACK commands that it has added to c.frame.
func (c *consumer) take(conn *messageConn, reply resp.Reply) (acks int, err error) {
	elements := resp.ElementsOf(reply.Raw)
	head, _ := elements.Next()
	if head.Kind != resp.Array {
		return 0, fmt.Errorf("node %s: %s: %w", c.addr, request.ReadGroup, errNotRESP)
	}
	var ids [][]byte
	for range head.Len {
		elements.Next() // the array [name, entries]
		key, _ := elements.Next()
		entries, ok := elements.Next()
		if !ok || entries.Kind != resp.Array {
			return 0, fmt.Errorf("node %s: %s: %w", c.addr, request.ReadGroup, errNotRESP)
		}
		ids = ids[:0]
		for range entries.Len {
			elements.Next() // the array [id, fields]
			id, _ := elements.Next()
			fields, ok := elements.Next()
			if !ok {
				return 0, fmt.Errorf("node %s: %s: %w", c.addr, request.ReadGroup, errNotRESP)
			}
			ids = append(ids, id.Text)
			c.addUnacknowledged(1) // must happen before the sink gets the entry
			c.entry(conn, key.Text, &elements, fields)
		}
		if len(ids) > 0 {
			acks++
			c.frame = resp.AppendArray(c.frame, 3+len(ids))
			c.frame = resp.AppendBulk(c.frame, "XACK")
			c.frame = resp.AppendBulk(c.frame, key.Text)
			c.frame = resp.AppendBulk(c.frame, c.in.Group)
			for _, id := range ids {
				c.frame = resp.AppendBulk(c.frame, id)
			}
		}
	}
	return acks, nil
}

// addUnacknowledged adds n to the number of entries that were read, but whose
// acknowledgement is not confirmed yet.
func (c *consumer) addUnacknowledged(n int64) {
	c.unacked += n
	c.all.unacked.Add(n)
}

// entry hands the sink the first field value that carries a stamp. An entry
// that was deleted in the meantime has no fields.
func (c *consumer) entry(conn *messageConn, key []byte, elements *resp.Elements, fields resp.Reply) {
	if fields.Kind != resp.Array {
		return
	}
	stamped := false
	for i := range fields.Len {
		text, _ := elements.Next()
		if stamped || i%2 == 0 {
			continue
		}
		if _, _, ok := request.ReadStamp(text.Text, key); ok {
			stamped = true
			c.all.sink.Received(c.number, key, text.Text, conn.arrivals.readAt)
		}
	}
}
