package persist

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"strconv"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/value"
)

// itemsPerCommand is the maximum number of elements per command in a base, as
// in Redis.
const itemsPerCommand = 64

// commandSnapshot writes a base that consists of commands (aof-use-rdb-preamble
// no). It converts the RDB file that snapshot writes.
func commandSnapshot(ctx context.Context, w io.Writer, snapshot func(context.Context, io.Writer) error) error {
	from, to := io.Pipe()
	done := make(chan error, 1)
	go func() {
		err := snapshot(ctx, to)
		_ = to.CloseWithError(err) // CloseWithError never fails
		done <- err
	}()
	err := writeCommands(w, from)
	_ = from.CloseWithError(err) // CloseWithError never fails; it makes the snapshot end
	return cmp.Or(<-done, err)
}

// writeBytes is the size of the buffer through which a base is written.
const writeBytes = 256 << 10

// writeCommands reads an RDB file, and writes commands that create its keys.
func writeCommands(w io.Writer, file io.Reader) error {
	in := rdb.NewReader(file, false)
	c := &keyCommands{out: bufio.NewWriterSize(w, writeBytes)}
	var stream *value.StreamBuilder
	v := rdb.Value{Large: func(kind rdb.Kind) rdb.Visitor {
		if kind != rdb.Stream {
			return c
		}
		stream = value.NewStreamBuilder()
		return stream
	}}
	c.write([]byte(selectZero))
	for c.err == nil {
		key, err := in.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		c.begin(key)
		expire := key.ExpireMillis
		if err := in.Read(&v); err != nil {
			return err
		}
		if stream != nil {
			s, err := stream.Stream()
			if err != nil {
				return err
			}
			c.stream(s)
			stream = nil
		} else {
			v.Visit(c)
		}
		c.end(expire)
	}
	return c.out.Flush()
}

// keyCommands receives the elements of a key's value, and writes commands that
// create the key.
type keyCommands struct {
	out    *bufio.Writer
	err    error
	key    []byte
	kind   rdb.Kind
	args   []byte // arguments of the next command, after the key
	count  int    // number of args
	member []byte // member of a sorted set; its score comes next
}

// adders maps each type to the command that adds its elements.
var adders = map[rdb.Kind]string{rdb.String: "SET", rdb.List: "RPUSH", rdb.Set: "SADD", rdb.SortedSet: "ZADD", rdb.Hash: "HMSET", rdb.Stream: "XADD"}

func (c *keyCommands) begin(key *rdb.Entry) {
	c.key, c.kind = append(c.key[:0], key.Key...), key.Kind
}

// Text receives a string's value, an element, or a field or value of a hash.
func (c *keyCommands) Text(text []byte) {
	if c.kind == rdb.SortedSet {
		c.member = append(c.member[:0], text...)
		return
	}
	c.add(text)
}

// Score receives the score of the member last passed to Text.
func (c *keyCommands) Score(score float64) {
	c.add(value.AppendScore(nil, score))
	c.add(c.member)
}

func (c *keyCommands) add(arg []byte) {
	c.args = resp.AppendBulk(c.args, arg)
	c.count++
	items := c.count
	if c.kind == rdb.Hash || c.kind == rdb.SortedSet {
		items /= 2 // an element consists of two arguments, which must be in the same command
		if c.count%2 != 0 {
			return
		}
	}
	if items == itemsPerCommand {
		c.flush()
	}
}

func (c *keyCommands) flush() {
	if c.count == 0 {
		return
	}
	head := resp.AppendArray(nil, 2+c.count)
	head = resp.AppendBulk(head, adders[c.kind])
	c.write(resp.AppendBulk(head, c.key))
	c.write(c.args)
	c.args, c.count = c.args[:0], 0
}

// end writes the key's last commands. expireAtMillis is 0 if the key does not
// expire.
func (c *keyCommands) end(expireAtMillis int64) {
	c.flush()
	if expireAtMillis != 0 {
		c.command("PEXPIREAT", string(c.key), strconv.FormatInt(expireAtMillis, 10))
	}
}

// write writes to the buffer, which refuses all writes after its first error.
func (c *keyCommands) write(p []byte) { _, c.err = c.out.Write(p) }

// stream writes the commands that create a stream, as Redis does. They cannot
// restore pending entries that have been deleted from the stream.
func (c *keyCommands) stream(s *value.Stream) {
	if s.Length == 0 { // an empty stream needs a command that creates it, since it may have no group
		c.command("XADD", string(c.key), "MAXLEN", "0", "0-1", "x", "y")
	}
	for i := s.Between(rdb.StreamID{}, rdb.MaxStreamID, false); i.Next(); {
		c.args, c.count = resp.AppendBulk(c.args[:0], i.ID.Append(nil)), 1
		for i.Fields > 0 {
			name, text := i.Field()
			c.args = resp.AppendBulk(resp.AppendBulk(c.args, name.Append(nil)), text.Append(nil))
			c.count += 2
		}
		c.flush()
	}
	c.command("XSETID", string(c.key), idText(s.Last), "ENTRIESADDED", strconv.FormatUint(min(s.Added, math.MaxInt64), 10), "MAXDELETEDID", idText(s.MaxDeleted))
	for _, g := range s.Groups() {
		c.command("XGROUP", "CREATE", string(c.key), g.Name, idText(g.Last), "ENTRIESREAD", strconv.FormatInt(max(g.Read, value.UnknownRead), 10))
		for _, consumer := range g.Consumers() {
			if consumer.Pending() == 0 {
				c.command("XGROUP", "CREATECONSUMER", string(c.key), g.Name, consumer.Name)
				continue
			}
			g.EachPending(rdb.StreamID{}, consumer, func(d *value.Delivery) bool {
				c.command("XCLAIM", string(c.key), g.Name, consumer.Name, "0", idText(d.ID), "TIME", strconv.FormatInt(d.AtMillis, 10),
					"RETRYCOUNT", strconv.FormatInt(int64(d.Count), 10), "JUSTID", "FORCE")
				return c.err == nil
			})
		}
	}
}

func idText(id rdb.StreamID) string { return string(id.Append(nil)) }

func (c *keyCommands) command(words ...string) { c.write(resp.AppendCommand(nil, words...)) }
