package agents

import (
	"cmp"
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/shell"
)

// joinFlags returns the flags with which others join this process's server, which listens at
// addr. own is as ownHosts returns it.
func (o *Link) joinFlags(addr string, server *tls.Config, own []string) string {
	bound, port, _ := net.SplitHostPort(addr)
	typed, _, _ := net.SplitHostPort(o.Listen)
	hosts := []string{typed, bound}
	if net.ParseIP(bound).IsUnspecified() {
		hosts = own
	}
	if server == nil {
		return "--join " + shell.Word("nats://"+net.JoinHostPort(hosts[0], port))
	}
	leaf := server.Certificates[0].Leaf
	hosts = slices.Concat(hosts, leaf.DNSNames, lists.Map(leaf.IPAddresses, net.IP.String))
	certified := slices.IndexFunc(hosts, func(host string) bool { return leaf.VerifyHostname(host) == nil })
	words := []string{"--join", "tls://" + net.JoinHostPort(hosts[max(0, certified)], port), "--link-ca", absolute(cmp.Or(o.CA, o.Cert))}
	if o.CA != "" {
		words = append(words, "--link-cert", absolute(o.Cert), "--link-key", absolute(o.Key))
	}
	return shell.Join(words)
}

func absolute(path string) string {
	whole, _ := filepath.Abs(path)
	return cmp.Or(whole, path)
}

// ownHosts returns the addresses at which other machines may reach this one, and its name.
func ownHosts() (hosts []string) {
	addrs, _ := net.InterfaceAddrs() // the name remains
	for _, addr := range addrs {
		if network, ok := addr.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			hosts = append(hosts, network.IP.String())
		}
	}
	name, _ := os.Hostname()
	return append(hosts, cmp.Or(name, "localhost"))
}
