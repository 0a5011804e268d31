package agentrpc

import (
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"time"
)

// MinTokenBytes is the length of the shortest token from which a key is derived.
//
// A server shows its public key to everyone who connects, and guesses of the token can then be
// tested against it offline. So the token must be long, and each guess must be expensive.
const MinTokenBytes = 16

// The derivation of the key. Builds that differ in these values take each other's token for a
// wrong one, before they can compare versions.
const (
	keySalt       = "slotbench agents"
	keyIterations = 600_000
)

// tokenSubject is the subject of every certificate that is made from a token. It proves nothing,
// and serves only to choose an error message.
const tokenSubject = "loadgen token"

// tokenTLS returns the TLS configuration, for server and client alike, with which both sides prove
// that they know the token.
//
// NATS's own token authentication sends the token to whichever server answers. Here the token is
// never sent. Each side derives the same key pair from it, and accepts only a peer with that public
// key. The TLS handshake proves that the peer holds the private key too.
func tokenTLS(token string) (*tls.Config, error) {
	seed, err := pbkdf2.Key(sha256.New, token, []byte(keySalt), keyIterations, ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive a key from the token: %w", err)
	}
	key := ed25519.NewKeyFromSeed(seed)
	public := key.Public().(ed25519.PublicKey)
	template := &x509.Certificate{
		Subject:  pkix.Name{CommonName: tokenSubject},
		NotAfter: time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC), // "never" in RFC 5280
	}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	if err != nil {
		return nil, fmt.Errorf("make a certificate from the token: %w", err)
	}
	return &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		// Names, dates and issuers mean nothing here. VerifyConnection replaces their checks.
		InsecureSkipVerify: true,
		ClientAuth:         tls.RequireAnyClientCert,
		VerifyConnection: func(state tls.ConnectionState) error {
			switch peer := state.PeerCertificates[0]; {
			case public.Equal(peer.PublicKey):
				return nil
			case isFromToken(peer):
				return ErrOtherToken
			default:
				return ErrOwnCertificate
			}
		},
	}, nil
}

// isFromToken reports whether a certificate claims to be made from a token.
func isFromToken(certificate *x509.Certificate) bool {
	return certificate.Subject.CommonName == tokenSubject
}
