package server

import (
	"errors"
	"math"
	"net"
	"strings"

	"slotbench/server/internal/topology"
)

// The values of the parameter control, which selects how nodes agree on the
// topology.
const (
	// ControlAuto means gossip if the cluster bus of Redis supports the number
	// of slots, and otherwise pushed.
	ControlAuto   = "auto"
	ControlGossip = "gossip" // nodes exchange the topology, as in Redis Cluster
	ControlPushed = "pushed" // each node receives the topology with DFLYCLUSTER CONFIG
	ControlRaft   = "raft"   // nodes agree on the topology by consensus
)

// ClusterConfig holds the parameters of a node in a cluster.
type ClusterConfig struct {
	Control string // ControlAuto, ControlGossip, ControlPushed or ControlRaft
	Join    string // with ControlRaft: host:port of a member of the cluster to join; "": the node starts a new cluster
	Port    int    // port of the cluster bus; 0: Config.Port+10000 or, if that is not possible, any free port
	File    string // file with the node's view of the cluster; "": nodes-PORT.conf, or raft-PORT.db with ControlRaft

	TimeoutMillis    int64  // a node that is silent for this long is suspected of having failed
	ValidityFactor   int    // a replica cannot be elected if its data is older than this many node timeouts; 0: no limit
	MigrationBarrier int    // number of working replicas that a primary must keep when one moves to another primary
	ReplicaMigration bool   // replicas move to primaries without replicas
	FullCoverage     bool   // the whole cluster refuses commands while one slot has no working owner
	RESTHosts        string // host names that HTTP clients may use for the node, separated by spaces
	ReassignLost     bool   // with ControlRaft: if a primary without a replica dies, other nodes get its slots, without the keys
	NoFailover       bool   // when the node is a replica, it does not take part in elections
	ReadsWhenDown    bool
	ChannelsWhenDown bool
	LinkLimitBytes   int64 // limit on the data queued for another node; 0: a default

	MigrationBytesPerSecond int64 // limit on the keys that atomic slot migrations copy from this node; 0: none

	AnnouncePort, AnnounceBusPort, AnnounceTLSPort int    // ports announced to other nodes and to clients; 0: the node's own
	Hostname, Nodename                             string // names of the node for clients and for people; "": none
	Endpoint                                       string // how replies to clients name a node: ip, hostname or unknown-endpoint

	// SourceIP is the local address of connections to the primary and to other
	// nodes' cluster buses. If it is "", the system chooses one.
	SourceIP string
}

// endpoints maps each value of cluster-preferred-endpoint-type to its
// topology.Endpoint.
var endpoints = map[string]topology.Endpoint{
	"ip": topology.ByAddress, "hostname": topology.ByHostname, "unknown-endpoint": topology.Unnamed,
}

// Manners returns the settings that affect the cluster's replies to clients.
func (c ClusterConfig) Manners() topology.Manners {
	return topology.Manners{Endpoint: endpoints[c.Endpoint], ReadsWhenDown: c.ReadsWhenDown, ChannelsWhenDown: c.ChannelsWhenDown}
}

// clusterParameters holds the parameters of ClusterConfig.
var clusterParameters = []parameter{
	text("bind-source-addr", false, func(c *Config) *string { return &c.Cluster.SourceIP }, "address that connections to other nodes come from; empty: the system chooses"),
	flag("cluster-allow-pubsubshard-when-down", true, func(c *Config) *bool { return &c.Cluster.ChannelsWhenDown }, "serve shard channels while the cluster is down"),
	flag("cluster-allow-reads-when-down", true, func(c *Config) *bool { return &c.Cluster.ReadsWhenDown }, "answer reads while the cluster is down"),
	flag("cluster-allow-replica-migration", true, func(c *Config) *bool { return &c.Cluster.ReplicaMigration }, "replicas go to primaries that have none, and a primary without slots becomes a replica"),
	number("cluster-announce-bus-port", true, func(c *Config) *int { return &c.Cluster.AnnounceBusPort }, "bus port to announce to other nodes; 0: the node's own").between(0, 65535),
	checkedText("cluster-announce-hostname", true, func(c *Config) *string { return &c.Cluster.Hostname }, checkHostname, "hostname to announce to clients; empty: none"),
	checkedText("cluster-announce-human-nodename", true, func(c *Config) *string { return &c.Cluster.Nodename }, checkNodename, "name of the node for people, in the others' logs"),
	number("cluster-announce-port", true, func(c *Config) *int { return &c.Cluster.AnnouncePort }, "port to announce to clients; 0: the node's own").between(0, 65535),
	number("cluster-announce-tls-port", true, func(c *Config) *int { return &c.Cluster.AnnounceTLSPort }, "TLS port to announce to clients, such as that of a proxy; 0: none").between(0, 65535),
	text("cluster-config-file", false, func(c *Config) *string { return &c.Cluster.File }, "file within dir for the node's view of the cluster; empty: nodes-PORT.conf"),
	size("cluster-link-sendbuf-limit", true, func(c *Config) *int64 { return &c.Cluster.LinkLimitBytes }, "bytes that may wait for another node before its link is closed; 0: a few messages"),
	number("cluster-migration-barrier", true, func(c *Config) *int { return &c.Cluster.MigrationBarrier }, "replicas that a primary keeps when one of them moves to a primary without replicas").between(0, math.MaxInt32),
	number("cluster-node-timeout", true, func(c *Config) *int64 { return &c.Cluster.TimeoutMillis }, "milliseconds after which a node that does not answer is suspected").between(0, math.MaxInt64),
	number("cluster-port", false, func(c *Config) *int { return &c.Cluster.Port }, "port of the bus; 0: port + 10000 or, if that is not free, any other one").between(0, 65535),
	word("cluster-preferred-endpoint-type", true, func(c *Config) *string { return &c.Cluster.Endpoint }, []string{"ip", "hostname", "unknown-endpoint"},
		"how answers to clients name nodes: ip, hostname or unknown-endpoint (clients use the address that they know)"),
	flag("cluster-replica-no-failover", true, func(c *Config) *bool { return &c.Cluster.NoFailover }, "as a replica, never take over unless ordered to"),
	number("cluster-replica-validity-factor", true, func(c *Config) *int { return &c.Cluster.ValidityFactor }, "greatest age of a replica's data when it takes over, in node timeouts; 0: any age").between(0, math.MaxInt32),
	flag("cluster-require-full-coverage", true, func(c *Config) *bool { return &c.Cluster.FullCoverage }, "refuse all commands while one slot has no working owner"),
	size("cluster-slot-migration-max-rate", true, func(c *Config) *int64 { return &c.Cluster.MigrationBytesPerSecond }, "bytes per second at which atomic slot migrations copy keys from this node; 0: no limit"),
	custom("control", false, func(c *Config) string { return c.Cluster.Control }, setControl,
		"how nodes learn of each other: gossip, as in Redis Cluster; raft, by consensus; pushed, by DFLYCLUSTER CONFIG; auto: gossip until a configuration is pushed"),
	text("join", false, func(c *Config) *string { return &c.Cluster.Join }, "with control raft, HOST:PORT of any node whose cluster a new node joins, and where a member without a leader looks for it; empty: a new node is a cluster of its own"),
	text("rest-hosts", true, func(c *Config) *string { return &c.Cluster.RESTHosts }, "with control raft, names by which clients of the HTTP interface may call this node, besides addresses, localhost and announced names"),
	flag("reassign-lost-slots", true, func(c *Config) *bool { return &c.Cluster.ReassignLost }, "with control raft, give the slots of a dead node without replica to the others, without their keys"),
}

func setControl(c *Config, v string) error {
	control, err := findWord(v, []string{ControlAuto, ControlGossip, ControlPushed, ControlRaft})
	if err != nil {
		return err
	}
	c.Cluster.Control = control
	c.ClusterEnabled = c.ClusterEnabled || control == ControlRaft // consensus makes sense only in a cluster
	return nil
}

// maxHostnameBytes is the maximum length of Hostname and of Nodename.
const maxHostnameBytes = 255

//lint:ignore ST1005 the text must match Redis's error reply
var errLongHostname = errors.New("Hostnames must be less than 256 characters")

//lint:ignore ST1005 the text must match Redis's error reply
var errHostname = errors.New("Hostnames may only contain alphanumeric characters, hyphens or dots")

func checkHostname(v string) error {
	if len(v) > maxHostnameBytes {
		return errLongHostname
	}
	if strings.ContainsFunc(v, func(r rune) bool { return !isLetterOrDigit(r) && r != '-' && r != '.' }) {
		return errHostname
	}
	return nil
}

func checkNodename(v string) error {
	if len(v) > maxHostnameBytes || strings.ContainsFunc(v, func(r rune) bool { return !isLetterOrDigit(r) && !strings.ContainsRune("-._", r) }) {
		return errors.New("a node name must consist of at most 255 letters, digits, hyphens, dots and underscores")
	}
	return nil
}

func isLetterOrDigit(r rune) bool {
	return r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
}

// Source returns the local address of connections to other nodes, or nil if the
// system chooses it.
func (c ClusterConfig) Source() net.Addr {
	if ip := net.ParseIP(c.SourceIP); ip != nil {
		return &net.TCPAddr{IP: ip}
	}
	return nil
}
