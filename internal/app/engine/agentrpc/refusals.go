package agentrpc

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/time/rate"
)

// The reasons for which a server that answers cannot be joined.
var (
	ErrNoTLS          = nats.ErrSecureConnWanted
	ErrRefused        = nats.ErrAuthorization
	ErrNoProof        = errors.New("it offers no TLS, so it cannot prove that it knows the token")
	ErrOtherToken     = errors.New("it has another token")
	ErrOwnCertificate = errors.New("it shows a certificate instead of proving that it knows the token")
	ErrTokenWanted    = errors.New("it is a loadgen that admits only machines with its token")
)

// refusalInterval is the shortest time between two reports of a refusal. A waiting agent tries to
// connect ten times a second.
const refusalInterval = 30 * time.Second

// isRefusal reports whether an error of the NATS client means that the two sides disagree on token
// or certificates, and not that the server or the network has failed.
func isRefusal(err error) bool {
	_, unverified := errors.AsType[*tls.CertificateVerificationError](err)
	return unverified || errors.Is(err, ErrNoTLS) || errors.Is(err, ErrRefused) || errors.Is(err, ErrOtherToken) || errors.Is(err, ErrOwnCertificate)
}

// explain returns the reason for which the server could not be joined. err is the error of the NATS client.
func (o *LinkOptions) explain(err error) error {
	unverified, ok := errors.AsType[*tls.CertificateVerificationError](err)
	switch {
	case ok && isFromToken(unverified.UnverifiedCertificates[0]):
		return ErrTokenWanted
	case errors.Is(err, ErrNoTLS) && o.provesToken():
		return ErrNoProof
	case errors.Is(err, ErrOtherToken):
		return ErrOtherToken
	case errors.Is(err, ErrOwnCertificate):
		return ErrOwnCertificate
	}
	return err
}

// refusalReporter returns a function that passes a refusal on to o.Refused, unless it has recently passed one.
func (o *LinkOptions) refusalReporter() func(error) {
	sometimes := rate.Sometimes{Interval: refusalInterval}
	return func(err error) {
		if o.Refused != nil {
			sometimes.Do(func() { o.Refused(err) })
		}
	}
}

// ErrNotAdmitted says that a machine has failed the TLS handshake with the server in this process.
var ErrNotAdmitted = errors.New("could not join")

// handshakeLog is a logger for the NATS server, which has no other hook for a failed TLS
// handshake. It reports these failures, and drops all other lines.
type handshakeLog struct{ report func(error) }

// Errorf reports a line such as "10.0.0.2:51234 - cid:5 - TLS handshake error: EOF".
func (l handshakeLog) Errorf(format string, args ...any) {
	client, reason, found := strings.Cut(fmt.Sprintf(format, args...), " - TLS handshake error: ")
	if found {
		addr, _, _ := strings.Cut(client, " - ")
		l.report(fmt.Errorf("%s %w (%s)", addr, ErrNotAdmitted, reason))
	}
}

// Fatalf drops the line.
func (handshakeLog) Fatalf(string, ...any) {}

// Warnf drops the line.
func (handshakeLog) Warnf(string, ...any) {}

// Noticef drops the line.
func (handshakeLog) Noticef(string, ...any) {}

// Debugf drops the line.
func (handshakeLog) Debugf(string, ...any) {}

// Tracef drops the line.
func (handshakeLog) Tracef(string, ...any) {}
