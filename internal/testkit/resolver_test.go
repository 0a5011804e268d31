package testkit

import (
	"errors"
	"net"
	"testing"
)

func TestNoNameServerIsAsked(t *testing.T) {
	resolver := net.DefaultResolver
	if !resolver.PreferGo || resolver.Dial == nil {
		t.Fatal("tests use the system's resolver")
	}
	if _, err := resolver.Dial(t.Context(), "udp", "127.0.0.1:0"); !errors.Is(err, errNoNameServer) {
		t.Fatalf("connecting to a name server: got %v, want %v", err, errNoNameServer)
	}
	if _, err := resolver.LookupHost(t.Context(), "localhost"); err != nil {
		t.Errorf("a name of the hosts file: %v", err)
	}
}
