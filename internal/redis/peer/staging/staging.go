// Package staging starts a cluster as users have it, for tests: real servers with a password,
// replicas and keys, some milliseconds away, and with an application beside the program under test.
//
//	program ──▶ a proxy for each server ──▶ primaries ◀── application
//	            (the round trip)            replicas  ◀──┘
//
// The servers announce their own addresses, so they reach each other without delay, and the program
// needs [Cluster.Flags]. The witnesses are [Cluster.State], the servers' counters and the
// application's [Account]. None of them uses a client of the product.
//
// The table of all commands on this cluster is in scripts/test.d/testbed.
package staging

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/tcpproxy"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// DefaultRoundTrip is that from a laptop to a data centre in the same country.
const DefaultRoundTrip = 20 * time.Millisecond

// The login that [Cluster.Grant] creates.
const (
	User     = "tester"
	Password = "tester's secret"
)

// adminPassword is that of the default user. The program under test never gets it.
const adminPassword = "admin-secret"

// sentinelName is the name under which the Sentinel knows the primary.
const sentinelName = "shop"

// Options describes a staging cluster. The zero value is three primaries with a replica each.
type Options struct {
	Server    *peer.Server  // nil: peer.Any
	Args      []string      // further options of each server
	RoundTrip time.Duration // 0: DefaultRoundTrip
	Sentinel  bool          // one primary and its replica under a Sentinel, which has a password too
	TLS       bool          // with client certificates; not with Sentinel
	// Bare keeps only the primaries and their keys, on loopback and without a password. A command
	// must count the same there.
	Bare bool
}

// Cluster is a running staging cluster. It ends with the test.
type Cluster struct {
	URL      string
	Flags    []string     // --map and --tls-…, with which the programs reach the servers
	Nodes    peer.Cluster // direct connections with all rights; the primaries come first
	Sentinel *peer.Conn   // likewise, or nil
	App      *Application // nil on a bare system

	t         testing.TB
	primaries int
	addrs     []string // of Nodes, without TLS
	isCluster bool
	drop      atomic.Pointer[drop]
}

// Start starts a staging cluster, and returns when its application runs.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	o.Server = cmp.Or(o.Server, peer.Any)
	o.RoundTrip = cmp.Or(o.RoundTrip, DefaultRoundTrip)
	c := &Cluster{t: t, primaries: 3, isCluster: !o.Sentinel}
	if o.Sentinel {
		c.primaries = 1
	}
	if o.Bare {
		for range c.primaries {
			c.startNode(o)
		}
		c.URL = "redis://" + c.addrs[0]
	} else {
		c.startDistantNodes(o)
	}
	c.connectNodes()
	c.fill()
	if o.Bare {
		return c
	}
	if o.Sentinel {
		c.startSentinel(o)
	}
	c.App = startApplication(t, c.addrs, c.isCluster)
	return c
}

// Primaries returns the nodes that began as primaries.
func (c *Cluster) Primaries() peer.Cluster { return c.Nodes[:c.primaries] }

// Grant gives User exactly these ACL rules on all servers, and all rights on the Sentinel. It skips
// the rules for commands that the servers lack.
func (c *Cluster) Grant(rules string) {
	c.t.Helper()
	login := []string{"ACL", "SETUSER", User, "reset", "on", ">" + Password}
	for _, node := range c.Nodes {
		node.Text(login...)
		for rule := range strings.FieldsSeq(rules) {
			if err := node.Value("ACL", "SETUSER", User, rule).Err(); err != nil && !strings.Contains(err.Error(), "Unknown command") {
				c.t.Fatal(err)
			}
		}
	}
	if c.Sentinel != nil {
		c.Sentinel.Text(append(login, "&*", "+@all")...)
	}
}

func (c *Cluster) startNode(o Options, args ...string) {
	common := []string{"--maxmemory", "1gb", "--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0"}
	if c.isCluster {
		common = append(common, "--cluster-enabled", "yes")
	}
	addr := o.Server.Start(c.t, slices.Concat(common, o.Args, args)...)
	c.addrs = append(c.addrs, addr)
	c.Nodes = append(c.Nodes, peer.Dial(c.t, addr))
}

// startDistantNodes starts primaries and replicas with a password, each behind a proxy.
func (c *Cluster) startDistantNodes(o Options) {
	scheme := "redis://"
	args := []string{"--requirepass", adminPassword, "--masterauth", adminPassword}
	if o.TLS {
		scheme = "rediss://"
		cert, key := testkit.Certificate(c.t)
		c.Flags = []string{"--tls-ca", cert, "--tls-cert", cert, "--tls-key", key}
		args = append(args, "--tls-ca-cert-file", cert, "--tls-cert-file", cert, "--tls-key-file", key, "--tls-cluster", "yes", "--tls-replication", "yes")
	}
	for i := range 2 * c.primaries {
		var announced string
		if o.TLS {
			port := strconv.Itoa(testkit.Port(c.t))
			c.startNode(o, slices.Concat(args, []string{"--tls-port", port})...)
			announced = "127.0.0.1:" + port
		} else {
			c.startNode(o, args...)
			announced = c.addrs[i]
		}
		c.Nodes[i].Text("AUTH", adminPassword)
		reachable := c.distant(announced, o.RoundTrip)
		c.Flags = append(c.Flags, "--map", announced+"="+reachable)
		c.URL = cmp.Or(c.URL, scheme+reachable)
	}
}

// distant returns an address at which a server is a round trip away.
func (c *Cluster) distant(addr string, roundTrip time.Duration) string {
	handshake := func(ctx context.Context, conn *tcpproxy.Conn) bool { // that of TCP
		conn.Requests = c.relayRequests
		return await.Pause(ctx, roundTrip) == nil
	}
	return testkit.Proxy(c.t, addr, tcpproxy.Options{Delay: roundTrip / 2, OnConnect: handshake}).Addr()
}

// connectNodes assigns the slots and the replicas.
func (c *Cluster) connectNodes() {
	if c.isCluster {
		c.Nodes.Form(peer.EvenSlots(c.primaries)...)
	}
	for i, replica := range c.Nodes[c.primaries:] {
		if c.isCluster {
			c.Nodes.Replicate(c.primaries+i, i)
		} else {
			replica.Text("REPLICAOF", "127.0.0.1", portOf(c.addrs[i]))
			replica.Await("master_link_status:up", "INFO", "replication")
		}
	}
}

func (c *Cluster) startSentinel(o Options) {
	addr := o.Server.StartSentinel(c.t,
		"requirepass "+adminPassword,
		"sentinel monitor "+sentinelName+" 127.0.0.1 "+portOf(c.addrs[0])+" 1",
		"sentinel auth-pass "+sentinelName+" "+adminPassword)
	c.Sentinel = peer.Dial(c.t, addr)
	c.Sentinel.Text("AUTH", adminPassword)
	c.Sentinel.Await(c.addrs[1], "SENTINEL", "REPLICAS", sentinelName)
	c.URL = "redis+sentinel://" + c.distant(addr, o.RoundTrip) + "/" + sentinelName
}

func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}
