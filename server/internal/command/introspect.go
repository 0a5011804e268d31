package command

import (
	"bytes"
	"slices"
	"strings"

	"slotbench/internal/redis/glob"
	"slotbench/server/internal/command/handler"
)

// introspectCommands returns COMMAND and its subcommands, which describe all
// commands.
func introspectCommands() []Command {
	const flags = Loading | Stale
	subs := []Command{
		{Name: "count", Arity: 2, Flags: flags, Run: func(c *Context) { c.Int(int64(len(c.sorted))) }},
		{Name: "info", Arity: -2, Flags: flags, Run: commandInfo},
		{Name: "docs", Arity: -2, Flags: flags, Run: commandDocs},
		{Name: "list", Arity: -2, Flags: flags, Run: commandList},
		{Name: "getkeys", Arity: -4, Flags: flags, Run: func(c *Context) { c.commandKeys(false) }},
		{Name: "getkeysandflags", Arity: -4, Flags: flags, Run: func(c *Context) { c.commandKeys(true) }},
	}
	return []Command{{Name: "command", Arity: -1, Flags: flags, Run: commandAll, Subcommands: subs, Categories: "connection"}}
}

func commandAll(c *Context) {
	c.Array(len(c.sorted))
	for _, cmd := range c.sorted {
		c.describeCommand(cmd)
	}
}

func commandInfo(c *Context) {
	if len(c.Args) == 2 {
		commandAll(c)
		return
	}
	c.Array(len(c.Args) - 2)
	for _, name := range c.Args[2:] {
		if cmd := c.named(name); cmd != nil {
			c.describeCommand(cmd)
		} else {
			c.Null()
		}
	}
}

// named returns the command with the given name. For "container|name", it
// returns the subcommand. It returns nil if there is none.
func (t *table) named(name []byte) *Command {
	container, sub, isSub := strings.Cut(string(name), "|")
	cmd := lookup(t.byName, []byte(container))
	if cmd == nil || !isSub {
		return cmd
	}
	return lookup(cmd.subs, []byte(sub))
}

// describeCommand replies with the ten elements that COMMAND INFO shows about a
// command.
func (c *Context) describeCommand(cmd *Command) {
	c.Array(10)
	c.ReplyWith(cmd.full, cmd.Arity)
	c.simpleStrings(c.Set, cmd.flagNames())
	c.ReplyWith(cmd.First, cmd.Last, cmd.Step)
	c.simpleStrings(c.Set, cmd.categories())
	c.bulkStrings(c.Set, cmd.Tips)
	c.keySpecs(cmd)
	if len(cmd.Subcommands) == 0 {
		c.Set(0) // Redis replies with a set only for commands without subcommands
		return
	}
	c.Array(len(cmd.Subcommands))
	for i := range cmd.Subcommands {
		c.describeCommand(&cmd.Subcommands[i])
	}
}

// flagNames returns the names of the command's flags, as COMMAND INFO shows
// them.
func (c *Command) flagNames() []string {
	var names []string
	for _, f := range flagNames {
		if c.Flags&f.flag != 0 {
			names = append(names, f.name)
		}
	}
	return names
}

// categoryOrder holds the ACL categories in the order in which COMMAND INFO
// shows them.
var categoryOrder = []string{
	"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "bitmap", "hyperloglog", "geo",
	"stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection", "transaction", "scripting",
}

// groupCategories maps the groups of commands to their ACL categories.
var groupCategories = map[string]string{
	"string": "string", "bitmap": "bitmap", "hash": "hash", "list": "list", "set": "set", "sorted-set": "sortedset", "stream": "stream",
	"hyperloglog": "hyperloglog", "geo": "geo",
	"scripting": "scripting", "generic": "keyspace", "connection": "connection", "transactions": "transaction",
}

// categories returns the ACL categories of a command. Some follow from its
// flags. The others come from c.Categories, or from the command's group if
// c.Categories is empty. A container without a handler does not get the
// category of its group.
func (c *Command) categories() []string {
	implied := map[string]bool{
		"read":      c.Flags&ReadOnly != 0 && c.Group != "scripting",
		"write":     c.Flags&Write != 0,
		"admin":     c.Flags&Admin != 0,
		"dangerous": c.Flags&(Admin|Dangerous) != 0,
		"pubsub":    c.Flags&Pubsub != 0,
		"blocking":  c.Flags&Blocking != 0,
		"fast":      c.Flags&Fast != 0,
		"slow":      c.Flags&Fast == 0,
	}
	if c.runs() && c.Categories == "" {
		implied[groupCategories[c.Group]] = true
	}
	for _, word := range strings.Fields(c.Categories) {
		implied[word] = true
	}
	var names []string
	for _, name := range categoryOrder {
		if implied[name] {
			names = append(names, "@"+name)
		}
	}
	return names
}

func commandDocs(c *Context) {
	docs := c.sorted
	if len(c.Args) > 2 {
		docs = nil
		for _, name := range c.Args[2:] {
			if cmd := c.named(name); cmd != nil {
				docs = append(docs, cmd)
			}
		}
	}
	c.Map(len(docs))
	for _, cmd := range docs {
		c.document(cmd)
	}
}

// document replies with the entry of a command in COMMAND DOCS. It leaves out
// the arguments and the history, which are optional.
func (c *Context) document(cmd *Command) {
	fields := []any{"summary", cmd.Summary, "since", cmd.Since, "group", cmd.Group, "complexity", cmd.Complexity}
	if cmd.Internal {
		fields = append(fields, "doc_flags", func() { c.simpleStrings(c.Set, []string{"syscmd"}) })
	}
	if cmd.DeprecatedSince != "" {
		fields = append(fields, "doc_flags", func() { c.simpleStrings(c.Set, []string{"deprecated"}) },
			"deprecated_since", cmd.DeprecatedSince, "replaced_by", "`"+cmd.ReplacedBy+"`")
	}
	if len(cmd.Subcommands) > 0 {
		fields = append(fields, "subcommands", func() {
			c.Map(len(cmd.Subcommands))
			for i := range cmd.Subcommands {
				c.document(&cmd.Subcommands[i])
			}
		})
	}
	c.BulkString(cmd.full)
	c.Fields(fields...)
}

func commandList(c *Context) {
	keep := func(*Command) bool { return true }
	switch {
	case len(c.Args) == 2:
	case len(c.Args) != 5 || !handler.IsWord(c.Args[2], "filterby"):
		c.Error(handler.ErrSyntax)
		return
	case handler.IsWord(c.Args[3], "module"):
		keep = func(*Command) bool { return false }
	case handler.IsWord(c.Args[3], "aclcat"):
		category := "@" + string(bytes.ToLower(c.Args[4]))
		keep = func(cmd *Command) bool { return slices.Contains(cmd.categories(), category) }
	case handler.IsWord(c.Args[3], "pattern"):
		pattern, ok := c.PatternArg(4)
		if !ok {
			return
		}
		pattern = bytes.ToLower(pattern)
		keep = func(cmd *Command) bool { return glob.Match(pattern, []byte(cmd.full)) }
	default:
		c.Error(handler.ErrSyntax)
		return
	}
	var names []string
	for _, cmd := range c.all {
		if keep(cmd) {
			names = append(names, cmd.full)
		}
	}
	c.bulkStrings(c.Array, names)
}

// commandKeys handles COMMAND GETKEYS and GETKEYSANDFLAGS. It replies with the
// keys in the arguments of another command.
func (c *Context) commandKeys(withFlags bool) {
	args := c.Args[2:]
	cmd, _ := c.find(args)
	switch {
	case cmd == nil:
		c.Error("ERR Invalid command specified")
		return
	case cmd.First == 0 && cmd.Keys == nil:
		c.Error("ERR The command has no key arguments")
		return
	case !cmd.arityOK(len(args)):
		c.Error("ERR Invalid number of arguments specified for command")
		return
	}
	positions, ok := cmd.appendKeys(nil, args)
	if !ok || len(positions) == 0 {
		if cmd.Flags&NoMandatoryKeys != 0 {
			c.Array(0)
		} else {
			c.Error("ERR Invalid arguments specified for command")
		}
		return
	}
	flags := cmd.flagsOfKeys(args)
	c.Array(len(positions))
	for i, at := range positions {
		if !withFlags {
			c.Bulk(args[at])
			continue
		}
		c.Array(2)
		c.Bulk(args[at])
		c.simpleStrings(c.Set, keySpecWords(flags[min(i, len(flags)-1)]))
	}
}
