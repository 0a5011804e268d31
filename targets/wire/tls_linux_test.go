package wire

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
	"slotbench/targets"
)

// serverTLS, if not nil, makes scripted servers use TLS, and the function drive too.
var serverTLS *tls.Config

// useTLS sets serverTLS for the rest of a test.
func useTLS(t *testing.T, version uint16) {
	public, private, _ := ed25519.GenerateKey(nil)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	serverTLS = &tls.Config{MaxVersion: version, Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}}}
	t.Cleanup(func() { serverTLS = nil })
}

// TestEventLoopWithTLS repeats the driver's tests with TLS.
func TestEventLoopWithTLS(t *testing.T) {
	testkit.LongButRaced(t)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		useTLS(t, version)
		for name, test := range map[string]func(*testing.T){
			"ClosedLoop":    TestClosedLoopOverSockets,
			"OpenLoop":      TestOpenLoopIsTheSameForAnyNumberOfThreads,
			"Redirects":     TestRedirectsOverSockets,
			"Misbehaving":   TestServersThatMisbehave,
			"TargetDies":    TestATargetThatDiesEndsThePhase,
			"NobodyListens": TestNobodyListens,
			"ContextEnds":   TestContextEndsAPhase,
			"LargeValues":   TestLargeValuesBothWays,
			"MixedSizes":    TestRepliesOfMixedSizesStayWhole,
			"Phases":        TestPhasesReuseOpenConnections,
			"Auth":          TestAuthOverSockets,
			"ConnectFirst":  TestConnectBeforeTheLoad,
		} {
			t.Run(tls.VersionName(version)+"/"+name, test)
		}
	}
}

// trickle is a connection that writes single bytes, and so splits every TLS record.
type trickle struct{ net.Conn }

func (c trickle) Write(p []byte) (n int, err error) {
	for ; n < len(p) && err == nil; n++ {
		_, err = c.Conn.Write(p[n : n+1])
	}
	return n, err
}

func TestTLSRecordsArriveInPieces(t *testing.T) {
	useTLS(t, tls.VersionTLS13)
	server := serveScriptOver(t, ok, func(conn net.Conn) net.Conn { return trickle{conn} })
	d := drive(t, server.access(), nil, Options{})
	sink, tally := run(t, d, closedLoad(2, 3, 120))
	if got := sink.statuses(); got[request.OK] != 120 || tally.Dropped != 0 {
		t.Errorf("statuses %v, %d connections dropped; want 120 OK and none", got, tally.Dropped)
	}
	if _, is := d.loops[0].(*loop); !is {
		t.Errorf("the engine is a %T, want the event loop", d.loops[0])
	}
}

func TestUntrustedServerGetsNoRequest(t *testing.T) {
	useTLS(t, tls.VersionTLS13)
	access := serveScript(t, ok).access()
	access.TLS = &tls.Config{ServerName: "cache.test", RootCAs: x509.NewCertPool()}
	_, tally := run(t, drive(t, access, nil, Options{GoneAfter: 20 * time.Millisecond}), closedLoad(1, 1, 1))
	if !tally.TargetGone || tally.Sent != 0 {
		t.Errorf("tally %+v, want TargetGone and nothing sent", tally)
	}
}

func TestHandshakeThatNeverEnds(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	access := targets.Access{Addrs: []string{silent.Addr().String()}, TLS: &tls.Config{ServerName: "cache.test"}}
	d := drive(t, access, nil, Options{ConnectTimeout: 10 * time.Millisecond, GoneAfter: 30 * time.Millisecond})
	d.Connect(t.Context(), 2)
	if _, tally := run(t, d, closedLoad(2, 1, 2)); !tally.TargetGone {
		t.Errorf("tally %+v, want TargetGone", tally)
	}
}
