package replication

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/server/internal/command"
)

// History holds the replication history of the node, and its position there.
type History interface {
	// Position returns the id of the history, and the offset that the node has
	// reached.
	Position() (id string, offset int64)
	// Adopt records that the data were replaced. The new data include all changes
	// up to offset in the history with the given id. An empty id means that they
	// belong to no history. The node's own replicas need a full sync.
	Adopt(id string, offset int64)
	// Rename gives the history a new id from now on. The old id stays valid for
	// earlier changes.
	Rename(id string)
}

// Data gives a Replica access to the node's data.
type Data interface {
	// Empty reports whether the node has no data.
	Empty() bool
	// Check reads an RDB file. It returns the error that Replace would return
	// for the file, if any.
	Check(rdb io.Reader) error
	// Preserve is called before Replace deletes data for those in an RDB file. It may
	// save a copy. After an error, the data stay.
	Preserve(ctx context.Context, rdb io.Reader) error
	// Replace deletes all data, calls the emptied callback, and loads the data in
	// an RDB file. Until they are loaded, clients get the old data or an error. If
	// loading fails after that callback, the node has no data.
	Replace(rdb io.Reader, emptied func()) error
	// NewApplier returns an Applier, which applies the changes from one
	// connection to a primary.
	NewApplier() Applier
	// Record adds changes that an Applier has applied to the node's journal.
	Record(changes []byte)
}

// ReplicaConfig holds the parts of the node that a Replica needs.
type ReplicaConfig struct {
	History History
	Data    Data
	// SetRole makes the node a replica or a primary. A new primary continues its
	// history under a new id. So the other replicas of its old primary can
	// become its replicas without a full sync.
	SetRole func(replica bool)
	// Linked is called with true when the replica is connected to its primary,
	// and with false when it is not.
	Linked   func(up bool)
	Settings func() ReplicaSettings // called for each new connection
	Dial     func(ctx context.Context, addr string) (net.Conn, error)
	Log      *slog.Logger
	Pace     Pace // the zero value means DefaultPace
}

// ReplicaSettings holds the parameters of a replica.
type ReplicaSettings struct {
	resp.SyncIntroduction
	ClusterID string        // id of the node's cluster, which its primary must share; "": it has none
	Timeout   time.Duration // the connection is closed if the primary is silent for this long
	Dir       string        // folder for temporary files with the data of a full sync

	LoadWhenEmpty bool // if the node has no data, load a full sync's data while they arrive

	Priority int  // reported by INFO
	ReadOnly bool // reported by INFO
}

// Pace holds the intervals of a replica's periodic actions.
type Pace struct {
	Retry        time.Duration // delay between connection attempts
	LongestRetry time.Duration // upper bound on the growing retry delay; see DefaultPace
	Acknowledge  time.Duration // interval between acknowledgements
}

// DefaultPace has the same intervals as Redis. There is one difference: if this
// server cannot use the primary's data, the delay between attempts grows up
// to LongestRetry. Each attempt costs the primary a snapshot.
var DefaultPace = Pace{Retry: time.Second, LongestRetry: time.Minute, Acknowledge: time.Second}

// These are the phases of a link, with their names in the reply to ROLE.
const (
	phaseWaiting    = "connect"    // the replica waits before the next attempt to connect
	phaseConnecting = "connecting" // the replica is connecting to the primary
	phaseHandshake  = "handshake"
	phaseSync       = "sync" // the replica is receiving or loading all data
	phaseConnected  = "connected"
)

// status is the state of a replica, which INFO and ROLE report.
type status struct {
	id        string // the primary's id in its cluster, or ""
	host      string // "": the node is not a replica
	port      int
	phase     string
	downSince time.Time // valid only while the replica is not connected
	fault     string    // error that ended the last connection; "": the replica is connected
	syncBytes int64     // size of the full sync's payload; -1: unknown
}

// Replica keeps a node's data equal to a primary's. This is done by a
// goroutine, which runs only while there is a primary.
type Replica struct {
	config ReplicaConfig

	changing sync.Mutex // held during Follow and Close, so that only one of them runs
	stop     func()     // ends the goroutine and waits for it; nil: no goroutine is running

	mu     sync.Mutex
	status status
	linked net.Conn // the connection over which changes arrive; nil: there is none

	heardNanos, syncRead atomic.Int64 // heardNanos: Unix time of the last byte from the primary; syncRead: number of bytes received in the full sync
	received             atomic.Int64 // number of bytes from all primaries
	currentNanos         atomic.Int64 // Unix time at which the last replication stream ended; 0: none has ended since the node became a replica
}

var _ command.Following = (*Replica)(nil)

// NewReplica returns a Replica for a node that is a primary at first.
func NewReplica(config ReplicaConfig) *Replica {
	config.Pace = cmp.Or(config.Pace, DefaultPace)
	return &Replica{config: config}
}

// Follow makes the node a replica of the primary at host and port. If host is
// "", it makes the node a primary, which keeps its data. When Follow returns,
// no more changes from the old primary will be applied. It returns false if the
// node already had this role and this primary.
func (r *Replica) Follow(host string, port int) (changed bool) { return r.FollowNode("", host, port) }

// FollowNode is like Follow for a primary in a cluster: the replica copies only
// the node with the given id. An empty id allows any server.
func (r *Replica) FollowNode(id, host string, port int) (changed bool) {
	r.changing.Lock()
	defer r.changing.Unlock()
	before := r.read()
	if strings.EqualFold(before.host, host) && (before.port == port && before.id == id || host == "") {
		return false
	}
	r.end()
	if host == "" {
		r.currentNanos.Store(0)
		r.config.SetRole(false)
		return true
	}
	r.change(func(s *status) {
		*s = status{id: id, host: host, port: port, phase: phaseWaiting, downSince: time.Now()}
	})
	r.config.Linked(false)
	if before.host == "" {
		r.config.SetRole(true)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	r.stop = func() { cancel(); <-done }
	go func() {
		defer close(done)
		r.follow(ctx, id, net.JoinHostPort(host, strconv.Itoa(port)))
	}()
	return true
}

// Close ends the connection to the primary.
func (r *Replica) Close() error {
	r.changing.Lock()
	defer r.changing.Unlock()
	r.end()
	return nil
}

// end ends the connection to the primary, if there is one. The caller must hold
// r.changing.
func (r *Replica) end() {
	if r.stop != nil {
		r.stop()
		r.stop = nil
	}
	r.change(func(s *status) { *s = status{} })
}

// Unlink closes the connection to the primary if match returns true for its
// addresses. It reports whether the connection was closed.
func (r *Replica) Unlink(match func(addr, localAddr string) bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.linked == nil || !match(r.linked.RemoteAddr().String(), r.linked.LocalAddr().String()) {
		return false
	}
	_ = r.linked.Close() // the goroutine then gets an error, and connects again
	r.linked = nil
	return true
}

func (r *Replica) setLinked(conn net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.linked = conn
}

func (r *Replica) change(change func(*status)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.status)
}

func (r *Replica) read() status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

// Received returns the number of bytes that the node has received from
// primaries.
func (r *Replica) Received() int64 { return r.received.Load() }

// Follows reports whether the node is a replica. Unlike Upstream, it calls no
// functions of ReplicaConfig, which may take locks.
func (r *Replica) Follows() bool { return r.read().host != "" }

// ageNever is the result of Age if the node has never received changes from its
// primary.
const ageNever = 100 * 365 * 24 * time.Hour

// Age reports whether changes can arrive from the primary now. If so, age is
// the time since the last byte from the primary. Otherwise, it is the time
// since the last replication stream ended.
func (r *Replica) Age(now time.Time) (linked bool, age time.Duration) {
	nanos := r.currentNanos.Load()
	linked = r.read().phase == phaseConnected
	if linked {
		nanos = r.heardNanos.Load()
	}
	if nanos == 0 {
		return linked, ageNever
	}
	return linked, max(0, now.Sub(time.Unix(0, nanos)))
}

// Upstream returns the node's primary and the state of the connection to it. It
// returns false if the node is a primary itself.
func (r *Replica) Upstream() (command.Upstream, bool) {
	s, settings := r.read(), r.config.Settings()
	if s.host == "" {
		return command.Upstream{}, false
	}
	_, offset := r.config.History.Position()
	u := command.Upstream{Host: s.host, Port: s.port, Phase: s.phase, Offset: offset, ReadOffset: offset,
		IdleSeconds: -1, LoadingBytes: -1, Priority: settings.Priority, ReadOnly: settings.ReadOnly}
	if s.phase == phaseConnected {
		u.IdleSeconds = int64(time.Since(time.Unix(0, r.heardNanos.Load())).Seconds())
	} else {
		u.DownSeconds = int64(time.Since(s.downSince).Seconds())
	}
	if s.phase == phaseSync && s.syncBytes >= 0 {
		u.LoadingBytes = s.syncBytes - r.syncRead.Load()
	}
	return u, true
}

// follow connects to the primary, and connects again after each error, until
// ctx ends.
func (r *Replica) follow(ctx context.Context, id, addr string) {
	log := r.config.Log.With("primary", addr)
	needsFullSync, refusals := false, 0
	for {
		l := link{Replica: r, log: log, primaryID: id, needsFullSync: needsFullSync}
		err := l.serve(ctx, addr)
		if ctx.Err() != nil {
			return
		}
		r.config.Linked(false)
		r.change(func(s *status) {
			if s.phase == phaseConnected {
				s.downSince = time.Now()
			}
			if s.fault != err.Error() { // log the same error only once
				log.Warn("The link to the primary is down", "error", err)
			}
			s.phase, s.fault = phaseWaiting, err.Error()
		})
		needsFullSync = l.needsFullSync
		if l.refused {
			refusals++
		} else {
			refusals = 0
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(r.config.Pace.pause(refusals)):
		}
	}
}

// pause returns the delay before the next connection attempt. refusals counts
// the successive attempts that failed because this server could not use the
// primary's data.
func (p Pace) pause(refusals int) time.Duration {
	const mostDoublings = 16 // prevents an overflow
	return min(p.Retry<<min(refusals, mostDoublings), p.LongestRetry)
}
