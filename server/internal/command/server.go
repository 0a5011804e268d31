package command

import (
	"bytes"
	"strconv"

	"slotbench/internal/redis/glob"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// serverCommands returns the server commands, except COMMAND.
func serverCommands() []Command {
	return []Command{
		{Name: "info", Arity: -1, Flags: Loading | Stale | OffLoop | Dangerous, Brief: true, Run: info},
		{Name: "config", Arity: -2, Subcommands: configCommands()},
		{Name: "dbsize", Arity: 1, Flags: ReadOnly | Fast | AllSlots, Run: dbSize, Categories: "keyspace"},
		{Name: "flushall", Arity: -1, Flags: Write | OffLoop | Dangerous | AllSlots, Run: flush, Categories: "keyspace"},
		{Name: "flushdb", Arity: -1, Flags: Write | OffLoop | Dangerous | AllSlots, Run: flush, Categories: "keyspace"},
		{Name: "time", Arity: 1, Flags: Loading | Stale | Fast, Run: timeNow},
		{Name: "lolwut", Arity: -1, Flags: ReadOnly | Fast, Run: func(c *Context) { c.Verbatim("slotbench, as Redis ver. " + Version + "\n") }},
		{Name: "shutdown", Arity: -1, Flags: Admin | NoScript | Loading | Stale | NoMulti | AllowBusy | OffLoop, Run: shutdown},
		{Name: "monitor", Arity: 1, Flags: Admin | NoScript | Loading | Stale, Run: monitor},
		{Name: "slowlog", Arity: -2, Subcommands: slowlogCommands()},
	}
}

func dbSize(c *Context) { c.Int(max(0, store.Keys(c.Store)-c.hiddenKeys())) }

// flush handles FLUSHALL and FLUSHDB. It locks all slots and empties them
// together.
func flush(c *Context) {
	if len(c.Args) > 2 || len(c.Args) == 2 && !handler.IsWord(c.Args[1], "async") && !handler.IsWord(c.Args[1], "sync") {
		c.Error(handler.ErrSyntax)
		return
	}
	if c.mode == Direct && !c.holdAll() {
		return
	}
	all := c.view().slots
	c.preserveAll(all)
	for _, locked := range all {
		locked.table.Clear()
	}
	c.EffectAsIs()
	c.unit.emptied = c.unit.emptied || c.Command.Name == "flushall"
	c.OK()
}

// timeNow handles TIME. It reads the clock, since scripts use its microseconds
// to tell requests apart.
func timeNow(c *Context) {
	const second = 1_000_000
	micros := c.NowMicros()
	c.Row(strconv.FormatInt(micros/second, 10), strconv.FormatInt(micros%second, 10))
}

// configCommands returns the subcommands of CONFIG.
func configCommands() []Command {
	const flags = Admin | NoScript | Loading | Stale
	return []Command{
		{Name: "get", Arity: -3, Flags: flags, Run: configGet},
		{Name: "set", Arity: -4, Flags: flags, Run: configSet},
		{Name: "resetstat", Arity: 2, Flags: flags | OffLoop, Run: configResetStat},
		{Name: "rewrite", Arity: 2, Flags: flags | OffLoop, Run: configRewrite},
	}
}

func configGet(c *Context) {
	settings := c.Node.Settings()
	for at := 2; at < len(c.Args); at++ {
		if _, ok := c.PatternArg(at); !ok {
			return
		}
	}
	var names []string
	for _, name := range settings.Names() {
		for _, pattern := range c.Args[2:] {
			if !glob.Match(bytes.ToLower(pattern), []byte(name)) {
				continue
			}
			if !bytes.ContainsAny(pattern, "[*?\\") { // if the pattern is a plain name, reply with it as the client has written it
				name = string(pattern)
			}
			names = append(names, name)
			break
		}
	}
	c.Map(len(names))
	for _, name := range names {
		value, _ := settings.Get(name)
		c.BulkString(name)
		c.BulkString(value)
	}
}

func configSet(c *Context) {
	if len(c.Args)%2 != 0 {
		c.wrongCount(c.Command)
		return
	}
	var names, values []string
	for at := 2; at < len(c.Args); at += 2 {
		names = append(names, string(c.Args[at]))
		values = append(values, string(c.Args[at+1]))
	}
	c.okOrError(c.Node.Settings().Set(names, values))
}

func configRewrite(c *Context) { c.okOrError(c.Node.Settings().Rewrite()) }

func configResetStat(c *Context) {
	c.resetStats()
	c.Node.ResetStats()
	if c.Replication != nil {
		c.Replication.ResetStats()
	}
	c.Store.ResetUse()
	c.OK()
}
