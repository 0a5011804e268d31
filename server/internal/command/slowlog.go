package command

import (
	"math"
	"strconv"
	"sync"
	"sync/atomic"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command/handler"
)

// slowlog holds the slow commands. The newest comes last.
type slowlog struct {
	slowNanos atomic.Int64 // shortest duration of a slow command; math.MaxInt64: none is slow

	mu      sync.Mutex
	max     int
	nextID  int64
	entries []slowEntry
}

type slowEntry struct {
	id, unixSeconds, micros int64
	args                    []string
	addr, name              string
}

// These are the default values of slowlog-log-slower-than and slowlog-max-len,
// as in Redis.
const (
	DefaultSlowMicros  = 10_000
	DefaultSlowEntries = 128
)

// If the threshold of the slow log is below exactBelowNanos, every command is
// timed separately. Otherwise, most commands are timed in groups. If a group
// takes longer than the threshold, its largest command goes to the slow log.
const exactBelowNanos = 1_000_000

// SetSlowLog sets slowlog-log-slower-than and slowlog-max-len. With 0
// microseconds, every command is logged; with a negative number, none is.
func (d *Dispatcher) SetSlowLog(slowerThanMicros int64, maxEntries int) {
	nanos := int64(math.MaxInt64)
	if slowerThanMicros >= 0 && slowerThanMicros < math.MaxInt64/1000 {
		nanos = slowerThanMicros * 1000
	}
	l := &d.slow
	l.slowNanos.Store(nanos)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.max = maxEntries
}

// The slow log keeps at most slowArguments arguments per command, and
// slowArgumentBytes bytes per argument.
const (
	slowArguments     = 32
	slowArgumentBytes = 128
)

// trimmed returns the arguments of a command as the slow log keeps them.
func trimmed(cmd *Command, args [][]byte) []string {
	args = redacted(cmd, args)
	kept := make([]string, 0, min(len(args), slowArguments))
	for i, arg := range args {
		switch {
		case len(args) > slowArguments && i == slowArguments-1:
			return append(kept, "... ("+strconv.Itoa(len(args)-i)+" more arguments)")
		case len(arg) > slowArgumentBytes:
			kept = append(kept, string(arg[:slowArgumentBytes])+"... ("+strconv.Itoa(len(arg)-slowArgumentBytes)+" more bytes)")
		default:
			kept = append(kept, string(arg))
		}
	}
	return kept
}

// noteSlow adds a command to the slow log if nanos is at least the threshold.
func (c *Context) noteSlow(cmd *Command, client *Client, args [][]byte, nanos int64) {
	l := &c.slow
	if nanos < l.slowNanos.Load() || cmd.Flags&SkipSlowlog != 0 {
		return
	}
	entry := slowEntry{unixSeconds: c.NowMillis / 1000, micros: nanos / 1000, args: trimmed(cmd, args), addr: client.Addr, name: client.Name}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.max == 0 {
		return
	}
	entry.id = l.nextID
	l.nextID++
	l.entries = append(l.entries, entry)
	if over := len(l.entries) - l.max; over > 0 {
		l.entries = append(l.entries[:0:0], l.entries[over:]...)
	}
}

// group holds commands that are timed together. Reading the clock takes about
// as long as a short command. So a Context reads it only after several
// commands. If they took longer than the threshold of the slow log, the command
// with the most work is logged, since the others are unlikely to have been
// slow.
type group struct {
	since   int64 // when the group began, advanced by the duration of commands that were timed separately
	exact   bool  // time every command separately
	work    int64 // estimated work of g.command; -1: the group is empty
	command *Command
	client  *Client
	args    [][]byte // arguments of the command, valid until Check
	text    []byte   // the encoded command, valid until Check; nil: use g.args
}

// add adds a completed command to the group. The group keeps only the
// command with the most work. bytes is the size of the command and its reply.
func (g *group) add(cmd *Command, client *Client, args [][]byte, text []byte, bytes int) {
	if work := cmd.rank + int64(bytes); work > g.work {
		g.work, g.command, g.client, g.args, g.text = work, cmd, client, args, text
	}
}

// GroupCommands is the approximate number of commands in a group. Fast-path
// commands do not count.
const GroupCommands = 8

// unboundedWork is added to the work of commands that may be slow even if
// their arguments are short. They therefore count as more work than all others.
const unboundedWork = 1 << 40

// Mark begins the first group. The arguments of a command must not change until
// the next Check. Mark returns the time of Config.Clock.
func (c *Context) Mark() (nanos int64) {
	c.group.since = c.Clock()
	c.group.work = -1
	c.group.exact = c.slow.slowNanos.Load() < exactBelowNanos
	return c.group.since
}

// Check ends the group and begins the next one. If the group was slow, Check
// adds its largest command to the slow log.
func (c *Context) Check() {
	now := c.Clock()
	g := &c.group
	if g.work >= 0 {
		if now-g.since >= c.slow.slowNanos.Load() {
			if g.text != nil {
				g.args, _, _ = new(resp.CommandReader).Next(g.text, nil)
			}
			c.noteSlow(g.command, g.client, g.args, now-g.since)
		}
		g.work, g.args, g.text, g.client = -1, nil, nil, nil
	}
	g.since = now
}

// slowlogCommands returns the subcommands of SLOWLOG.
func slowlogCommands() []Command {
	const flags = Admin | Loading | Stale
	return []Command{
		{Name: "get", Arity: -2, Flags: flags, Run: slowlogGet},
		{Name: "len", Arity: 2, Flags: flags, Run: slowlogLen},
		{Name: "reset", Arity: 2, Flags: flags, Run: slowlogReset},
	}
}

// slowDefaultCount is the number of entries in the reply to SLOWLOG GET without
// a count.
const slowDefaultCount = 10

func slowlogGet(c *Context) {
	count := int64(slowDefaultCount)
	switch len(c.Args) {
	case 2:
	case 3:
		var ok bool
		if count, ok = c.ValidInt(2, -1, handler.NoLimit, "ERR count should be greater than or equal to -1"); !ok {
			return
		}
	default:
		c.WrongSubcommand()
		return
	}
	l := &c.slow
	l.mu.Lock()
	defer l.mu.Unlock()
	if count < 0 || count > int64(len(l.entries)) {
		count = int64(len(l.entries))
	}
	c.Array(int(count))
	for i := range int(count) {
		e := &l.entries[len(l.entries)-1-i]
		c.Row(e.id, e.unixSeconds, e.micros, func() { c.bulkStrings(c.Array, e.args) }, e.addr, e.name)
	}
}

func slowlogLen(c *Context) {
	c.slow.mu.Lock()
	defer c.slow.mu.Unlock()
	c.Int(int64(len(c.slow.entries)))
}

func slowlogReset(c *Context) {
	c.slow.mu.Lock()
	defer c.slow.mu.Unlock()
	c.slow.entries = nil
	c.OK()
}
