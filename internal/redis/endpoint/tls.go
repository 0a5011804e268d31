package endpoint

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"slotbench/internal/redis/slot"
)

// The time limits for a server's answers.
const (
	// HandshakeTimeout is the usual time limit for a TLS handshake. Once it has passed,
	// CheckTLS probes whether the server supports TLS at all.
	HandshakeTimeout = time.Second
	probeLimit       = time.Second // timeout of each probe
)

// CheckTLS returns an error if a server does not support TLS although the
// client wants to use it. Such a server mistakes the handshake for the start of
// a long command and waits for the rest, so both sides would wait forever.
// Therefore CheckTLS sends a PING without TLS if the handshake takes longer
// than patience. If either side does not accept the other's certificate, the error
// names the flags that help. CheckTLS does not report other errors, because the
// client will run into them anyway.
func CheckTLS(ctx context.Context, addr string, config *tls.Config, patience time.Duration) error {
	soon, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	request := certificateRequest{config: config}
	conn, err := (&tls.Dialer{Config: request.watching()}).DialContext(soon, "tcp", addr)
	if err == nil {
		defer conn.Close()
		return request.confirm(ctx, addr, conn)
	}
	var distrusted *tls.CertificateVerificationError
	if name, is := errors.AsType[x509.HostnameError](err); is && len(name.Certificate.DNSNames)+len(name.Certificate.IPAddresses) == 0 {
		return fmt.Errorf("%s: its certificate has only a common name (%q), against which no host is verified: "+
			"issue one with a subjectAltName, or add --tls-skip-verify, which encrypts but trusts any server", addr, name.Certificate.Subject.CommonName)
	}
	if errors.As(err, &distrusted) {
		return fmt.Errorf("%s: %w; --tls-ca FILE names the certificates to trust, --tls-server-name the host name to verify", addr, distrusted.Err)
	}
	if request.made {
		return request.refusal(ctx, addr, err)
	}
	if ctx.Err() == nil && speaksPlain(ctx, addr) {
		return fmt.Errorf("%s speaks no TLS on this port: use redis:// (for Sentinels redis+sentinel://)", addr)
	}
	return nil
}

// ExplainTLS takes the error from a plaintext connection. It adds a hint if the
// server requires TLS, and otherwise returns the error unchanged.
func ExplainTLS(ctx context.Context, addr string, err error) error {
	if err == nil || ctx.Err() != nil || slot.IsSocket(addr) || !speaksTLS(ctx, addr) {
		return err
	}
	return fmt.Errorf("%s speaks TLS on this port: use rediss:// (for Sentinels rediss+sentinel://) (%w)", addr, err)
}

// speaksPlain reports whether a server answers a PING without TLS, even if the
// answer is an error.
func speaksPlain(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer conn.Close()
	first, err := ping(conn, probeLimit)
	return err == nil && (first == '+' || first == '-')
}

// ping sends a PING, and returns the first byte of the answer.
func ping(conn net.Conn, limit time.Duration) (byte, error) {
	if err := conn.SetDeadline(time.Now().Add(limit)); err != nil {
		return 0, err
	}
	if _, err := io.WriteString(conn, pingCommand); err != nil {
		return 0, err
	}
	var first [1]byte
	_, err := io.ReadFull(conn, first[:])
	return first[0], err
}

// pingCommand is a PING in the form that proxies understand too.
const pingCommand = "*1\r\n$4\r\nPING\r\n"

// speaksTLS reports whether a server completes a handshake, or refuses it with a
// TLS alert, for example because it wants a client certificate. The certificate
// of the server is not verified, since no data are sent.
func speaksTLS(ctx context.Context, addr string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	conn, err := (&tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}}).DialContext(ctx, "tcp", addr)
	if err != nil {
		var alert *net.OpError
		return errors.As(err, &alert) && alert.Op == "remote error"
	}
	conn.Close()
	return true
}
