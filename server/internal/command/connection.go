package command

import (
	"crypto/subtle"

	"slotbench/server/internal/command/handler"
)

// Version is the version of Redis whose behaviour and messages this server
// imitates.
const Version = "7.0.15"

// connectionCommands returns the group "connection". It also returns the
// commands of the group "cluster" that change only the connection, such as
// ASKING.
func connectionCommands() []Command {
	const session = NoScript | Loading | Stale | Fast | NoAuth | AllowBusy
	return []Command{
		{Name: "ping", Arity: -1, Flags: Fast | WhenSubscribed, Run: ping},
		{Name: "echo", Arity: 2, Flags: Loading | Stale | Fast, Run: func(c *Context) { c.Bulk(c.Args[1]) }},
		{Name: "hello", Arity: -1, Flags: session, Run: hello},
		{Name: "acl", Arity: -2, Absent: absentACL, Subcommands: []Command{
			{Name: "whoami", Arity: 2, Flags: NoScript | Loading | Stale, Run: func(c *Context) { c.BulkString("default") }},
		}},
		{Name: "auth", Arity: -2, Flags: session, Run: auth},
		{Name: "select", Arity: 2, Flags: Loading | Stale | Fast, Run: selectDB},
		{Name: "quit", Arity: -1, Flags: session | AtOnce | WhenSubscribed, Run: quit},
		{Name: "reset", Arity: 1, Flags: session | AtOnce | WhenSubscribed, Run: reset},
		{Name: "client", Arity: -2, Subcommands: clientCommands(), Absent: absentClient},
		{Name: "asking", Arity: 1, Flags: Fast, Categories: "connection", Run: func(c *Context) { c.setInCluster(&c.Client.Asking, true) }},
		{Name: "readonly", Arity: 1, Flags: Loading | Stale | Fast, Categories: "connection", Run: func(c *Context) { c.setInCluster(&c.Client.ReadOnly, true) }},
		{Name: "readwrite", Arity: 1, Flags: Loading | Stale | Fast, Categories: "connection", Run: func(c *Context) { c.setInCluster(&c.Client.ReadOnly, false) }},
	}
}

func ping(c *Context) {
	if c.Client.Proto == 2 && c.Subscribed(c.Client) {
		c.Array(2)
		c.BulkString("pong")
		if len(c.Args) == 1 {
			c.BulkString("")
		} else {
			c.Bulk(c.Args[1])
		}
		return
	}
	switch len(c.Args) {
	case 1:
		c.Simple("PONG")
	case 2:
		if c.trusted {
			c.followImportNote(c.Args[1])
		}
		c.Bulk(c.Args[1])
	default:
		c.wrongCount(c.Command)
	}
}

func quit(c *Context) {
	c.Client.CloseAfterReply = true
	c.OK()
}

func selectDB(c *Context) {
	index, ok := c.IntArg(1)
	switch {
	case !ok:
	case index == 0:
		c.OK()
	case c.Router != nil:
		c.Error("ERR SELECT is not allowed in cluster mode")
	default:
		c.Error(errDBIndex)
	}
}

func reset(c *Context) {
	client := c.Client
	c.endTransaction()
	c.unwatch()
	if client.sub != nil {
		c.pubsub.leave(client.sub)
	}
	c.endMonitor(client)
	client.MessagesFirst = true
	client.Proto, client.Reply, client.Name = 2, ReplyOn, ""
	client.Asking, client.ReadOnly, client.NoEvict, client.NoTouch = false, false, false, false
	client.Authenticated = c.Node.Password() == ""
	c.Simple("RESET")
}

const errNoCluster = "ERR This instance has cluster support disabled"

// setInCluster sets a client flag that is meaningful only in a cluster.
func (c *Context) setInCluster(flag *bool, on bool) {
	if c.Router == nil {
		c.Error(errNoCluster)
		return
	}
	*flag = on
	c.OK()
}

const (
	defaultUser  = "default"
	errWrongPass = "WRONGPASS invalid username-password pair or user is disabled."
)

func auth(c *Context) {
	user, password := []byte(defaultUser), c.Args[1]
	switch len(c.Args) {
	case 2:
		if c.Node.Password() == "" {
			c.Error("ERR AUTH <password> called without any password configured for the default user. " +
				"Are you sure your configuration is correct?")
			return
		}
	case 3:
		user, password = c.Args[1], c.Args[2]
	default:
		c.Error(handler.ErrSyntax)
		return
	}
	if !c.authenticate(user, password) {
		c.Error(errWrongPass)
		return
	}
	c.OK()
}

// authenticate logs the client in, and reports whether the password is right.
// If the server has no password, any password is accepted for the default user.
func (c *Context) authenticate(user, password []byte) bool {
	want := c.Node.Password()
	if string(user) != defaultUser ||
		want != "" && subtle.ConstantTimeCompare([]byte(want), password) != 1 {
		return false
	}
	c.Client.Authenticated = true
	return true
}

func hello(c *Context) {
	proto, name := c.Client.Proto, c.Client.Name
	if len(c.Args) > 1 {
		n, ok := handler.ParseInt(c.Args[1])
		switch {
		case !ok:
			c.Error("ERR Protocol version is not an integer or out of range")
			return
		case n < 2 || n > 3:
			c.Error("NOPROTO unsupported protocol version")
			return
		}
		proto = int(n)
	}
	for at := 2; at < len(c.Args); at++ {
		left := len(c.Args) - 1 - at
		switch {
		case handler.IsWord(c.Args[at], "auth") && left >= 2:
			if !c.authenticate(c.Args[at+1], c.Args[at+2]) {
				c.Error(errWrongPass)
				return
			}
			at += 2
		case handler.IsWord(c.Args[at], "setname") && left >= 1:
			at++
			name = string(c.Args[at])
			if !printableName(c.Args[at]) {
				c.Error(errClientName)
				return
			}
		default:
			c.Errorf("ERR Syntax error in HELLO option '%s'", handler.Excerpt(c.Args[at]))
			return
		}
	}
	if !c.Client.Authenticated {
		c.Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> " +
			"AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time")
		return
	}
	c.Client.Proto, c.Client.Name = proto, name
	mode, role := "standalone", "master"
	if c.Router != nil {
		mode = "cluster"
	}
	if _, follows := c.upstream(); follows {
		role = "replica"
	}
	c.Fields("server", "redis", "version", Version, "proto", c.Client.Proto, "id", c.Client.ID, "mode", mode, "role", role,
		"modules", func() { c.Array(0) })
}

// absentACL holds the subcommands of ACL that Redis has and this server lacks,
// with the reasons.
var absentACL = map[string]string{
	"cat": whyNoUsers, "deluser": whyNoUsers, "dryrun": whyNoUsers, "genpass": whyNoUsers, "getuser": whyNoUsers, "list": whyNoUsers,
	"load": whyNoUsers, "log": whyNoUsers, "save": whyNoUsers, "setuser": whyNoUsers, "users": whyNoUsers,
}

const whyNoUsers = "there is only the user default"
