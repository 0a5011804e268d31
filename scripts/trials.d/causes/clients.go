package causes

import (
	"context"
	cryptorand "crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// This file has the plants in which other clients do harm without a slow command.

func drawPause(random *rand.Rand) *plant {
	length := millisBetween(random, 1000, 3000)
	return &plant{
		strength: fmt.Sprintf("writes are paused for %v", length),
		times:    schedule(random, 1000, 1000)[:1],
		strike: func(_ context.Context, s *site, _ int) error {
			return errors.Join(s.do("CLIENT", "PAUSE", strconv.FormatInt(length.Milliseconds(), 10), "WRITE"), s.do("SET", s.key("cart", 0), "1"))
		},
	}
}

func drawTransaction(random *rand.Rand) *plant {
	writes := 1000 * between(random, 150, 250)
	return &plant{
		strength: fmt.Sprintf("a transaction of %d small writes", writes),
		times:    schedule(random, 2000, 2600),
		strike: func(_ context.Context, s *site, n int) error {
			return s.fill(writes+2, func(i int) []string {
				switch i {
				case 0:
					return []string{"MULTI"}
				case writes + 1:
					return []string{"EXEC"}
				}
				return []string{"SET", s.key("row", n*writes+i), "1"}
			})
		},
	}
}

func drawMonitors(random *rand.Rand) *plant {
	const monitors = 2
	value := strings.Repeat("\x01", 1000*between(random, 20, 60))
	return &plant{
		strength: fmt.Sprintf("%d clients in MONITOR see SETs of %d bytes", monitors, len(value)),
		strike: func(ctx context.Context, s *site, _ int) error {
			return trial.Go(ctx, monitors+2, func(ctx context.Context, i int) error {
				if i >= monitors {
					return s.repeat(ctx, slices.Repeat([][]string{{"SET", s.key("image", i), value}}, 4))
				}
				conn, err := net.Dial("tcp", s.direct)
				if err != nil {
					return err
				}
				context.AfterFunc(ctx, func() { _ = conn.Close() })
				if _, err := io.WriteString(conn, "MONITOR\r\n"); err != nil {
					return err
				}
				_, err = io.Copy(io.Discard, conn)
				return err
			}).Wait()
		},
	}
}

func drawHandshakes(random *rand.Rand) *plant {
	workers := between(random, 8, 30)
	var addr string
	var dialer tls.Dialer
	return &plant{
		strength: fmt.Sprintf("%d clients open a TLS connection for each GET", workers),
		prepare: func(_ context.Context, s *site) (err error) {
			addr, dialer.Config, err = s.listenTLS()
			return err
		},
		strike: func(ctx context.Context, s *site, _ int) error {
			return trial.Go(ctx, workers, func(ctx context.Context, _ int) error {
				for {
					conn, err := dialer.DialContext(ctx, "tcp", addr)
					if err != nil {
						return err
					}
					_, errWrite := fmt.Fprintf(conn, "GET %s\r\n", s.key("cart", 0))
					_, errRead := conn.Read(make([]byte, 64))
					if err := errors.Join(errWrite, errRead, conn.Close()); err != nil {
						return err
					}
				}
			}).Wait()
		},
	}
}

// listenTLS gives the victim a second port with a new certificate.
func (s *site) listenTLS() (addr string, client *tls.Config, err error) {
	key, err := rsa.GenerateKey(cryptorand.Reader, 3072)
	if err != nil {
		return "", nil, err
	}
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(24 * time.Hour)}
	der, err := x509.CreateCertificate(cryptorand.Reader, template, template, key.Public(), key)
	if err != nil {
		return "", nil, err
	}
	both := slices.Concat(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}),
		pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	client = &tls.Config{RootCAs: x509.NewCertPool()}
	client.RootCAs.AppendCertsFromPEM(both)
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	addr = free.Addr().String()
	_, port, _ := net.SplitHostPort(addr)
	path := filepath.Join(s.dir, "tls.pem")
	return addr, client, errors.Join(free.Close(), os.WriteFile(path, both, 0o600),
		s.do("CONFIG", "SET", "tls-cert-file", path, "tls-key-file", path, "tls-auth-clients", "no", "tls-port", port))
}
