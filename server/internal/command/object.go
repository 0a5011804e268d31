package command

import (
	"math"

	"slotbench/server/internal/command/datatypes"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// objectCommands returns OBJECT and its subcommands, which show how a key is
// stored.
func objectCommands() []Command {
	row := func(name string, run func(*Context)) Command {
		return Command{Name: name, Arity: 3, Flags: ReadOnly, First: 2, KeySpec: "RO", Run: run}
	}
	return []Command{{Name: "object", Arity: -2, Subcommands: []Command{
		row("encoding", objectEncoding), row("freq", objectFreq), row("idletime", objectIdleTime), row("refcount", objectRefCount),
	}}}
}

// encoding returns the encoding of a value, as OBJECT ENCODING shows it.
//
// Redis 7.0 stores neither lists nor sets as listpacks. In later versions, a
// list that fits in one node is a listpack, although this server may store it
// as a value.List.
func encoding(e store.Entry, limits *Limits) string {
	switch large := e.Object != nil; {
	case e.Type == store.String:
		return stringEncoding(e)
	case e.Type == store.Stream:
		return "stream"
	case e.Type == store.List && (limits.Names70 || large && e.Object.(*value.List).Split()):
		return "quicklist"
	case e.Type == store.SortedSet && large:
		return "skiplist"
	case e.Type == store.Set && !large && e.Form == store.Intset:
		return "intset"
	case e.Type == store.Set && (large || limits.Names70):
		return "hashtable"
	case e.Type == store.Hash && (large || e.Form == store.Hashtable):
		return "hashtable"
	}
	return "listpack"
}

// stringEncoding returns the encoding that a String would have in Redis. It
// depends on the value, and on how the value was set.
func stringEncoding(e store.Entry) string {
	_, isInt := handler.ParseInt(e.Value)
	switch {
	case e.Form == store.Changed || len(e.Value) > datatypes.MaxEmbedded:
		return "raw"
	case isInt && e.Form != store.Text:
		return "int"
	}
	return "embstr"
}

// objectEntry looks up the key in the arguments of OBJECT. If the key does not
// exist, objectEntry replies with null and returns found = false.
func (c *Context) objectEntry() (e store.Entry, found bool) {
	e, found = c.TableOf(c.Args[2]).Peek(c.Args[2])
	if !found {
		c.Null()
	}
	return e, found
}

func objectEncoding(c *Context) {
	if e, found := c.objectEntry(); found {
		c.BulkString(encoding(e, c.Node.Limits()))
	}
}

const errPolicyChange = " Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."

func objectFreq(c *Context) {
	switch _, found := c.objectEntry(); {
	case !found:
	case c.evictionPolicy().countsUses():
		counter, _ := c.TableOf(c.Args[2]).Frequency(c.Args[2])
		c.Int(int64(counter))
	default:
		c.Error("ERR An LFU maxmemory policy is not selected, access frequency not tracked." + errPolicyChange)
	}
}

func objectIdleTime(c *Context) {
	switch _, found := c.objectEntry(); {
	case !found:
	case c.evictionPolicy().countsUses():
		c.Error("ERR An LFU maxmemory policy is selected, idle time not tracked." + errPolicyChange)
	default:
		usedAtMillis, _ := c.TableOf(c.Args[2]).UsedAtMillis(c.Args[2])
		c.Int(max(0, c.NowMillis-usedAtMillis) / 1000)
	}
}

// Redis has a single copy of each integer from 0 to sharedIntegers-1. All keys
// with that value share the copy. OBJECT REFCOUNT shows sharedReferences for
// such a key.
const (
	sharedIntegers   = 10_000
	sharedReferences = math.MaxInt32
)

// objectRefCount replies with the count that Redis would report, although in
// this server keys never share a value.
func objectRefCount(c *Context) {
	e, found := c.objectEntry()
	if !found {
		return
	}
	by := c.EvictedBy()
	ownClocks := c.maxmemory.bytes.Load() != 0 && (by == store.ByUse || by == store.ByFrequency) // Redis then shares nothing
	if e.Type == store.String && stringEncoding(e) == "int" && !ownClocks {
		if n, _ := handler.ParseInt(e.Value); n >= 0 && n < sharedIntegers {
			c.Int(sharedReferences)
			return
		}
	}
	c.Int(1)
}
