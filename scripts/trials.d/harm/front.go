package harm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/resp"
)

// front stands between the programs and the servers of one cluster, with a port
// for each server. It can forbid a command, hide a part of INFO, cut connections,
// and lead to the wrong server. The servers among themselves and the oracle do not pass it.
type front struct {
	proxies map[string]*tcpproxy.Proxy // by the address of the server
	note    func(format string, args ...any)

	mu        sync.Mutex // guards the fields below
	seen      []string   // the commands that the programs have sent, each once
	forbidNth int        // the command with this number in seen is forbidden, counted from 1; 0: none
	hidden    string     // a field of INFO, or the heading of a section; "": none
	hidesIDs  bool       // CLUSTER MYID is forbidden
	cuts      []cut      // the first one is being counted
}

// cut ends the connection that carries a certain byte.
type cut struct {
	inReplies  bool // false: the bytes of requests count
	afterBytes int
}

// newFront listens for the servers at the given addresses.
func newFront(servers []string, note func(string, ...any)) (*front, error) {
	f := &front{proxies: map[string]*tcpproxy.Proxy{}, note: note}
	for _, server := range servers {
		proxy, err := tcpproxy.Listen(server, tcpproxy.Options{OnConnect: f.connect})
		if err != nil {
			f.close()
			return nil, err
		}
		f.proxies[server] = proxy
	}
	return f, nil
}

// close closes the ports and their connections.
func (f *front) close() {
	for _, proxy := range f.proxies {
		proxy.Close()
	}
}

// addr returns the address at which the programs reach a server.
func (f *front) addr(server string) string { return f.proxies[server].Addr() }

// change changes what the front does.
func (f *front) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// heal lets everything pass from now on.
func (f *front) heal() {
	f.change(func() {
		f.forbidNth = 0
		f.hidden = ""
		f.cuts = nil
		f.hidesIDs = false
	})
	f.routeDirectly()
}

// routeDirectly makes each port lead to its own server.
func (f *front) routeDirectly() {
	for server, proxy := range f.proxies {
		proxy.SetTarget(server)
	}
}

// divert makes the port of one server lead to another, as a forwarded port does after its
// tunnel was opened again. It ends the port's connections.
func (f *front) divert(from, to string) {
	f.routeDirectly()
	f.proxies[from].SetTarget(to)
	f.proxies[from].Cut()
}

// saw reports whether a program has sent a command, such as "client|pause".
func (f *front) saw(command string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Contains(f.seen, command)
}

// connect installs the relays of a new connection.
func (f *front) connect(_ context.Context, conn *tcpproxy.Conn) bool {
	var replicates atomic.Bool // the server sends a snapshot and its changes, which are not replies
	conn.Requests = func(_ context.Context, server io.Writer, program io.Reader) {
		f.forward(program, server, false, func(request resp.Reply) []byte { return f.request(request, &replicates) }, new(atomic.Bool))
	}
	conn.Replies = func(_ context.Context, program io.Writer, server io.Reader) {
		f.forward(server, program, true, f.reply, &replicates)
	}
	return true
}

// forward passes messages on as rewrite returns them. Once raw is set, it passes
// on the bytes as they are.
func (f *front) forward(from io.Reader, to io.Writer, replies bool, rewrite func(resp.Reply) []byte, raw *atomic.Bool) {
	var reader resp.ReplyReader
	var pending, out []byte
	piece := make([]byte, 64<<10)
	for {
		n, err := from.Read(piece)
		if err != nil {
			return
		}
		pending = append(pending, piece[:n]...)
		out = out[:0]
		for len(pending) > 0 && !raw.Load() {
			message, size, err := reader.Next(pending)
			if err != nil {
				return
			}
			if size == 0 {
				break
			}
			out = append(out, rewrite(message)...)
			pending = pending[size:]
		}
		if raw.Load() {
			out = append(out, pending...)
			pending = nil
		}
		if f.write(to, out, replies) != nil {
			return
		}
	}
}

var errCut = errors.New("the connection is cut")

// write writes the bytes, or those before the next cut.
func (f *front) write(to io.Writer, data []byte, replies bool) error {
	passing := len(data)
	f.change(func() {
		if len(f.cuts) == 0 || f.cuts[0].inReplies != replies {
			return
		}
		passing = min(passing, f.cuts[0].afterBytes)
		f.cuts[0].afterBytes -= passing
		if passing < len(data) {
			f.cuts = f.cuts[1:]
		}
	})
	_, err := to.Write(data[:passing])
	if passing < len(data) {
		f.note("a connection is cut before %.40q", data[passing:])
		return errCut
	}
	return err
}

// disguise is put before the name of a forbidden command. The server then
// refuses it as unknown, in the right order among its replies, and aborts a
// transaction as it does for a command that its ACL forbids.
const disguise = "forbidden-"

// grouped holds the commands whose subcommands an ACL can forbid one by one.
var grouped = []string{"acl", "client", "cluster", "command", "config", "function", "memory", "object", "script"}

// request returns what the server gets for a request.
func (f *front) request(request resp.Reply, replicates *atomic.Bool) []byte {
	words := resp.ElementsOf(request.Raw)
	words.Next() // the head of the array
	first, _ := words.Next()
	name := strings.ToLower(string(first.Text))
	if slices.Contains(grouped, name) {
		second, _ := words.Next()
		name += "|" + strings.ToLower(string(second.Text))
	}
	if name != "hello" && f.forbids(name) { // no ACL can forbid HELLO
		return resp.AppendCommand(nil, disguise+name)
	}
	if name == "psync" || name == "sync" {
		replicates.Store(true)
	}
	return request.Raw
}

// forbids notes that a command was sent, and reports whether it is forbidden.
func (f *front) forbids(name string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Contains(f.seen, name) {
		f.seen = append(f.seen, name)
		if len(f.seen) == f.forbidNth {
			f.note("%s is forbidden", name)
		}
	}
	return slices.Index(f.seen, name)+1 == f.forbidNth || (f.hidesIDs && name == "cluster|myid")
}

// reply returns what a program gets for a reply.
func (f *front) reply(reply resp.Reply) []byte {
	if _, rest, found := bytes.Cut(reply.Text, []byte(disguise)); found && reply.IsError() {
		name, _, _ := bytes.Cut(rest, []byte("'"))
		return resp.AppendError(nil, fmt.Sprintf("NOPERM this user has no permissions to run the '%s' command", name))
	}
	var hidden string
	f.change(func() { hidden = f.hidden })
	if text := bytes.TrimPrefix(reply.Text, []byte("txt:")); hidden != "" && bytes.HasPrefix(text, []byte("# ")) {
		return resp.AppendBulk(nil, without(string(text), hidden))
	}
	return reply.Raw
}

// without returns the text of INFO without a field, or without the section that
// has a heading such as "# Keyspace".
func without(info, hidden string) string {
	var kept strings.Builder
	var heading string
	for line := range strings.Lines(info) {
		if strings.HasPrefix(line, "# ") {
			heading = strings.TrimSpace(line)
		}
		if heading != hidden && !strings.HasPrefix(line, hidden+":") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}
