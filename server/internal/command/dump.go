package command

import (
	"slices"
	"strconv"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// dumpCommands returns DUMP and RESTORE.
func dumpCommands() []Command {
	restoring := func(name string, flags Flags) Command {
		return Command{Name: name, Arity: -4, Flags: Write | DenyOOM | flags, First: 1, KeySpec: "OW UPDATE", Run: restore, Categories: "keyspace"}
	}
	return []Command{
		{Name: "dump", Arity: 2, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: dump},
		restoring("restore", Dangerous),
		restoring("restore-asking", Dangerous|Asking),
	}
}

func dump(c *Context) {
	e, found := c.Lookup(c.Args[1])
	if !found {
		c.Null()
		return
	}
	c.Bulk(value.AppendDump(make([]byte, 0, value.DumpRoom(e)), e))
}

// restoreOptions holds the options of RESTORE.
type restoreOptions struct {
	replace, absolute bool
	idleSeconds       int64
	frequency         int // -1: the client has not given FREQ
}

func (c *Context) restoreOptions() (o restoreOptions, ok bool) {
	o.frequency = -1
	idle := false
	for at := 4; at < len(c.Args); at++ {
		more := at+1 < len(c.Args)
		switch arg := c.Args[at]; {
		case handler.IsWord(arg, "replace"):
			o.replace = true
		case handler.IsWord(arg, "absttl"):
			o.absolute = true
		case handler.IsWord(arg, "idletime") && more && o.frequency < 0:
			at++
			n, ok := c.IntBetween(at, 0, handler.NoLimit, "ERR Invalid IDLETIME value, must be >= 0")
			if !ok {
				return o, false
			}
			idle, o.idleSeconds = true, min(n, store.MaxIdleSeconds)
		case handler.IsWord(arg, "freq") && more && !idle:
			at++
			n, ok := c.IntBetween(at, 0, store.MaxFrequency, "ERR Invalid FREQ value, must be >= 0 and <= 255")
			if !ok {
				return o, false
			}
			o.frequency = int(n)
		default:
			c.Error(handler.ErrSyntax)
			return o, false
		}
	}
	return o, true
}

func restore(c *Context) {
	options, ok := c.restoreOptions()
	if !ok {
		return
	}
	key := c.Args[1]
	t := c.TableOf(key)
	if _, taken := t.Peek(key); taken && !options.replace {
		c.Error("BUSYKEY Target key name already exists.")
		return
	}
	ttl, ok := c.IntBetween(2, 0, handler.NoLimit, "ERR Invalid TTL value, must be >= 0")
	if !ok {
		return
	}
	e, err := value.ReadDump(c.Args[3], c.Node.Limits())
	if err != nil {
		c.Error("ERR " + err.Error())
		return
	}
	expireAtMillis := ttl
	if ttl > 0 && !options.absolute {
		expireAtMillis += c.NowMillis // after an overflow, the time is in the past, as in Redis
	}
	if expireAtMillis != 0 && c.Due(expireAtMillis) { // the key has expired since it was dumped
		if t.Delete(key) {
			c.Effect("DEL", key)
		}
		c.OK()
		return
	}
	e.ExpireAtMillis = expireAtMillis
	t.Set(key, e)
	c.Client.Imported = c.Client.Imported || c.Command.Flags&Asking != 0
	t.SetUsedAt(key, c.NowMillis-options.idleSeconds*1000)
	if options.frequency >= 0 {
		t.SetFrequency(key, options.frequency)
	}
	if expireAtMillis != ttl && c.recording() {
		c.Effect(string(c.Args[0]), slices.Concat([][]byte{key, strconv.AppendInt(nil, expireAtMillis, 10)}, c.Args[3:], [][]byte{[]byte("ABSTTL")})...)
	}
	c.OK()
}

// restoredElements returns an upper bound on the number of elements in a
// RESTORE payload.
func restoredElements(c *handler.Call) int { return len(c.Args[3]) / handler.PackedElementBytes }
