package command

import (
	"regexp"
	"strings"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/script"
)

// Scripts longer than compileOnLoopBytes are compiled off the event loop.
const compileOnLoopBytes = 16 << 10

// scriptingCommands returns the scripting commands.
func scriptingCommands() []Command {
	const flags = NoScript | Stale | SkipMonitor | OffLoop | Holding | NoMandatoryKeys | MovableKeys
	run := func(name string, more Flags) Command {
		return Command{Name: name, Arity: -3, Flags: flags | more, Keys: handler.CountedKeys(2, 0), Run: eval,
			Reaches: func([][]byte) bool { return true }}
	}
	return []Command{
		run("eval", MayWrite), run("evalsha", MayWrite), run("eval_ro", ReadOnly), run("evalsha_ro", ReadOnly),
		{Name: "script", Arity: -2, Subcommands: scriptCommands(), Absent: map[string]string{"debug": "there is no debugger for scripts"}},
	}
}

func scriptCommands() []Command {
	return []Command{
		{Name: "exists", Arity: -3, Flags: NoScript, Run: scriptExists},
		{Name: "flush", Arity: -2, Flags: NoScript, Run: scriptFlush},
		{Name: "kill", Arity: 2, Flags: NoScript | AllowBusy, Run: scriptKill},
		{Name: "load", Arity: 3, Flags: NoScript | Stale | OffLoop, Run: scriptLoad},
	}
}

// scriptJob parses the arguments of EVAL and similar commands. If ready is
// false, the script must first be compiled off the event loop. If ready is true
// and ok is false, scriptJob has replied with an error.
func (c *Context) scriptJob() (job script.Job, ready, ok bool) {
	n, isInt := handler.ParseInt(c.Args[2])
	switch {
	case !isInt:
		c.Error(handler.ErrNotInt)
		return job, true, false
	case n > int64(len(c.Args)-3):
		c.Error("ERR Number of keys can't be greater than number of args")
		return job, true, false
	case n < 0:
		c.Error("ERR Number of keys can't be negative")
		return job, true, false
	}
	job.Keys, job.Args = c.Args[3:3+n], c.Args[3+n:]
	job.Proto, job.ReadOnly = c.Client.Proto, c.Command.Flags&ReadOnly != 0
	if job.Script, ready = c.findScript(); job.Script == nil {
		return job, ready, false
	}
	flags := job.Script.Flags
	switch {
	case flags&script.NoCluster != 0 && c.Router != nil:
		c.Error("ERR Can not run script on cluster, 'no-cluster' flag is set.")
		return job, true, false
	case flags&(script.Compatible|script.NoWrites) == 0 && job.ReadOnly:
		c.Error("ERR Can not execute a script with write flag using *_ro command.")
		return job, true, false
	}
	job.ReadOnly = job.ReadOnly || flags&script.NoWrites != 0
	return job, true, true
}

// flagsFor returns the flags of a command with the given arguments. They differ
// from cmd.Flags only if a script declares flags in its first line.
func (c *Context) flagsFor(cmd *Command, args [][]byte) Flags {
	if cmd.Flags&Holding == 0 {
		return cmd.Flags
	}
	now, flags := cmd.Flags, script.Compatible
	if !strings.HasPrefix(cmd.Name, "evalsha") {
		flags = script.FlagsOf(args[1])
	} else if s := c.scripting.engine.Lookup(args[1]); s != nil {
		flags = s.Flags
	}
	if flags&script.AllowStale == 0 {
		now &^= Stale
	}
	switch {
	case flags&script.Compatible != 0 || cmd.Flags&MayWrite == 0:
		return now
	case flags&script.NoWrites != 0:
		return now &^ MayWrite
	case flags&script.AllowOOM != 0:
		return now | Write
	}
	return now | Write | DenyOOM
}

// findScript returns the script whose source or hash is in the arguments. If
// there is none, it replies with an error and returns nil. If ready is false,
// the script must first be compiled off the event loop.
func (c *Context) findScript() (s *script.Script, ready bool) {
	engine := c.scripting.engine
	if strings.HasPrefix(c.Command.Name, "evalsha") {
		if s = engine.Lookup(c.Args[1]); s == nil {
			c.Error("NOSCRIPT No matching script. Please use EVAL.")
		}
		return s, true
	}
	if s = engine.Find(c.Args[1]); s != nil {
		return s, true
	}
	if !c.detached && len(c.Args[1]) > compileOnLoopBytes && c.mode == Direct {
		return nil, false
	}
	return c.loadScript(false), true
}

// loadScript compiles the script in the arguments. For SCRIPT LOAD, `keep` is
// true. If the script is invalid, loadScript replies with the error and returns
// nil.
func (c *Context) loadScript(keep bool) *script.Script {
	text := c.Args[1]
	if keep {
		text = c.Args[2]
	}
	s, err := c.scripting.engine.Load(text, keep)
	if err != nil {
		c.Error(err.Error())
		return nil
	}
	if c.scripting.wide.MatchString(s.Text()) {
		s.Wide.Store(true)
	}
	return s
}

// wideCommands returns a regular expression that matches a script's source if
// the script may call a command that uses keys of any slot, such as KEYS.
func wideCommands(all []*Command) *regexp.Regexp {
	var names []string
	for _, cmd := range all {
		if cmd.Flags&AllSlots != 0 && cmd.Flags&NoScript == 0 {
			names = append(names, regexp.QuoteMeta(cmd.Name))
		}
	}
	return regexp.MustCompile(`(?i)['"](` + strings.Join(names, "|") + `)['"]`)
}

func scriptExists(c *Context) {
	c.Array(len(c.Args) - 2)
	for _, hash := range c.Args[2:] {
		c.OneOrZero(c.scripting.engine.Lookup(hash) != nil)
	}
}

func scriptFlush(c *Context) {
	if len(c.Args) > 3 || len(c.Args) == 3 && !handler.IsWord(c.Args[2], "async") && !handler.IsWord(c.Args[2], "sync") {
		c.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option")
		return
	}
	c.scripting.engine.Flush()
	c.OK()
}

func scriptLoad(c *Context) {
	if s := c.loadScript(true); s != nil {
		c.BulkString(s.Hash)
	}
}

func scriptKill(c *Context) {
	running, killed := c.scripting.kill()
	switch {
	case running == 0:
		c.Error("NOTBUSY No scripts in execution right now.")
	case killed == 0:
		c.Error("UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.")
	default:
		c.OK()
	}
}
