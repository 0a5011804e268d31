//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"

	"slotbench/scripts/trials.d/trial"
)

// clientPort is the port of a server to which the load generators connect.
type clientPort struct {
	port        string
	certificate string // the file with the server's certificate; "": no TLS
}

// openClientPort returns the server's own port. With -tls, it opens a second one.
func (o benchOptions) openClientPort(ctx context.Context, s *benchServer) (clientPort, error) {
	if !o.tls {
		return clientPort{port: strconv.Itoa(s.Node.Port)}, nil
	}
	certificate, key := filepath.Join(s.folder, "cert.pem"), filepath.Join(s.folder, "key.pem")
	if _, err := trial.Run(ctx, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "1",
		"-subj", "/CN=bench", "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key); err != nil {
		return clientPort{}, err
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return clientPort{}, err
	}
	_, port, _ := net.SplitHostPort(free.Addr().String())
	closing := free.Close()
	_, err = trial.Ask(s.Addr, "CONFIG", "SET", "tls-cert-file", certificate, "tls-key-file", key, "tls-auth-clients", "no", "tls-port", port)
	if err = errors.Join(closing, err); err != nil {
		return clientPort{}, fmt.Errorf("open a TLS port of %s: %w", s.name, err)
	}
	return clientPort{port, certificate}, nil
}

// theirFlags returns the TLS options of redis-benchmark, valkey-benchmark and memtier_benchmark.
func (p clientPort) theirFlags() []string {
	if p.certificate == "" {
		return nil
	}
	return []string{"--tls", "--cacert", p.certificate}
}

// loadgenFlags returns the flags with which loadgen connects.
func (p clientPort) loadgenFlags() []string {
	if p.certificate == "" {
		return []string{"--target", "redis://127.0.0.1:" + p.port}
	}
	return []string{"--target", "rediss://127.0.0.1:" + p.port, "--tls-ca", p.certificate}
}
