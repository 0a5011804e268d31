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
//
// The messages hold passwords, keys and recorded values, so beyond loopback a link
// always uses TLS. It has one of three forms:
//
//	nats:// with a token     both sides prove that they know the token, and neither sends it
//	tls://, or certificates  the server's certificate is verified, and then it gets the token, if any
//	nats:// with neither     clear text, on loopback only
//
// The options alone choose the form. Nothing that a server says can weaken it.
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
	Token  string      // secret that all machines share, or ""
	Server *tls.Config // TLS for the server in this process; nil: only a token brings TLS
	Client *tls.Config // the certificates for joining a server; nil: tls:// uses those of the system
	Pace   Pace        // zero value: DefaultPace
	// Retry is called while the other server does not answer, and reports whether to
	// try again. If it is nil, there is one attempt.
	Retry func(error) bool
	// Refused is told when an open link meets a peer with which it cannot agree: a machine that
	// fails to join the server in this process, or a server that cannot be joined again. It is
	// called on another goroutine, at most once in refusalInterval, and may be nil.
	Refused func(error)
}

// Validate returns an error if the options are invalid or unsafe. If other
// machines can reach the NATS server, it must require a token or a certificate,
// because everyone who connects to it can control the agents. Nothing may
// be sent to another machine without TLS.
func (o *LinkOptions) Validate() error {
	if (o.Join == "") == (o.Listen == "") {
		return errors.New("either join a NATS server or listen for agents")
	}
	if o.provesToken() && len(o.Token) < MinTokenBytes {
		return fmt.Errorf("the token has fewer than %d characters, and could be guessed: make one with \"openssl rand -hex 16\"", MinTokenBytes)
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
	switch {
	case u.Scheme == "tls" || o.provesToken() || IsLoopback(u.Hostname()):
		return nil
	case u.User != nil:
		return fmt.Errorf("%s is another machine, and would get the URL's credentials in clear text: "+
			"use tls://, or, if a loadgen listens there, give the token apart from the URL", u.Host)
	default:
		return fmt.Errorf("%s is another machine: a token or TLS is required", u.Host)
	}
}

// provesToken reports whether the link's TLS comes from the token. It does unless there are
// certificates, or the URL has credentials for somebody else's server.
func (o *LinkOptions) provesToken() bool {
	if o.Token == "" {
		return false
	}
	if o.Listen != "" {
		return o.Server == nil
	}
	u, err := o.url()
	return err == nil && u.Scheme == "nats" && u.User == nil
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
	if o.Listen != "" {
		return openOwn(o)
	}
	return openOther(o)
}

// clientOptions returns the options that every connection to a NATS server has.
func clientOptions() []nats.Option {
	return []nats.Option{
		nats.Name("loadgen"), nats.Timeout(connectTimeout), nats.MaxReconnects(-1), nats.ReconnectWait(reconnectWait),
		nats.ReconnectJitter(0, 0), nats.PingInterval(pingInterval), nats.MaxPingsOutstanding(3),
		nats.IgnoreDiscoveredServers(),
		nats.IgnoreAuthErrorAbort(), // without this, the connection would end for good after two refusals, for example from a server that starts with an old token
	}
}

// openOther connects to a server in another process.
func openOther(o LinkOptions) (*Link, error) {
	u, err := o.url()
	if err != nil {
		return nil, err
	}
	options := clientOptions()
	switch {
	case o.provesToken():
		config, err := tokenTLS(o.Token)
		if err != nil {
			return nil, err
		}
		options = append(options, nats.Secure(config))
	case o.Client != nil:
		options = append(options, nats.Secure(o.Client), nats.Token(o.Token))
	case u.Scheme == "tls":
		options = append(options, nats.Token(o.Token))
	}
	failure := func(err error) error { return fmt.Errorf("NATS server %s: %w", u.Host, o.explain(err)) }
	report := o.refusalReporter()
	options = append(options, nats.ReconnectErrHandler(func(_ *nats.Conn, err error) {
		if isRefusal(err) {
			report(failure(err))
		}
	}))
	conn, err := connect(u.String(), options, o.Retry)
	if err != nil {
		return nil, failure(err)
	}
	return &Link{conn: conn, pace: o.Pace}, nil
}

// openOwn starts a server in this process, and connects to it.
func openOwn(o LinkOptions) (*Link, error) {
	own, err := listen(o)
	if err != nil {
		return nil, err
	}
	conn, err := nats.Connect("", append(clientOptions(), nats.InProcessServer(own), nats.Token(o.Token))...)
	if err != nil {
		own.Shutdown()
		return nil, fmt.Errorf("own NATS server: %w", err)
	}
	return &Link{conn: conn, own: own, pace: o.Pace}, nil
}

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
	options := &server.Options{
		ServerName: "loadgen", Host: host, Port: port, NoLog: true, NoSigs: true,
		TLSTimeout: connectTimeout.Seconds(), PingInterval: pingInterval, MaxPingsOut: 3,
	}
	if o.provesToken() {
		if options.TLSConfig, err = tokenTLS(o.Token); err != nil {
			return nil, err
		}
	} else {
		options.TLSConfig = o.Server
		options.TLSVerify = o.verified()
		options.Authorization = o.Token
	}
	options.TLS = options.TLSConfig != nil
	own, err := server.NewServer(options)
	if err != nil {
		return nil, err
	}
	own.SetLogger(handshakeLog{o.refusalReporter()}, false, false)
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
