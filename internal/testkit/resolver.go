package testkit

import (
	"context"
	"errors"
	"net"
	"testing"
)

// errNoNameServer is the cause of each failed lookup of a host name in a test program.
var errNoNameServer = errors.New("tests ask no name server")

// A real query would leave the machine. It would also outlive its test, and disturb a later
// one that counts allocations. So a name that is not in the hosts file fails at once.
func init() {
	if testing.Testing() {
		net.DefaultResolver.PreferGo = true
		net.DefaultResolver.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errNoNameServer }
	}
}
