package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
)

// certificateRequest notes whether a server asks for a client certificate in a handshake.
type certificateRequest struct {
	config *tls.Config
	made   bool
}

// watching returns the configuration for that handshake.
func (r *certificateRequest) watching() *tls.Config {
	config := r.config.Clone()
	if config.GetClientCertificate == nil {
		config.GetClientCertificate = r.answer
	}
	return config
}

// answer chooses a certificate as crypto/tls does.
func (r *certificateRequest) answer(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	r.made = true
	for _, certificate := range r.config.Certificates {
		if request.SupportsCertificate(&certificate) == nil {
			return &certificate, nil
		}
	}
	return new(tls.Certificate), nil
}

// confirm returns an error if the server ends a connection after its handshake. In TLS 1.3, it
// judges the certificate only then. Its request alone says nothing, since one may be optional.
func (r *certificateRequest) confirm(ctx context.Context, addr string, conn net.Conn) error {
	if !r.made {
		return nil
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	_, err := ping(conn, challengeLimit)
	return r.refusal(ctx, addr, err)
}

// refusal explains the failure of a connection by the certificate, or returns nil.
func (r *certificateRequest) refusal(ctx context.Context, addr string, failure error) error {
	network, is := errors.AsType[net.Error](failure)
	switch {
	case !r.made, failure == nil, ctx.Err() != nil, is && network.Timeout():
		return nil
	case len(r.config.Certificates) == 0:
		return fmt.Errorf("%s wants a client certificate: add --tls-cert FILE and --tls-key FILE (%w)", addr, failure)
	case errors.Is(failure, io.EOF): // a proxy may have accepted it, and found no server
		return nil
	}
	return fmt.Errorf("%s refuses the client certificate: --tls-cert must name a valid one, from an authority that the server trusts (%w)", addr, failure)
}
