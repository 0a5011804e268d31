package endpoint

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"regexp"
	"strconv"

	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
)

// Connection holds what it takes to open a connection to a server and to log in.
// Every client gets these options from here, and adds only its own timeouts and
// limits.
type Connection struct {
	Username string // "" for the default user
	Password string // "" for no AUTH or, with a Username, an empty password
	// NewPassword, if not nil, returns the password for a new connection, in place of Password.
	NewPassword func() string
	TLS         *tls.Config // nil for connections without TLS
	// NamePerNode says that TLS.ServerName is only the URL's host; see TLSFor.
	NamePerNode bool
	DB          int
	KeysOnly    bool // the server is a proxy that closes the connection at a command without keys
}

// Connection returns the options for the servers of a URL. config applies only
// if the URL requires TLS; nil trusts the system's certificates. If it names no
// server, each node is asked for as TLSFor describes.
func (u URL) Connection(config *tls.Config) Connection {
	c := Connection{Username: u.Username, Password: u.Password, DB: u.DB}
	if u.TLS {
		c.TLS = cmp.Or(config.Clone(), newTLSConfig("", false))
		c.NamePerNode = c.TLS.ServerName == ""
		c.TLS.ServerName = cmp.Or(c.TLS.ServerName, u.Hosts[0].Host)
	}
	return c
}

// Dial opens a connection without a client library. The caller sends Greeting next.
func (c Connection) Dial(ctx context.Context, dialer *net.Dialer, addr string) (net.Conn, error) {
	dial := dialer.DialContext
	if c.TLS != nil {
		dial = (&tls.Dialer{NetDialer: dialer, Config: c.TLSFor(addr)}).DialContext
	}
	return reportingRefusal(ResetIfUnanswered(dial(ctx, Network(addr), addr)))
}

// Current returns the options with the password that is valid now, and that stays fixed.
func (c Connection) Current() Connection {
	if c.NewPassword != nil {
		c.Password = c.NewPassword()
		c.NewPassword = nil
	}
	return c
}

// Auth returns the words of the command that logs in, or nil if none is needed.
func (c Connection) Auth() []string {
	c = c.Current()
	switch {
	case c.Username != "":
		return []string{"AUTH", c.Username, c.Password}
	case c.Password != "":
		return []string{"AUTH", c.Password}
	}
	return nil
}

// Greeting returns the commands that log in and choose the database, as far as they
// are needed.
func (c Connection) Greeting() (commands [][]string) {
	if words := c.Auth(); words != nil {
		commands = append(commands, words)
	}
	if c.DB != 0 {
		commands = append(commands, []string{"SELECT", strconv.Itoa(c.DB)})
	}
	return commands
}

// AfterHello returns the commands that a go-redis client must send on each new
// connection. They do what the library does not: log in a user with an empty
// password, and select a database also in a cluster.
func (c Connection) AfterHello(protocol int) (commands [][]any) {
	logsIn := c.Username != "" && c.Password == ""
	switch {
	case logsIn && protocol == 3: // the server refused the earlier HELLO, because it came before the login
		commands = append(commands, []any{"HELLO", protocol, "AUTH", c.Username, ""})
	case logsIn:
		commands = append(commands, []any{"AUTH", c.Username, ""})
	}
	if c.DB != 0 {
		commands = append(commands, []any{"SELECT", c.DB})
	}
	return commands
}

// Network returns the network of an address, as package net names it.
func Network(addr string) string {
	if slot.IsSocket(addr) {
		return "unix"
	}
	return "tcp"
}

// CLIAddress returns the options with which redis-cli reaches a node.
func CLIAddress(n slot.Node) string {
	if slot.IsSocket(n.Host) {
		return "-s " + shell.Word(n.Host)
	}
	return fmt.Sprintf("-h %s -p %d", n.Host, n.Port)
}

// echoed matches the arguments that a server repeats when it does not know a
// command. For AUTH and HELLO, they hold the password.
var echoed = regexp.MustCompile(`(?i)(unknown command .(?:auth|hello).), with args beginning with:.*`)

// WithoutEcho returns a server's error without a password that it repeats.
func WithoutEcho(text string) string { return echoed.ReplaceAllString(text, "$1") }
