package command

import (
	"slotbench/internal/redis/rdb"
	"slotbench/server/internal/command/handler"
)

// functionCommands returns some subcommands of FUNCTION. This server does not
// support functions, but clients and test suites list and delete functions
// before they begin.
func functionCommands() []Command {
	subcommands := []Command{
		{Name: "delete", Arity: 3, Flags: Write | NoScript, Run: func(c *Context) { c.Error("ERR Library not found") }},
		{Name: "dump", Arity: 2, Flags: NoScript, Run: func(c *Context) { c.Bulk(rdb.AppendEmptyDump(nil)) }},
		{Name: "flush", Arity: -2, Flags: Write | NoScript, Run: functionFlush},
		{Name: "list", Arity: -2, Flags: NoScript, Run: functionList},
		{Name: "restore", Arity: -3, Flags: Write | DenyOOM | NoScript, Run: functionRestore},
		{Name: "stats", Arity: 2, Flags: NoScript | AllowBusy, Run: functionStats},
	}
	const why = "there are no functions; use EVAL"
	return []Command{{Name: "function", Arity: -2, Subcommands: subcommands, Absent: map[string]string{"kill": why, "load": why}}}
}

func functionFlush(c *Context) {
	if len(c.Args) > 3 {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 3 && !handler.IsWord(c.Args[2], "async") && !handler.IsWord(c.Args[2], "sync") {
		c.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option")
		return
	}
	c.OK()
}

func functionList(c *Context) {
	named, withCode := false, false
	for at := 2; at < len(c.Args); at++ {
		switch word := c.Args[at]; {
		case !withCode && handler.IsWord(word, "withcode"):
			withCode = true
		case !named && handler.IsWord(word, "libraryname"):
			at++
			if at == len(c.Args) {
				c.Error("ERR library name argument was not given")
				return
			}
			named = true
		default:
			c.Errorf("ERR Unknown argument %s", handler.Excerpt(word))
			return
		}
	}
	c.Array(0)
}

// functionRestore accepts only a dump without functions. redis-cli sends one
// when it adds a node to a cluster without functions.
func functionRestore(c *Context) {
	if len(c.Args) > 4 {
		c.WrongSubcommand()
		return
	}
	if len(c.Args) == 4 && !handler.IsWord(c.Args[3], "append") && !handler.IsWord(c.Args[3], "replace") && !handler.IsWord(c.Args[3], "flush") {
		c.Error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.")
		return
	}
	switch empty, err := rdb.IsEmptyDump(c.Args[2]); {
	case err != nil:
		c.Error("ERR " + err.Error())
	case !empty:
		c.Error("ERR the payload has functions, which this server does not support; use EVAL")
	default:
		c.OK()
	}
}

func functionStats(c *Context) {
	if c.scripting.holds(nil) {
		c.Error(errBusy)
		return
	}
	counts := func() { c.Fields("libraries_count", 0, "functions_count", 0) }
	c.Fields("running_script", c.Null, "engines", func() { c.Fields("LUA", counts) })
}
