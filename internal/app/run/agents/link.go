// Package agents lets other machines send the load of a run. It describes a run
// to them, and on their side opens the drivers and repairs the target if the run
// is lost. internal/app/engine/agentrpc carries the messages.
package agents

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"slotbench/internal/app"
	"slotbench/internal/app/engine/agentrpc"
)

// TokenVariable names the environment variable that supplies the token if
// --token is not given. A token on the command line would be visible to every
// user of the machine.
const TokenVariable = "SLOTBENCH_TOKEN"

// Link describes the connection between load machines.
type Link struct {
	Join, Listen, Token string
	CA, Cert, Key       string // names of files
}

// Say prints a message for the user.
type Say func(format string, args ...any)

// HideToken returns a command line in which the token and the other secrets of
// the connection are hidden.
func (o *Link) HideToken(words []string) []string {
	secrets := []string{o.Token}
	if _, behind, ok := strings.Cut(o.Join, "://"); ok {
		if user, _, ok := strings.Cut(behind, "@"); ok {
			secrets = append(secrets, user)
		}
	}
	hidden := slices.Clone(words)
	for i := range hidden {
		for _, secret := range secrets {
			if secret != "" {
				hidden[i] = strings.ReplaceAll(hidden[i], secret, "TOKEN")
			}
		}
	}
	return hidden
}

// options converts a Link to the options that package agentrpc uses.
func (o *Link) options() (agentrpc.LinkOptions, error) {
	link := agentrpc.LinkOptions{Join: o.Join, Listen: o.Listen, Token: cmp.Or(o.Token, os.Getenv(TokenVariable))}
	var pool *x509.CertPool
	if o.CA != "" {
		text, err := os.ReadFile(o.CA)
		if err != nil {
			return link, app.Usagef("--link-ca: %w", err)
		}
		pool = x509.NewCertPool()
		if !pool.AppendCertsFromPEM(text) {
			return link, app.Usagef("--link-ca %s: no certificate in it", o.CA)
		}
	}
	var certificates []tls.Certificate
	if (o.Cert == "") != (o.Key == "") {
		return link, app.Usagef("--link-cert and --link-key must be used together")
	}
	if o.Cert != "" {
		pair, err := tls.LoadX509KeyPair(o.Cert, o.Key)
		if err != nil {
			return link, app.Usagef("--link-cert, --link-key: %w", err)
		}
		certificates = []tls.Certificate{pair}
	}
	switch {
	case o.CA == "" && o.Cert == "":
	case o.Listen == "":
		link.Client = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool, Certificates: certificates}
	case o.Cert == "":
		return link, app.Usagef("--link-ca with --listen: TLS needs this machine's certificate; add --link-cert and --link-key")
	default:
		link.Server = &tls.Config{MinVersion: tls.VersionTLS12, ClientCAs: pool, Certificates: certificates}
		if pool != nil {
			link.Server.ClientAuth = tls.RequireAndVerifyClientCert
		}
	}
	if err := link.Validate(); err != nil {
		return link, app.Usagef("%w (--join, --listen, --token, --link-…)", err)
	}
	return link, nil
}

// Check returns an error if the options are invalid.
func (o *Link) Check() error {
	_, err := o.options()
	return err
}

// open connects to the NATS server through which load machines communicate, and waits for
// it until ctx ends. If this process runs the server, open says how others can join: with the
// words in joining, followed by the flags.
func (o *Link) open(ctx context.Context, say Say, joining string) (*agentrpc.Link, error) {
	options, err := o.options()
	if err != nil {
		return nil, err
	}
	var once sync.Once
	options.Retry = func(why error) bool {
		once.Do(func() { say("waiting for %s (%v)", o.HideToken([]string{o.Join})[0], why) })
		return ctx.Err() == nil
	}
	options.Refused = func(why error) { say("%v%s", why, remedy(why)) }
	link, err := agentrpc.Open(options)
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, remedy(err))
	}
	if addr := link.Addr(); addr != "" {
		say("%s %s", joining, o.joinFlags(addr, options.Server, ownHosts()))
		if options.Token != "" {
			say("they need the token, which is not printed: set %s there first", TokenVariable)
		}
	}
	return link, nil
}

// foreignRemedy says how to join a NATS server that does not run in loadgen.
const foreignRemedy = "Any other NATS server needs tls://; on loopback, it may instead have no token, or one in the URL: nats://TOKEN@127.0.0.1"

// remedy returns the advice for an error in joining a server, or "".
func remedy(err error) string {
	_, untrusted := errors.AsType[x509.UnknownAuthorityError](err)
	switch {
	case errors.Is(err, agentrpc.ErrNoTLS):
		return "; tls:// and the --link-… flags require TLS: give the listening machine --link-cert and --link-key"
	case errors.Is(err, agentrpc.ErrNoProof):
		return "; a loadgen there needs the same version and the same " + TokenVariable + ". " + foreignRemedy
	case errors.Is(err, agentrpc.ErrRefused):
		return "; set " + TokenVariable + " or --token to the server's token. " + foreignRemedy
	case errors.Is(err, agentrpc.ErrOtherToken):
		return "; set " + TokenVariable + " or --token to the same text on all machines"
	case errors.Is(err, agentrpc.ErrOwnCertificate):
		return "; join with tls://, and with --link-ca if this machine does not trust the certificate"
	case errors.Is(err, agentrpc.ErrTokenWanted):
		return "; set " + TokenVariable + " or --token to it, and join with nats://HOST:PORT, without --link-… flags"
	case errors.Is(err, agentrpc.ErrNotAdmitted):
		return "; it needs the same version of loadgen, and the same token or matching certificates"
	case untrusted:
		return "; name the certificate to trust with --link-ca"
	}
	return ""
}
