package endpoint

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

func TestClientCertificates(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	selfSigned := []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		for _, c := range []struct {
			demand tls.ClientAuthType
			given  []tls.Certificate
			want   string
		}{
			{tls.RequestClientCert, nil, "<nil>"},
			{tls.RequireAnyClientCert, selfSigned, "<nil>"},
			{tls.RequireAnyClientCert, nil, "wants a client certificate: add --tls-cert"},
			{tls.RequireAndVerifyClientCert, selfSigned, "refuses the client certificate: --tls-cert"},
		} {
			addr := answerOnePing(t, &tls.Config{Certificates: selfSigned, ClientAuth: c.demand, ClientCAs: x509.NewCertPool(), MaxVersion: version})
			err := CheckTLS(t.Context(), addr, &tls.Config{InsecureSkipVerify: true, Certificates: c.given}, time.Minute)
			if !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("%s, %s: got %v, want %s", tls.VersionName(version), c.demand, err, c.want)
			}
		}
	}
}

func answerOnePing(t *testing.T, config *tls.Config) (addr string) {
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			_, _ = io.CopyN(io.Discard, conn, int64(len(pingCommand)))
			_, _ = io.WriteString(conn, "+PONG\r\n")
			conn.Close()
		}
	}()
	return listener.Addr().String()
}
