package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/server/internal/command/handler"
)

// clientCommands returns the subcommands of CLIENT.
func clientCommands() []Command {
	const own = NoScript | Loading | Stale
	const others = Admin | NoScript | Loading | Stale | OffLoop
	return []Command{
		{Name: "id", Arity: 2, Flags: own, Run: func(c *Context) { c.Int(c.Client.ID) }},
		{Name: "info", Arity: 2, Flags: own | OffLoop, Run: clientInfo},
		{Name: "list", Arity: -2, Flags: others, Run: clientList},
		{Name: "kill", Arity: -3, Flags: others, Run: clientKill},
		{Name: "setname", Arity: 3, Flags: own, Run: clientSetName},
		{Name: "getname", Arity: 2, Flags: own, Run: clientGetName},
		{Name: "setinfo", Arity: 4, Flags: own, Run: clientSetInfo},
		{Name: "reply", Arity: 3, Flags: own, Run: clientReply},
		{Name: "no-evict", Arity: 3, Flags: Admin | own, Run: func(c *Context) { c.onOff(&c.Client.NoEvict) }},
		{Name: "no-touch", Arity: 3, Flags: own, Run: func(c *Context) { c.onOff(&c.Client.NoTouch) }},
		{Name: "pause", Arity: -3, Flags: Admin | own | OffLoop, Run: clientPause},
		{Name: "unpause", Arity: 2, Flags: Admin | own, Run: func(c *Context) { c.endHold(byClients); c.OK() }},
		{Name: "unblock", Arity: -3, Flags: Admin | own, Run: clientUnblock},
	}
}

// absentClient holds the subcommands of CLIENT that Redis has and this server
// lacks, with the reasons.
var absentClient = map[string]string{
	"tracking": whyTracking, "trackinginfo": whyTracking, "caching": whyTracking, "getredir": whyTracking,
}

const whyTracking = "the server does not track what clients have cached"

const errClientName = "ERR Client names cannot contain spaces, newlines or special characters."

// printableName reports whether text may be a client's name.
func printableName(text []byte) bool {
	return !slices.ContainsFunc(text, func(b byte) bool { return b < '!' || b > '~' })
}

func clientSetName(c *Context) {
	if !printableName(c.Args[2]) {
		c.Error(errClientName)
		return
	}
	c.Client.Name = string(c.Args[2])
	c.OK()
}

func clientGetName(c *Context) {
	if c.Client.Name == "" {
		c.Null()
		return
	}
	c.BulkString(c.Client.Name)
}

func clientSetInfo(c *Context) {
	var field *string
	switch {
	case handler.IsWord(c.Args[2], "lib-name"):
		field = &c.Client.LibName
	case handler.IsWord(c.Args[2], "lib-ver"):
		field = &c.Client.LibVersion
	default:
		c.Errorf("ERR Unrecognized option '%s'", handler.Excerpt(c.Args[2]))
		return
	}
	if !printableName(c.Args[3]) {
		c.Errorf("ERR %s cannot contain spaces, newlines or special characters.", strings.ToLower(string(c.Args[2])))
		return
	}
	*field = string(c.Args[3])
	c.OK()
}

func clientReply(c *Context) {
	switch {
	case handler.IsWord(c.Args[2], "on"):
		c.Client.Reply = ReplyOn
		c.OK()
	case handler.IsWord(c.Args[2], "off"):
		c.Client.Reply = ReplyOff
	case handler.IsWord(c.Args[2], "skip"):
		if c.Client.Reply == ReplyOn {
			c.Client.Reply = ReplySkipNext
		}
	default:
		c.Error(handler.ErrSyntax)
	}
}

// onOff parses the argument ON or OFF and sets the field to it.
func (c *Context) onOff(field *bool) {
	if on, ok := c.EitherArg(2, "on", "off"); ok {
		*field = on
		c.OK()
	}
}

// replyBufferBytes is the size of a client's first reply buffer in Redis. Redis
// keeps further replies in a list. CLIENT LIST reports the size of that list as
// omem, which monitoring programs read.
const replyBufferBytes = 16 << 10

// describe returns a client's line in CLIENT LIST.
func (c *Context) describe(client *Client) string {
	last := "NULL"
	if client.Last != nil {
		last = client.Last.full
	}
	subs, queued := c.pubsub.counts(client.sub), -1
	if client.tx != nil {
		queued = len(client.tx.queue)
	}
	buffered, beyond, lists := client.OutputBytes, 0, 0
	if buffered > replyBufferBytes {
		buffered, beyond, lists = replyBufferBytes, buffered-replyBufferBytes, 1
	}
	return fmt.Sprintf("id=%d addr=%s laddr=%s fd=%d name=%s age=%d idle=%d flags=%s db=0 sub=%d psub=%d ssub=%d multi=%d "+
		"qbuf=%d qbuf-free=%d argv-mem=%d multi-mem=%d rbs=%d rbp=%d obl=%d oll=%d omem=%d tot-mem=%d events=r cmd=%s "+
		"user=%s redir=-1 resp=%d lib-name=%s lib-ver=%s\n",
		client.ID, client.Addr, client.LocalAddr, client.FD, client.Name,
		(c.NowMillis-client.CreatedMillis)/1000, (c.NowMillis-client.ActiveMillis)/1000, client.flagLetters(),
		subs[toChannel], subs[toPattern], subs[toShard], queued,
		client.QueryBytes, client.QueryFreeBytes, client.ArgumentBytes, client.QueuedBytes,
		client.ReplyRoomBytes, client.ReplyPeakBytes, buffered, lists, beyond,
		int64(client.QueryBytes+client.QueryFreeBytes+client.ArgumentBytes+max(client.ReplyRoomBytes, client.OutputBytes))+client.QueuedBytes, last,
		defaultUser, client.Proto, client.LibName, client.LibVersion)
}

// flagLetters returns the value of the flags field in CLIENT LIST.
func (client *Client) flagLetters() string {
	var letters []byte
	for _, flag := range []struct {
		letter byte
		is     bool
	}{
		{'O', client.state&monitoring != 0},
		{'S', client.isReplica()},
		{'P', client.state&subscribed != 0},
		{'x', client.tx != nil},
		{'b', client.Waiter != nil || client.Postponed},
		{'d', client.watch != nil && client.watch.dirty.Load()},
		{'c', client.CloseAfterReply},
		{'r', client.ReadOnly},
		{'e', client.NoEvict},
		{'T', client.NoTouch},
	} {
		if flag.is {
			letters = append(letters, flag.letter)
		}
	}
	return cmp.Or(string(letters), "N")
}

// clientUnblock ends the wait of another client. That client gets the same
// reply as on a timeout or, after CLIENT UNBLOCK id ERROR, an error.
func clientUnblock(c *Context) {
	id, ok := c.IntArg(2)
	if !ok {
		return
	}
	failing := false
	switch {
	case len(c.Args) == 3, len(c.Args) == 4 && handler.IsWord(c.Args[3], "timeout"):
	case len(c.Args) == 4 && handler.IsWord(c.Args[3], "error"):
		failing = true
	default:
		c.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR")
		return
	}
	switch w := c.blocked.find(id); {
	case w == nil:
		c.Int(0)
	case failing:
		c.OneOrZero(w.Fail("UNBLOCKED client unblocked via CLIENT UNBLOCK"))
	default:
		c.OneOrZero(w.TimeOut())
	}
}

func clientInfo(c *Context) {
	c.listClients(func(client *Client) bool { return client.ID == c.Client.ID })
}

// matchType returns a function that reports whether a client has the type that
// arg names. If ok is false, matchType has replied with an error.
func (c *Context) matchType(arg []byte) (match func(*Client) bool, ok bool) {
	switch strings.ToLower(string(arg)) {
	case "normal":
		return func(client *Client) bool {
			return client.state&subscribed == 0 && !client.isReplica() && !client.isUpstream()
		}, true
	case "pubsub":
		return func(client *Client) bool { return client.state&subscribed != 0 }, true
	case "slave", "replica":
		return (*Client).isReplica, true
	case "master":
		return (*Client).isUpstream, true
	}
	c.Errorf("ERR Unknown client type '%s'", handler.Excerpt(arg))
	return nil, false
}

func clientList(c *Context) {
	match := func(*Client) bool { return true }
	switch {
	case len(c.Args) == 2:
	case len(c.Args) == 4 && handler.IsWord(c.Args[2], "type"):
		var ok bool
		if match, ok = c.matchType(c.Args[3]); !ok {
			return
		}
	case len(c.Args) > 3 && handler.IsWord(c.Args[2], "id"):
		ids := make(map[int64]bool)
		for _, arg := range c.Args[3:] {
			id, ok := handler.ParseInt(arg)
			if !ok {
				c.Error("ERR Invalid client ID")
				return
			}
			ids[id] = true
		}
		match = func(client *Client) bool { return ids[client.ID] }
	default:
		c.Error(handler.ErrSyntax)
		return
	}
	c.listClients(match)
}

// listClients replies with a line for each client for which match returns true.
func (c *Context) listClients(match func(*Client) bool) {
	var list strings.Builder
	c.Node.EachClient(func(client *Client) bool {
		if match(client) {
			list.WriteString(c.describe(client))
		}
		return false
	})
	c.Verbatim(list.String())
}

func clientKill(c *Context) {
	if len(c.Args) == 3 {
		killed := c.kill(func(client *Client) bool { return client.Addr == string(c.Args[2]) })
		if killed == 0 {
			c.Error("ERR No such client")
			return
		}
		c.OK()
		return
	}
	match, ok := c.killFilter()
	if ok {
		c.Int(c.kill(match))
	}
}

// kill closes the connections for which match returns true, and returns their
// number. The caller's own connection closes after the reply.
func (c *Context) kill(match func(*Client) bool) int64 {
	killed := int64(0)
	c.Node.EachClient(func(client *Client) bool {
		if !match(client) {
			return false
		}
		killed++
		if client.ID == c.Client.ID {
			c.Client.CloseAfterReply = true
			return false
		}
		return true
	})
	if c.Following != nil && c.Following.Unlink(func(addr, localAddr string) bool {
		return match(&Client{Addr: addr, LocalAddr: localAddr})
	}) {
		killed++
	}
	return killed
}

// isUpstream reports whether c stands for this replica's connection to its
// primary. CLIENT KILL can close that connection too. It is the only one
// without an id.
func (c *Client) isUpstream() bool { return c.ID == 0 }

// killFilter parses the filters of CLIENT KILL. It returns a function that
// reports whether a client matches all of them. If ok is false, killFilter has
// replied with an error.
func (c *Context) killFilter() (match func(*Client) bool, ok bool) {
	skipMe := true
	var filters []func(*Client) bool
	if len(c.Args)%2 != 0 {
		c.Error(handler.ErrSyntax)
		return nil, false
	}
	for at := 2; at < len(c.Args); at += 2 {
		value := string(c.Args[at+1])
		switch word := c.Args[at]; {
		case handler.IsWord(word, "id"):
			id, err := strconv.ParseInt(value, 10, 64)
			if err != nil || id < 1 {
				c.Error("ERR client-id should be greater than 0")
				return nil, false
			}
			filters = append(filters, func(client *Client) bool { return client.ID == id })
		case handler.IsWord(word, "type"):
			ofType, known := c.matchType(c.Args[at+1])
			if !known {
				return nil, false
			}
			filters = append(filters, ofType)
		case handler.IsWord(word, "addr"):
			filters = append(filters, func(client *Client) bool { return client.Addr == value })
		case handler.IsWord(word, "laddr"):
			filters = append(filters, func(client *Client) bool { return client.LocalAddr == value })
		case handler.IsWord(word, "user"):
			if value != defaultUser {
				c.Errorf("ERR No such user '%s'", handler.Excerpt(c.Args[at+1]))
				return nil, false
			}
		case handler.IsWord(word, "skipme") && handler.IsWord(c.Args[at+1], "yes"):
			skipMe = true
		case handler.IsWord(word, "skipme") && handler.IsWord(c.Args[at+1], "no"):
			skipMe = false
		default:
			c.Error(handler.ErrSyntax)
			return nil, false
		}
	}
	return func(client *Client) bool {
		for _, filter := range filters {
			if !filter(client) {
				return false
			}
		}
		return !skipMe || client.ID != c.Client.ID
	}, true
}
