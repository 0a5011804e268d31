package cli

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/pflag"
)

// TLS holds the TLS options, which apply to servers with a rediss:// URL.
type TLS struct {
	CA, Cert, Key, ServerName string // CA, Cert and Key are file names
	SkipVerify                bool
	Made                      *tls.Config // if set, Config returns it and ignores the options
}

// Register adds the flags.
func (o *TLS) Register(f *pflag.FlagSet) {
	f.StringVar(&o.CA, "tls-ca", "", "`file` with the certificates to trust (default: the system's)")
	f.StringVar(&o.Cert, "tls-cert", "", "`file` with the client's certificate")
	f.StringVar(&o.Key, "tls-key", "", "`file` with the client's key")
	f.StringVar(&o.ServerName, "tls-server-name", "", "`name` that the server's certificate must have (default: the target's host)")
	f.BoolVar(&o.SkipVerify, "tls-skip-verify", false, "accept any certificate")
}

// Config returns the TLS configuration, or nil if all options have their
// defaults.
func (o *TLS) Config() (*tls.Config, error) {
	if *o == (TLS{}) || o.Made != nil {
		return o.Made, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: o.ServerName, InsecureSkipVerify: o.SkipVerify}
	if o.CA != "" {
		text, err := os.ReadFile(o.CA)
		if err != nil {
			return nil, fmt.Errorf("--tls-ca: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("--tls-ca %s: no certificate in it", o.CA)
		}
	}
	if (o.Cert == "") != (o.Key == "") {
		return nil, errors.New("--tls-cert and --tls-key must be used together")
	}
	if o.Cert != "" {
		pair, err := tls.LoadX509KeyPair(o.Cert, o.Key)
		if err != nil {
			return nil, fmt.Errorf("--tls-cert, --tls-key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
