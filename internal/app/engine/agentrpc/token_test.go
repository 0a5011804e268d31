package agentrpc

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/testkit"
)

const (
	rightToken = "the-right-token-4711"
	wrongToken = "the-wrong-token-0815"
)

// mustOpen opens a link that lasts until the test ends.
func mustOpen(t *testing.T, o LinkOptions) *Link {
	t.Helper()
	link, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(link.Close)
	return link
}

// plainNATS starts a server that requires a token and has no TLS, like somebody else's, or that of release 0.15.0.
func plainNATS(t *testing.T, token string) (addr string) {
	t.Helper()
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: server.RANDOM_PORT, NoLog: true, NoSigs: true, Authorization: token})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(s.Shutdown)
	if !s.ReadyForConnections(testkit.Timeout) {
		t.Fatal("the NATS server has not started")
	}
	return s.Addr().String()
}

// certified returns the TLS of a server with a certificate, and of a client that trusts it.
func certified(t *testing.T) (ofServer, ofClient *tls.Config) {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(testkit.Certificate(t))
	if err != nil {
		t.Fatal(err)
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(pair.Leaf)
	return &tls.Config{Certificates: []tls.Certificate{pair}}, &tls.Config{RootCAs: trusted}
}

// TestWhoMayJoin joins each kind of server in each way. No attempt may show the token on the wire.
func TestWhoMayJoin(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	ofServer, ofClient := certified(t)
	withToken := mustOpen(t, LinkOptions{Listen: "127.0.0.1:0", Token: rightToken}).Addr()
	withCertificate := mustOpen(t, LinkOptions{Listen: "127.0.0.1:0", Token: "short", Server: ofServer}).Addr()
	withNothing := mustOpen(t, LinkOptions{Listen: "127.0.0.1:0"}).Addr()
	foreign := plainNATS(t, "its-own")
	for _, test := range []struct {
		name, server, prefix, token string
		client                      *tls.Config
		want                        error
	}{
		{"same token", withToken, "nats://", rightToken, nil, nil},
		{"wrong token", withToken, "nats://", wrongToken, nil, ErrOtherToken},
		{"no token", withToken, "nats://", "", nil, ErrTokenWanted},
		{"tls:// to a token", withToken, "tls://", rightToken, nil, ErrTokenWanted},
		{"server without a token", withNothing, "nats://", rightToken, nil, ErrNoProof},
		{"certificate", withCertificate, "nats://", "short", ofClient, nil},
		{"certificate and wrong token", withCertificate, "tls://", wrongToken, ofClient, ErrRefused},
		{"nats:// to a certificate", withCertificate, "nats://", rightToken, nil, ErrOwnCertificate},
		{"foreign server", foreign, "nats://", rightToken, nil, ErrNoProof},
		{"tls:// to a foreign server", foreign, "tls://", rightToken, nil, ErrNoTLS},
		{"foreign server's token in the URL", foreign, "nats://its-own@", rightToken, nil, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			addr, captured := testkit.Capture(t, test.server)
			link, err := Open(LinkOptions{Join: test.prefix + addr, Token: test.token, Client: test.client})
			if err == nil {
				link.Close()
			}
			if !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			if test.token != "" && bytes.Contains(captured(), []byte(test.token)) {
				t.Error("the token was sent in clear text")
			}
		})
	}
}

// TestServerDemandsProof checks the server's side, which TestWhoMayJoin does not reach: there, the client gives up first.
func TestServerDemandsProof(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	refusals := make(chan error, 1)
	addr := mustOpen(t, LinkOptions{Listen: "127.0.0.1:0", Token: rightToken, Refused: func(err error) { refusals <- err }}).Addr()
	otherKey, err := tokenTLS(wrongToken)
	if err != nil {
		t.Fatal(err)
	}
	otherKey.VerifyConnection = nil
	for name, config := range map[string]*tls.Config{"no key": {InsecureSkipVerify: true}, "the key of another token": otherKey} {
		if conn, err := nats.Connect(addr, nats.Secure(config)); err == nil {
			conn.Close()
			t.Errorf("a client with %s has joined", name)
		}
	}
	if err := awaitValue(t, "refusal", refusals); !errors.Is(err, ErrNotAdmitted) || !strings.HasPrefix(err.Error(), "127.0.0.1:") {
		t.Errorf("the server reports %v", err)
	}
}

// TestReconnectionDemandsProof replaces an agent's server by one that asks for the token in clear text.
func TestReconnectionDemandsProof(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	proxy := testkit.Proxy(t, mustOpen(t, LinkOptions{Listen: "127.0.0.1:0", Token: rightToken}).Addr(), tcpproxy.Options{})
	refusals := make(chan error, 1)
	mustOpen(t, LinkOptions{Join: proxy.Addr(), Token: rightToken, Refused: func(err error) { refusals <- err }})
	proxy.SetTarget(plainNATS(t, rightToken))
	proxy.Cut()
	if err := awaitValue(t, "refusal", refusals); !errors.Is(err, ErrNoProof) {
		t.Errorf("the agent reports %v", err)
	}
}

func TestUnsafeLinksAreInvalid(t *testing.T) {
	for _, test := range []struct {
		options LinkOptions
		want    string
	}{
		{LinkOptions{Listen: ":4222", Token: "sixteen-letters!"}, ""},
		{LinkOptions{Listen: ":4222", Token: "fifteen-letters"}, "could be guessed"},
		{LinkOptions{Listen: ":4222"}, "a token or client certificates"},
		{LinkOptions{Join: "nats://192.0.2.1", Token: rightToken}, ""},
		{LinkOptions{Join: "nats://192.0.2.1", Token: "short"}, "could be guessed"},
		{LinkOptions{Join: "tls://192.0.2.1", Token: "short"}, ""},
		{LinkOptions{Join: "tls://me:sesame@192.0.2.1"}, ""},
		{LinkOptions{Join: "nats://me:sesame@192.0.2.1"}, "clear text"},
		{LinkOptions{Join: "nats://sesame@192.0.2.1", Token: rightToken}, "clear text"},
	} {
		err := test.options.Validate()
		if (err == nil) != (test.want == "") || (err != nil && !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%+v: %v", test.options, err)
		}
	}
}
