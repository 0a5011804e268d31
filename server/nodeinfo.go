package server

import (
	"sync"
	"time"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/server/internal/command"
)

var _ command.Node = (*Server)(nil)

// Info returns the node's state for INFO.
func (s *Server) Info() command.NodeInfo {
	config := s.config.Load()
	info := command.NodeInfo{
		RunID: s.runID, Port: s.Port(), StartedMillis: s.started.UnixMilli(),
		ClusterEnabled: config.ClusterEnabled, ConfigFile: config.File.Path,
		Engine: s.engine, Loops: len(s.loops), ActiveLoops: int(s.active.Load()),
		Clients: int(s.clients.Load()), MaxClients: config.MaxClients, WaitingClients: int(s.waiting.Load()),
		TotalConnections: s.connections.Load(), RejectedConnections: s.rejected.Load(),
		OutputLimitDisconnections: s.outputLimitHits.Load(), QueryLimitDisconnections: s.queryLimitHits.Load(),
	}
	info.NetInputBytes, info.NetOutputBytes = s.Traffic()
	info.ReplicaOutputBytes = s.ReplicaTraffic()
	info.RSSBytes = s.resident.bytes()
	info.SystemBytes = machineBytes()
	user, system := host.OwnCPU()
	info.UserSeconds = user.Seconds()
	info.SystemSeconds = system.Seconds()
	for _, l := range s.loops {
		info.Reads += l.reads.Load()
		info.Writes += l.writes.Load()
		b := l.buffers.Load()
		info.ClientBytes += b.clientBytes
		info.ReplicaBytes += b.replicaBytes
		info.LongestInput = max(info.LongestInput, b.longestInput)
		info.LongestOutput = max(info.LongestOutput, b.longestOutput)
	}
	info.CutSweeps = s.cutSweeps.Load()
	return info
}

// residentSize reads the process's resident memory at most ten times a second, as Redis
// does, since that costs a third of INFO.
type residentSize struct {
	mu   sync.Mutex
	read time.Time
	last int64
}

func (r *residentSize) bytes() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.read) >= time.Second/10 {
		r.read = time.Now()
		r.last = max(0, host.Local().ResidentBytes(host.Self))
	}
	return r.last
}

// bufferSizes describes the memory used by a loop's connections, in bytes.
type bufferSizes struct {
	clientBytes, replicaBytes   int64
	longestInput, longestOutput int64
}

// add adds a connection's buffers.
func (b *bufferSizes) add(c *conn) {
	total := &b.clientBytes
	if c.fed {
		total = &b.replicaBytes
	}
	*total += int64(cap(c.in)+cap(c.out)+c.backlog.bytes) + c.client.QueuedBytes
	b.longestInput = max(b.longestInput, int64(cap(c.in)))
	b.longestOutput = max(b.longestOutput, int64(cap(c.out)+c.backlog.bytes))
}

// Traffic returns the number of bytes that clients have sent and received since
// ResetStats.
func (s *Server) Traffic() (inBytes, outBytes int64) {
	for _, l := range s.loops {
		inBytes += l.bytesIn.Load()
		outBytes += l.bytesOut.Load()
	}
	return inBytes, outBytes
}

// ReplicaTraffic returns how many bytes of changes have been sent to replicas.
func (s *Server) ReplicaTraffic() (outBytes int64) {
	return lists.SumOf(s.loops, func(l *loop) int64 { return l.replicaBytesOut.Load() })
}

// EachClient calls visit for every connection, on the goroutine of its loop. If
// visit returns true, the connection is closed.
func (s *Server) EachClient(visit func(*command.Client) (kill bool)) {
	s.moving.Lock() // a connection that changed its loop would be missed, or visited twice
	defer s.moving.Unlock()
	for _, l := range s.loops {
		done := make(chan struct{})
		posted := l.post(func() {
			l.visit(visit)
			close(done)
		})
		if posted {
			<-done
		}
	}
}

// ResetStats sets the counters of INFO stats to zero.
func (s *Server) ResetStats() {
	s.connections.Store(0)
	s.rejected.Store(0)
	s.outputLimitHits.Store(0)
	s.queryLimitHits.Store(0)
	s.cutSweeps.Store(0)
	for _, l := range s.loops {
		l.reads.Store(0)
		l.writes.Store(0)
		l.replicaBytesOut.Store(0)
		l.bytesIn.Store(0)
		l.bytesOut.Store(0)
	}
}

// SetActiveExpire switches the background deletion of expired keys on or off.
func (s *Server) SetActiveExpire(on bool) { s.activeExpireOff.Store(!on) }

// Password returns the password for AUTH, or "" if there is none.
func (s *Server) Password() string { return s.config.Load().Password }

// Settings returns the configuration.
func (s *Server) Settings() command.Settings { return settings{s} }

// Limits returns the largest sizes of collections that are stored in a compact
// encoding.
func (s *Server) Limits() *command.Limits { return &s.config.Load().Limits }

var machineBytes = sync.OnceValue(func() int64 { return host.Local().Memory().LimitBytes })
