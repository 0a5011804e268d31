package command

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/datatypes"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// debugReload dumps and restores every key, as the commands DUMP and RESTORE
// do. The values must not change. Redis instead writes all keys to a file and
// reads it again.
func debugReload(c *Context) {
	for s := range int(c.Store.Count()) {
		if c.Store.Account(slot.Slot(s)).Keys == 0 {
			continue
		}
		err := reload(c.Store.Lock(slot.Slot(s), c.NowMillis), c.Node.Limits())
		c.Store.Unlock(slot.Slot(s))
		if err != nil {
			c.Errorf("ERR Error trying to load the RDB dump: %v", err)
			return
		}
	}
	c.OK()
}

// reload dumps and restores the keys of one slot.
func reload(t store.Table, limits *Limits) error {
	var keys [][]byte
	eachKey(t, func(key []byte, _ store.Entry) { keys = append(keys, bytes.Clone(key)) })
	for _, key := range keys {
		before, found := t.Peek(key)
		if !found {
			continue
		}
		after, err := value.ReadDump(value.AppendDump(nil, before), limits)
		if err != nil {
			return err
		}
		after.ExpireAtMillis = before.ExpireAtMillis
		t.Set(key, after)
	}
	return nil
}

func debugLoadAppendOnly(c *Context) {
	switch {
	case c.AppendOnly == nil:
		c.Error("ERR this node has no append-only file")
		return
	case !c.detached:
		c.Error("ERR DEBUG LOADAOF cannot be part of a transaction or script")
		return
	}
	switch err := c.AppendOnly.Reload(); {
	case errors.Is(err, ErrNoAppendOnly):
		c.Errorf("ERR %v", err)
	case err != nil:
		c.Errorf("ERR cannot load the append-only file, so the server is shutting down: %v", err)
	default:
		c.OK()
	}
}

// debugPopulate creates the requested number of string keys. As in Redis, they
// are not sent to replicas or written to the append-only file.
func debugPopulate(c *Context) {
	if len(c.Args) > 5 {
		c.WrongSubcommand()
		return
	}
	count, ok := c.ValidInt(2, 0, handler.NoLimit, handler.ErrNotPositive)
	if !ok {
		return
	}
	prefix, size := "key", int64(0)
	if len(c.Args) > 3 {
		prefix = string(c.Args[3])
	}
	if len(c.Args) > 4 {
		if size, ok = c.ValidInt(4, 0, store.MaxValueBytes, handler.ErrNotPositive); !ok {
			return
		}
	}
	if !c.detached {
		c.Error("ERR DEBUG POPULATE cannot be part of a transaction or script")
		return
	}
	applier := c.NewApplier()
	set, nx := []byte("SET"), []byte("NX")
	var key, value []byte
	for i := range count {
		select {
		case <-c.Done:
			return
		default:
		}
		key = strconv.AppendInt(append(append(key[:0], prefix...), ':'), i, 10)
		value = strconv.AppendInt(append(value[:0], "value:"...), i, 10)
		if size > 0 {
			value = append(value, make([]byte, max(0, size-int64(len(value))))...)[:size]
		}
		if reply := applier.Apply([][]byte{set, key, value, nx}, 0); len(reply) > 0 && reply[0] == '-' {
			c.Errorf("ERR after %d keys: %s", i, reply[1:len(reply)-2])
			return
		}
	}
	c.OK()
}

// debugTable replies with hash table statistics for a set, hash or sorted set,
// in Redis's format.
func debugTable(c *Context) {
	key := c.Args[2]
	s := c.Store.Count().Of(key)
	defer c.Store.Unlock(s)
	e, found := c.Store.Lock(s, c.NowMillis).Peek(key)
	if e.Type == store.Hash && e.Form == store.Hashtable {
		e.Object = datatypes.UnpackHash(e.Value, nil) // OBJECT ENCODING has promised a table
	}
	table, isTable := e.Object.(interface {
		Chains() []int
		Len() int
	})
	switch {
	case !found:
		c.Error(handler.ErrNoKey)
	case !isTable:
		c.Error("ERR The value stored at the specified key is not represented using an hash table")
	default:
		c.Verbatim(describeTable(table.Len(), table.Chains()))
	}
}

// describeTable returns the statistics of a hash table in text form. chains[n]
// is the number of buckets with n entries.
func describeTable(entries int, chains []int) string {
	buckets, longest := 0, 0
	for length, n := range chains {
		buckets += n
		if n > 0 {
			longest = length
		}
	}
	used := buckets - chains[0]
	mean := float64(entries) / float64(used)
	var text strings.Builder
	fmt.Fprintf(&text, "Hash table 0 stats (main hash table):\n table size: %d\n number of elements: %d\n different slots: %d\n max chain length: %d\n"+
		" avg chain length (counted): %.2f\n avg chain length (computed): %.2f\n Chain length distribution:\n", buckets, entries, used, longest, mean, mean)
	for length, n := range chains {
		if n > 0 {
			fmt.Fprintf(&text, "   %d: %d (%.2f%%)\n", length, n, 100*share(int64(n), int64(buckets)))
		}
	}
	return text.String()
}

// debugReplyBuffer accepts the arguments of DEBUG REPLYBUFFER, but does
// nothing. Tests that were written for Redis use it to stop Redis from resizing
// reply buffers.
func debugReplyBuffer(c *Context) {
	switch to := c.Args[3]; {
	case handler.IsWord(c.Args[2], "resizing"):
	case !handler.IsWord(c.Args[2], "peak-reset-time"):
		c.WrongSubcommand()
		return
	case handler.WordIndex(to, "never", "reset") >= 0:
	default:
		if _, ok := c.IntArg(3); !ok {
			return
		}
	}
	c.OK()
}
