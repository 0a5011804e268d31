package command

import (
	"bytes"

	"slotbench/internal/resp"
)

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
		if _, ok := c.patternArg(at); !ok {
			return
		}
	}
	var names []string
	for _, name := range settings.Names() {
		for _, pattern := range c.Args[2:] {
			if !resp.MatchPattern(bytes.ToLower(pattern), []byte(name)) {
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
