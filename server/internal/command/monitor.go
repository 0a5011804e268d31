package command

import (
	"fmt"
	"slices"
	"sync"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command/handler"
)

// monitors holds the clients that have sent MONITOR.
type monitors struct {
	mu      sync.RWMutex
	clients map[int64]func(frame []byte) // functions that send a message to the client, by client id
}

// monitor handles MONITOR. From now on, the client receives every command that
// the server runs.
func monitor(c *Context) {
	if c.mode != Direct || c.detached {
		c.Error("ERR MONITOR isn't allowed for DENY BLOCKING client")
		return
	}
	m := &c.monitors
	m.mu.Lock()
	defer m.mu.Unlock()
	m.clients[c.Client.ID] = c.Client.Push
	c.setAlert(alertMonitored, true)
	c.Client.state |= monitoring
	c.OK()
}

// endMonitor stops sending commands to a client.
func (d *Dispatcher) endMonitor(client *Client) {
	if client.state&monitoring == 0 {
		return
	}
	client.state &^= monitoring
	m := &d.monitors
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.clients, client.ID)
	if len(m.clients) == 0 {
		d.setAlert(alertMonitored, false)
	}
}

// feedMonitors sends the running command to the clients that have sent MONITOR.
// As in Redis, it leaves out administrative commands.
func (c *Context) feedMonitors(cmd *Command) {
	if cmd.Flags&(SkipMonitor|Admin) == 0 {
		c.feedMonitorsAlways(cmd)
	}
}

// feedMonitorsAlways sends the running command to the clients that have sent
// MONITOR, regardless of the command's flags. Functions that run scripts call
// it before the script begins. MONITOR then shows the script before the
// commands that it calls.
func (c *Context) feedMonitorsAlways(cmd *Command) {
	if c.alert.Load()&alertMonitored == 0 {
		return
	}
	from := "0 " + c.Client.Addr
	if c.mode >= InScript {
		from = "0 lua"
	}
	line := fmt.Appendf(nil, "+%d.%06d [%s]", c.NowMillis/1000, c.NowMillis%1000*1000, from)
	for _, arg := range redacted(cmd, c.Args) {
		line = resp.AppendQuoted(append(line, ' '), arg)
	}
	line = append(line, '\r', '\n')
	m := &c.monitors
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, push := range m.clients {
		push(line)
	}
}

// redacted returns the arguments of a command with "(redacted)" in place of
// passwords.
func redacted(cmd *Command, args [][]byte) [][]byte {
	hide := func(from, n int) {
		args = slices.Clone(args)
		for at := from; at < min(from+n, len(args)); at++ {
			args[at] = []byte("(redacted)")
		}
	}
	switch cmd.full {
	case "auth":
		hide(1, 2)
	case "hello":
		for at := 2; at < len(args); at++ {
			if handler.IsWord(args[at], "auth") {
				hide(at+1, 2)
				at += 2
			}
		}
	case "migrate":
		for at := 6; at < len(args); at++ {
			if hidden := 1 + handler.WordIndex(args[at], "auth", "auth2"); hidden > 0 { // AUTH is followed by a password; AUTH2 by a user and a password
				hide(at+1, hidden)
				at += hidden
			}
		}
	case "config|set":
		for at := 2; at < len(args); at += 2 {
			if handler.WordIndex(args[at], secretParameters...) >= 0 {
				hide(at+1, 1)
			}
		}
	}
	return args
}

// secretParameters includes some that the server lacks, since a refused command is logged too.
var secretParameters = []string{
	"requirepass", "masterauth", "masteruser", "primaryauth", "primaryuser", "tls-key-file-pass", "tls-client-key-file-pass",
}
