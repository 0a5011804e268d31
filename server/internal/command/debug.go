package command

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
	"slotbench/server/internal/value"
)

// debugCommands returns DEBUG. COMMAND does not show its subcommands, as in
// Redis.
func debugCommands() []Command {
	return []Command{{Name: "debug", Arity: -2, Flags: Admin | NoScript | Loading | Stale, Reaches: debugReaches, LeavesLoop: debugLeavesLoop, Run: debug}}
}

// debugReaches reports whether the subcommand of DEBUG in args reads keys.
func debugReaches(args [][]byte) bool {
	return len(args) > 1 && handler.WordIndex(args[1], "digest", "digest-value", "htstats-key", "object", "reload") >= 0
}

// debugLeavesLoop reports whether the subcommand of DEBUG in args is slow, and
// so must run off the event loop.
func debugLeavesLoop(args [][]byte) bool {
	return len(args) > 1 && handler.WordIndex(args[1], "loadaof", "populate") >= 0
}

// debugVerb is a subcommand of DEBUG.
type debugVerb struct {
	name, syntax, summary string
	args                  int // number of arguments, including DEBUG and the subcommand's name; -n: at least n
	run                   func(*Context)
}

// debugVerbs holds the subcommands of DEBUG, except HELP.
var debugVerbs = []debugVerb{
	{"DIGEST", "", "Show Redis's digest of all keys and values.", 2, debugDigest},
	{"DIGEST-VALUE", "<key> [<key> ...]", "Show Redis's digest of each key's value.", -2, debugDigestValue},
	{"ERROR", "<string>", "Reply with this error.", 3, func(c *Context) { c.Error(string(c.Args[2])) }},
	{"HTSTATS-KEY", "<key>", "Show how full the hash table of a key's value is.", 3, debugTable},
	{"LOADAOF", "", "Replace all keys by those of the append-only file.", 2, debugLoadAppendOnly},
	{"OBJECT", "<key>", "Show how a key is stored.", 3, debugObject},
	{"POPULATE", "<count> [<prefix>] [<size>]", "Create the keys prefix:0, prefix:1, … unless they exist. Replicas do not get them.", -3, debugPopulate},
	{"PROTOCOL", "<type>", "Reply with a value of this type of the protocol.", 3, debugProtocol},
	{"QUICKLIST-PACKED-THRESHOLD", "<size>", "Set the size from which an element of a list has a node of its own; 0: the size of a node.", 3, debugPlainBytes},
	{"RELOAD", "", "Dump every key and restore it.", 2, debugReload},
	{"REPLYBUFFER", "RESIZING <0|1>|PEAK-RESET-TIME <NEVER|RESET|time>", "Do nothing: reply buffers always have the size that replies need.", 4, debugReplyBuffer},
	{"SET-ACTIVE-EXPIRE", "<0|1>", "Switch the background deletion of expired keys off or on.", 3, debugActiveExpire},
	{"SET-DISABLE-DENY-SCRIPTS", "<0|1>", "Allow scripts to call DEBUG.", 3, debugInScripts},
	{"SLEEP", "<seconds>", "Stop the event loop.", 3, debugSleep},
}

// absentDebug holds the subcommands of DEBUG that Redis has and this server
// lacks, with the reasons.
var absentDebug = map[string]string{
	"CHANGE-REPL-ID": "replication ids cannot be changed by hand",
	"REPLICATE":      "replicas get only changes of keys",
	"SEGFAULT":       "the server cannot be crashed on purpose",
	"PANIC":          "the server cannot be crashed on purpose",
	"OOM":            "the server cannot be crashed on purpose",
	"JMAP":           "memory is not jemalloc's",
	"MALLCTL":        "memory is not jemalloc's",
	"MALLCTL-STR":    "memory is not jemalloc's",
	"RESTART":        "restart the process instead",
	"HTSTATS":        "tables are laid out differently",
}

func debug(c *Context) {
	if !c.debugAllowed() {
		c.Error("ERR DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it " +
			"from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.")
		return
	}
	name := c.Args[1]
	if handler.IsWord(name, "help") && len(c.Args) == 2 {
		c.debugHelp()
		return
	}
	for _, verb := range debugVerbs {
		fits := len(c.Args) == verb.args || verb.args < 0 && len(c.Args) >= -verb.args
		if fits && strings.EqualFold(verb.name, string(name)) {
			verb.run(c)
			return
		}
	}
	if why, absent := absentDebug[strings.ToUpper(lowerName(name))]; absent {
		c.Errorf("ERR DEBUG %s is not supported: %s", strings.ToUpper(string(name)), why)
		return
	}
	c.WrongSubcommand()
}

// debugAllowed reports whether this client may use DEBUG, according to the
// setting enable-debug-command.
func (c *Context) debugAllowed() bool {
	switch who, _ := c.Node.Settings().Get("enable-debug-command"); who {
	case "yes":
		return true
	case "local":
		return strings.HasPrefix(c.Client.Addr, "127.") || strings.HasPrefix(c.Client.Addr, "[::1]")
	}
	return false
}

func (c *Context) debugHelp() {
	var lines []string
	for _, verb := range debugVerbs {
		lines = append(lines, strings.TrimSpace(verb.name+" "+verb.syntax), "    "+verb.summary)
	}
	c.replyHelp(lines)
}

// debugSleep blocks the event loop for the given duration, as Redis does. It
// returns early if the server shuts down.
func debugSleep(c *Context) {
	seconds, err := strconv.ParseFloat(string(bytes.TrimSpace(c.Args[2])), 64)
	if err == nil && seconds > 0 {
		wait := time.Duration(min(seconds*float64(time.Second), math.MaxInt64/2))
		select {
		case <-time.After(wait):
		case <-c.Done:
		}
	}
	c.OK()
}

func debugActiveExpire(c *Context) {
	c.Node.SetActiveExpire(isSwitchedOn(c.Args[2]))
	c.OK()
}

// isSwitchedOn reports whether an argument is a number other than 0. It reads
// the argument as C's atoi does.
func isSwitchedOn(arg []byte) bool {
	on := strings.TrimLeft(string(arg), "+-0 ")
	return on != "" && on[0] >= '1' && on[0] <= '9'
}

func debugInScripts(c *Context) {
	c.scripting.allowDebug.Store(isSwitchedOn(c.Args[2]))
	c.OK()
}

// maxPlainBytes is the highest value that DEBUG QUICKLIST-PACKED-THRESHOLD
// accepts, as in Redis.
const maxPlainBytes = 4<<30 - 1<<20

func debugPlainBytes(c *Context) {
	bytes, err := ParseBytes(string(c.Args[2]))
	if err != nil || bytes > maxPlainBytes {
		c.Error("ERR argument must be a memory value bigger than 1 and smaller than 4gb")
		return
	}
	c.plainBytes.Store(bytes)
	c.OK()
}

// debugObject replies with one line about how a value is stored. The address in
// it is always 0.
func debugObject(c *Context) {
	key := c.Args[2]
	s := c.Store.Count().Of(key)
	defer c.Store.Unlock(s)
	table := c.Store.Lock(s, c.NowMillis)
	table.KeepDue(true)
	e, found := table.Peek(key)
	if !found {
		c.Error(handler.ErrNoKey)
		return
	}
	usedAtMillis, _ := table.UsedAtMillis(key)
	c.Simple(fmt.Sprintf("Value at:0x0 refcount:1 encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d",
		encoding(e, c.Node.Limits()), len(value.AppendDump(nil, e))-dumpFrameBytes, usedAtMillis/1000&maxLRUClock, max(0, c.NowMillis-usedAtMillis)/1000))
}

// dumpFrameBytes is the number of bytes that DUMP adds to a value: the type,
// the version and the checksum.
const dumpFrameBytes = 1 + 2 + 8

// maxLRUClock is the highest value of Redis's LRU clock, which records when a
// key was last used. The clock counts seconds and wraps around to 0.
const maxLRUClock = 1<<24 - 1

// debugDigestValue replies with Redis's digest of each key's value. redis-cli
// uses it to compare the data of a Redis and a slotbench node.
func debugDigestValue(c *Context) {
	c.Array(len(c.Args) - 2)
	for _, key := range c.Args[2:] {
		s := c.Store.Count().Of(key)
		table := c.Store.Lock(s, c.NowMillis)
		e, found := table.Peek(key)
		var d digest
		if found {
			d.add(e)
		}
		c.Store.Unlock(s)
		c.Simple(hex.EncodeToString(d[:]))
	}
}

// debugDigest replies with Redis's digest of all keys. It locks one slot at a
// time. If a key changes meanwhile, the digest may include the old or the new
// value.
func debugDigest(c *Context) {
	var all digest
	for s := range int(c.Store.Count()) {
		if c.Store.Account(slot.Slot(s)).Keys == 0 {
			continue
		}
		t := c.Store.Lock(slot.Slot(s), c.NowMillis)
		seen := make(map[string]bool) // SCAN may return a key twice
		eachKey(t, func(key []byte, e store.Entry) {
			if seen[string(key)] {
				return
			}
			seen[string(key)] = true
			var d digest
			d.mix(key)
			d.add(e)
			all.addKey(d)
		})
		c.Store.Unlock(slot.Slot(s))
	}
	c.Simple(hex.EncodeToString(all[:]))
}
