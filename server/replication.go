package server

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"slotbench/server/internal/command"
)

// PrimaryConfig holds the parameters of a node as a primary.
type PrimaryConfig struct {
	BacklogBytes      int64
	BacklogTTLSeconds int // if no replica is connected for this long, the backlog is freed; 0: it is always kept
	Diskless          bool
	DelaySeconds      int // a full sync is delayed this long, so that more replicas can share it
	DelayReplicas     int // the delay ends as soon as this many replicas are waiting; 0: it never ends early
	PingSeconds       int
	TimeoutSeconds    int
	MinReplicas       int // writes are refused while fewer replicas than this are connected; 0: never
	MinReplicasLag    int // replicas with a greater lag than this, in seconds, do not count for MinReplicas
}

// minBacklogBytes is the smallest size of the backlog, as in Redis.
const minBacklogBytes = 16 << 10

// parseBacklog parses the size of the backlog, and raises a small size to
// minBacklogBytes. It leaves 0 unchanged, so that the range check rejects it.
func parseBacklog(v string) (int64, error) {
	bytes, err := command.ParseBytes(v)
	if bytes > 0 {
		bytes = max(bytes, minBacklogBytes)
	}
	return bytes, err
}

// ReplicaConfig holds the parameters of a node as a replica.
type ReplicaConfig struct {
	Host           string // address of the node's primary; "": none
	Port           int
	User, Password string // for the AUTH command that the node sends to its primary
	AnnounceIP     string // address at which the primary lists this node; "": the address from which this node connects
	AnnouncePort   int    // port at which the primary lists this node; 0: the port on which the node listens
	ReadOnly       bool   // clients cannot write
	ServeStale     bool   // clients are served even while there is no connection to the primary
	Priority       int    // reported by INFO, for programs that choose a new primary
	DisklessLoad   string // how a full sync is loaded: loadFromFile or loadWhenEmpty
}

// The values of repl-diskless-load. With loadFromFile, a node stores a full
// sync in a file before loading it. With loadWhenEmpty, an empty node loads it
// as it arrives.
const (
	loadFromFile  = "disabled"
	loadWhenEmpty = "on-empty-db"
)

// LoadsWhenEmpty reports whether an empty node loads a full sync as it arrives.
func (c ReplicaConfig) LoadsWhenEmpty() bool { return c.DisklessLoad == loadWhenEmpty }

// replicaParameters holds the parameters of ReplicaConfig.
var replicaParameters = []parameter{
	text("masterauth", true, func(c *Config) *string { return &c.Replica.Password }, "password for AUTH at the primary; empty: none"),
	text("masteruser", true, func(c *Config) *string { return &c.Replica.User }, "user for AUTH at the primary; empty: the default one"),
	typed("repl-diskless-load", true, func(c *Config) *string { return &c.Replica.DisklessLoad }, parseDisklessLoad,
		"load a full sync from a file (disabled) or, if the node is empty, as it arrives (on-empty-db)"),
	text("replica-announce-ip", true, func(c *Config) *string { return &c.Replica.AnnounceIP }, "address of this node that its primary reports; empty: the one that the primary sees"),
	number("replica-announce-port", true, func(c *Config) *int { return &c.Replica.AnnouncePort }, "port of this node that its primary reports; 0: the port on which it listens").between(0, 65535),
	number("replica-priority", true, func(c *Config) *int { return &c.Replica.Priority }, "priority that INFO reports to a monitor that chooses a new primary; 0: never this node").between(0, math.MaxInt32),
	flag("replica-read-only", true, func(c *Config) *bool { return &c.Replica.ReadOnly }, "as a replica, refuse writes of clients"),
	flag("replica-serve-stale-data", true, func(c *Config) *bool { return &c.Replica.ServeStale }, "as a replica, answer clients while there is no link to the primary"),
	custom("replicaof", false, getReplicaOf, setReplicaOf, "HOST PORT of the primary to follow; empty: none"),
}

func getReplicaOf(c *Config) string {
	if c.Replica.Host == "" {
		return ""
	}
	return c.Replica.Host + " " + strconv.Itoa(c.Replica.Port)
}

func setReplicaOf(c *Config, v string) error {
	words := strings.Fields(v)
	if len(words) != 2 {
		return errors.New("wrong number of arguments: want HOST PORT")
	}
	if strings.EqualFold(words[0], "no") && strings.EqualFold(words[1], "one") {
		c.Replica.Host, c.Replica.Port = "", 0
		return nil
	}
	port, err := strconv.Atoi(words[1])
	if err != nil || port < 0 || port > 65535 {
		return errors.New("invalid port of the primary")
	}
	c.Replica.Host, c.Replica.Port = words[0], port
	return nil
}

func parseDisklessLoad(v string) (string, error) {
	v = strings.ToLower(v)
	switch v {
	case loadFromFile, loadWhenEmpty:
		return v, nil
	case "swapdb":
		return "", errors.New("swapdb would need memory for a second database; use disabled or on-empty-db")
	}
	return "", errors.New("argument must be 'disabled' or 'on-empty-db'")
}

// SetPrimary sets the address of the primary that CONFIG GET reports. An empty
// host means that there is no primary.
func (s *Server) SetPrimary(host string, port int) {
	s.changing.Lock()
	defer s.changing.Unlock()
	next := s.config.Load().clone()
	next.Replica.Host, next.Replica.Port = host, port
	s.config.Store(&next)
}
