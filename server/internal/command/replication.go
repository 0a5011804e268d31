package command

import (
	"fmt"
	"strings"

	"slotbench/server/internal/command/handler"
)

// Replication serves the replicas of this node. Any goroutine may call its
// methods.
type Replication interface {
	// Sync starts to replicate to a client. The client already has the changes
	// up to offset in the given history. If this node still has all later
	// changes, Feed begins with them. Otherwise, it begins with all data.
	Sync(r Replica, history string, offset int64) Feed
	// Acknowledged returns how many replicas have applied all changes up to
	// offset.
	Acknowledged(offset int64) int
	// AskReplicas makes all replicas report how many changes they have applied.
	AskReplicas()
	// ResetStats sets the sync counters to 0.
	ResetStats()
	// State returns the values for INFO and ROLE.
	State() ReplicationState
}

// Following makes this node a replica, and describes its primary.
type Following interface {
	// Follow makes this node a replica of the primary at the given address. If
	// host is "", the node becomes a primary. Follow returns false if nothing
	// changes.
	Follow(host string, port int) (changed bool)
	// Upstream returns the primary of this node. If this node is itself a
	// primary, it returns false.
	Upstream() (Upstream, bool)
	// Received returns how many bytes this node has received from its
	// primaries.
	Received() int64
	// Unlink closes the connection to the primary if match returns true for its
	// two addresses. It reports whether it has closed the connection. The node
	// then connects again.
	Unlink(match func(addr, localAddr string) bool) bool
}

// Replica describes a client that is a replica, or is about to become one. Most
// of its fields come from REPLCONF.
type Replica struct {
	ID       int64  // id of the client
	Host     string // address at which clients can reach the replica
	Port     int    // 0: not announced
	Marked   bool   // REPLCONF capa eof: accepts data of unknown length, with a mark at the end
	Renames  bool   // REPLCONF capa psync2: accepts a new history id after +CONTINUE
	Old      bool   // has sent SYNC instead of PSYNC: expects no +FULLRESYNC, and never acknowledges changes
	DataOnly bool   // REPLCONF rdb-only: needs the data, but no later changes
	Empty    bool   // REPLCONF rdb-filter-only: needs only changes, after a snapshot without keys
	// Wake makes the event loop of the connection call Feed.Next soon. Any
	// goroutine may call it.
	Wake func()
	Feed Feed // nil until the client has sent SYNC or PSYNC
}

// Feed returns the data and changes for one replica. The event loop sends them
// on the replica's connection, which carries no replies. Only that event loop
// may call the methods.
type Feed interface {
	// Next returns the next bytes to send. The returned bytes are never modified.
	// If p is empty, the event loop must call Next again after Replica.Wake, or
	// when the journal has grown. If `over` is true, the connection must be closed
	// after these bytes.
	Next() (p []byte, over bool)
	// Behind returns how many bytes of changes were not yet sent to the
	// replica.
	Behind() int64
	// Acknowledge must be called when the replica reports that it has applied
	// all changes up to offset.
	Acknowledge(offset int64)
	// Leave must be called when the connection is closed.
	Leave()
}

// ReplicationState holds the values that INFO and ROLE show about replication.
// An offset is a number of bytes since the history began. A history is a
// sequence of changes with an id, which Redis calls the replication id.
type ReplicationState struct {
	History        string // id of the current history
	Before         string // id of the previous history; "": none
	BeforeEnd      int64  // offset at which the earlier history ended
	Offset         int64  // offset after the last change
	Backlog        bool   // the node keeps changes for replicas that connect again
	BacklogBytes   int64  // maximum size of the backlog
	BacklogStart   int64  // offset of the oldest change in the backlog
	Replicas       []ReplicaState
	KeepingUp      int // replicas that lag by at most min-replicas-max-lag; -1: writes need no replicas
	FullSyncs      int64
	PartialSyncs   int64
	PartialRefused int64 // partial sync requests that fell back to a full sync
}

// ReplicaState holds the values that INFO and ROLE show about a replica.
type ReplicaState struct {
	Host       string
	Port       int
	Online     bool
	Phase      string // as in INFO: wait_bgsave, send_bulk or online
	Offset     int64  // the replica has applied all changes up to this offset
	LagSeconds int64  // time since the replica last reported its offset
}

// Upstream holds the values that INFO and ROLE show about this node's primary.
type Upstream struct {
	Host         string
	Port         int
	Phase        string // as in ROLE: connect, connecting, sync or connected
	IdleSeconds  int64  // time since the primary last sent anything; -1: not connected
	DownSeconds  int64  // time since the connection broke; undefined while connected
	LoadingBytes int64  // bytes of data still to receive; -1: unknown
	Offset       int64  // this node has applied all changes up to this offset
	ReadOffset   int64  // this node has received all changes up to this offset
	Priority     int
	ReadOnly     bool
}

// noHistory is the replication id that INFO shows if there was no earlier
// primary.
var noHistory = strings.Repeat("0", 40)

func infoReplication(p *infoPage) {
	s := p.replication
	if up, following := p.upstream(); following {
		infoUpstream(p, up)
	} else {
		p.line("role", "master")
	}
	p.line("connected_slaves", len(s.Replicas))
	if s.KeepingUp >= 0 {
		p.line("min_slaves_good_slaves", s.KeepingUp)
	}
	for i, r := range s.Replicas {
		p.line(fmt.Sprintf("slave%d", i), fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%d",
			r.Host, r.Port, r.Phase, r.Offset, r.LagSeconds))
	}
	before, beforeEnd := noHistory, int64(-1)
	if s.Before != "" {
		before, beforeEnd = s.Before, s.BeforeEnd+1
	}
	active, first := 0, int64(0)
	if s.Backlog {
		active, first = 1, s.BacklogStart+1
	}
	p.lines(
		"master_failover_state", "no-failover",
		"master_replid", s.History,
		"master_replid2", before,
		"master_repl_offset", s.Offset,
		"second_repl_offset", beforeEnd,
		"repl_backlog_active", active,
		"repl_backlog_size", s.BacklogBytes,
		"repl_backlog_first_byte_offset", first,
		"repl_backlog_histlen", s.keptBytes(),
	)
}

// keptBytes returns the number of bytes in the replication backlog.
func (s *ReplicationState) keptBytes() int64 {
	if !s.Backlog {
		return 0
	}
	return s.Offset - s.BacklogStart
}

// infoUpstream writes the lines of INFO about the connection to this node's
// primary.
func infoUpstream(p *infoPage, up Upstream) {
	status := "down"
	if up.Phase == "connected" {
		status = "up"
	}
	p.lines(
		"role", "slave",
		"master_host", up.Host,
		"master_port", up.Port,
		"master_link_status", status,
		"master_last_io_seconds_ago", up.IdleSeconds,
		"master_sync_in_progress", handler.BoolToInt(up.Phase == "sync"),
		"slave_read_repl_offset", up.ReadOffset,
		"slave_repl_offset", up.Offset,
	)
	if up.Phase == "sync" {
		p.line("master_sync_left_bytes", up.LoadingBytes)
	}
	if status == "down" {
		p.line("master_link_down_since_seconds", up.DownSeconds)
	}
	p.lines("slave_priority", up.Priority, "slave_read_only", handler.BoolToInt(up.ReadOnly), "replica_announced", 1)
}
