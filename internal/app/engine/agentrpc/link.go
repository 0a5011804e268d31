// Package agentrpc makes agents on several machines send one load. One process,
// the coordinator, claims free agents through a NATS server. It sends all
// agents the same requests, checks that they are alive, and collects their
// records. It does not interpret the workload or the target. The engine does
// that, in the coordinator and in the agents.
//
//	free ──claim──▶ claimed ──prepare──▶ ready ──run──▶ sending
//	  ▲                │                  ▲  │              │
//	  └───release──────┴──────────────────┼──┘   ended, ────┘
//	  └── coordinator is silent ──────────┘      stopped
//
// Every process has a monotonic clock. The coordinator uses round trips to
// measure each clock's offset from its own. The timestamps of a run do not
// depend on wall clocks.
package agentrpc

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
)

// DefaultPort is the default port of the NATS server.
const DefaultPort = 4222

// The limits of a Link.
const (
	connectTimeout = 5 * time.Second
	reconnectWait  = 100 * time.Millisecond
	pingInterval   = time.Second
	chunkBytes     = 256 << 10 // a longer body is sent in parts of this size
)

// LinkOptions says how a process connects to the other load machines.
type LinkOptions struct {
	Join   string      // URL of a NATS server to connect to, or ""
	Listen string      // HOST:PORT at which this process runs a NATS server, or ""
	Token  string      // secret that the server requires, or ""
	Server *tls.Config // TLS for the server in this process; nil: no TLS
	Client *tls.Config // requires TLS of another server; nil: only tls:// does, with the system's certificates
	Pace   Pace        // zero value: DefaultPace
	// Retry is called while the other server does not answer, and reports whether to
	// try again. If it is nil, there is one attempt.
	Retry func(error) bool
}

// Validate returns an error if the options are invalid or unsafe. If other
// machines can reach the NATS server, it must require a token or a certificate,
// because everyone who connects to it can control the agents.
func (o *LinkOptions) Validate() error {
	if (o.Join == "") == (o.Listen == "") {
		return errors.New("either join a NATS server or listen for agents")
	}
	if o.Listen != "" {
		host, port, err := o.address()
		switch {
		case err != nil:
			return err
		case o.Token == "" && !o.verified() && !IsLoopback(host):
			return fmt.Errorf("%s can be reached from other machines: a token or client certificates are required", net.JoinHostPort(host, strconv.Itoa(port)))
		}
		return nil
	}
	u, err := o.url()
	if err != nil {
		return err
	}
	if o.Token == "" && u.User == nil && u.Scheme != "tls" && !IsLoopback(u.Hostname()) {
		return fmt.Errorf("%s is another machine: a token or TLS is required", u.Host)
	}
	return nil
}

// verified reports whether the server in this process requires a certificate
// from its clients.
func (o *LinkOptions) verified() bool {
	return o.Server != nil && o.Server.ClientAuth == tls.RequireAndVerifyClientCert
}

// address returns the address on which the server in this process listens.
func (o *LinkOptions) address() (host string, port int, err error) {
	host, text, err := net.SplitHostPort(o.Listen)
	if err != nil {
		return "", 0, fmt.Errorf("%q is not an address to listen on: want HOST:PORT, such as 127.0.0.1:%d", o.Listen, DefaultPort)
	}
	if port, err = strconv.Atoi(text); err != nil || port < 0 || port > 65535 {
		return "", 0, fmt.Errorf("%q: %q is not a port", o.Listen, text)
	}
	return cmp.Or(host, "0.0.0.0"), port, nil
}

// url returns the URL of the server to connect to, with scheme and port.
func (o *LinkOptions) url() (*url.URL, error) {
	text := o.Join
	if !strings.Contains(text, "://") {
		text = "nats://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Scheme != "nats" && u.Scheme != "tls" {
		return nil, fmt.Errorf("%q is not a NATS server URL: want nats://HOST:%d, or tls://", o.Join, DefaultPort)
	}
	if o.Client != nil {
		u.Scheme = "tls"
	}
	if u.Port() == "" {
		u.Host = net.JoinHostPort(u.Hostname(), strconv.Itoa(DefaultPort))
	}
	return u, nil
}

// IsLoopback reports whether a host is a loopback address, which only this
// machine can reach. It sends no DNS queries.
func IsLoopback(host string) bool {
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

// Link is a connection to a NATS server. The server may run in this process.
type Link struct {
	conn *nats.Conn
	own  ownServer // nil if the link has joined another server
	pace Pace
}

// Open connects to a NATS server. If the options say so, it first starts that
// server in this process. The caller must close the Link.
func Open(o LinkOptions) (*Link, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	if o.Pace == (Pace{}) {
		o.Pace = DefaultPace()
	}
	options := []nats.Option{
		nats.Name("loadgen"), nats.Timeout(connectTimeout), nats.MaxReconnects(-1), nats.ReconnectWait(reconnectWait),
		nats.ReconnectJitter(0, 0), nats.PingInterval(pingInterval), nats.MaxPingsOutstanding(3),
		nats.IgnoreDiscoveredServers(), nats.Token(o.Token),
		nats.IgnoreAuthErrorAbort(), // without this, the connection would end for good after two refusals, for example from a server that starts with an old token
	}
	if o.Listen == "" {
		u, err := o.url()
		if err != nil {
			return nil, err
		}
		if o.Client != nil {
			options = append(options, nats.Secure(o.Client))
		}
		conn, err := connect(u.String(), options, o.Retry)
		if err != nil {
			return nil, fmt.Errorf("NATS server %s: %w", u.Host, err)
		}
		return &Link{conn: conn, pace: o.Pace}, nil
	}
	own, err := listen(o)
	if err != nil {
		return nil, err
	}
	conn, err := nats.Connect("", append(options, nats.InProcessServer(own))...)
	if err != nil {
		own.Shutdown()
		return nil, fmt.Errorf("own NATS server: %w", err)
	}
	return &Link{conn: conn, own: own, pace: o.Pace}, nil
}

// The reasons for which a server that answers cannot be joined.
var (
	ErrNoTLS   = nats.ErrSecureConnWanted
	ErrRefused = nats.ErrAuthorization
)

// connect connects to a server, which may not have started yet.
func connect(url string, options []nats.Option, retry func(error) bool) (*nats.Conn, error) {
	for ; ; time.Sleep(reconnectWait) {
		conn, err := nats.Connect(url, options...)
		if !isAbsent(err) || retry == nil || !retry(err) {
			return conn, err
		}
	}
}

// isAbsent reports whether an error means that no server is there. In a container, its name may
// not resolve yet, or a forwarded port may accept the connection and close it.
func isAbsent(err error) bool {
	failed, ok := errors.AsType[*net.OpError](err)
	return errors.Is(err, nats.ErrNoServers) || err == io.EOF || (ok && failed.Op == "dial")
}

// listen starts a NATS server in this process.
func listen(o LinkOptions) (*server.Server, error) {
	host, port, err := o.address()
	if err != nil {
		return nil, err
	}
	port = cmp.Or(port, server.RANDOM_PORT)
	own, err := server.NewServer(&server.Options{
		ServerName: "loadgen", Host: host, Port: port, NoLog: true, NoSigs: true, Authorization: o.Token,
		TLS: o.Server != nil, TLSConfig: o.Server, TLSVerify: o.verified(), PingInterval: pingInterval, MaxPingsOut: 3,
	})
	if err != nil {
		return nil, err
	}
	own.Start()
	if !own.ReadyForConnections(connectTimeout) {
		own.Shutdown()
		return nil, fmt.Errorf("cannot listen on %s: is the address already in use?", o.Listen)
	}
	return own, nil
}

// Addr returns the address of the server in this process, or "" if there is
// none.
func (l *Link) Addr() string {
	if l.own == nil {
		return ""
	}
	return l.own.Addr().String()
}

// Close ends the connection. If the server runs in this process, Close stops
// it.
func (l *Link) Close() {
	_ = l.conn.FlushTimeout(time.Second)
	l.conn.Close()
	if l.own != nil {
		l.own.Shutdown()
		l.own.WaitForShutdown()
	}
}

// ownServer is a NATS server in this process. With the server's own type in a Link, every
// importer of this package would compile slowly.
type ownServer interface {
	Addr() net.Addr
	Shutdown()
	WaitForShutdown()
}
