package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/redisclient"
)

// sentinelConnections lets a poll, an order and an observer ask a Sentinel at the same time.
const sentinelConnections = 4

// Sentinel is a client of one Sentinel, for several goroutines. It finds its login when it
// is used, since a Sentinel may be down at first, and only some may have a password.
type Sentinel struct {
	clients  []redisclient.Client // one for each login
	accepted atomic.Int32         // the index of the client that has last got an answer
}

// NewSentinel returns a client that tries the logins of [endpoint.Credentials.SentinelLogins]
// in their order. It does not connect yet.
func NewSentinel(addr string, logins []endpoint.Connection) *Sentinel {
	return &Sentinel{clients: lists.Map(logins, func(login endpoint.Connection) redisclient.Client {
		return redisclient.New(redisclient.Options{Connection: login, Addr: addr, Connections: sentinelConnections})
	})}
}

// Options returns the address, and the login that was last accepted, or else the first.
func (s *Sentinel) Options() redisclient.Options { return s.clients[s.accepted.Load()].Options() }

// Close closes the connections.
func (s *Sentinel) Close() error {
	return errors.Join(lists.Map(s.clients, redisclient.Client.Close)...)
}

// Do sends a command, and returns its reply, which may be nil. An error names the Sentinel.
func (s *Sentinel) Do(ctx context.Context, args ...any) (any, error) {
	answer, err := s.do(ctx, args)
	if err != nil {
		return nil, fmt.Errorf("sentinel %s: %w", s.Options().Addr, err)
	}
	return answer, nil
}

// ownPasswordWays tells a user how to give a password that only the Sentinels have.
const ownPasswordWays = "if the Sentinels have their own, add ?sentinel_password=… to the URL, or --sentinel-password-file FILE to loadgen repair"

func (s *Sentinel) do(ctx context.Context, args []any) (any, error) {
	var forbidden, wrong, wanted error
	first := int(s.accepted.Load())
	for tried := range s.clients {
		i := (first + tried) % len(s.clients)
		login := s.clients[i].Options()
		user := cmp.Or(login.Username, "default")
		switch answer, err := s.clients[i].Do(ctx, args...).Result(); {
		case err == nil || errors.Is(err, redisclient.ErrNil):
			s.accepted.Store(int32(i))
			return answer, nil
		case redisclient.HasCode(err, "NOPERM"):
			forbidden = fmt.Errorf("%w (allow it on the Sentinels: ACL SETUSER %s +sentinel)", err, user)
		case !refusesLogin(err):
			return nil, err
		case login.Password == "":
			wanted = fmt.Errorf("%w (the Sentinel wants a password: %s; %s)", err, endpoint.PasswordWays, ownPasswordWays)
		case i == 0:
			wrong = fmt.Errorf("%w (the Sentinel refuses user %s with the password that was given for the Sentinels)", err, user)
		case wrong == nil:
			wrong = fmt.Errorf("%w (the Sentinel refuses user %s with the server's password; %s)", err, user, ownPasswordWays)
		}
	}
	return nil, cmp.Or(errors.Join(forbidden, wrong), wanted)
}
