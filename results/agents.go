package results

import "slotbench/internal/load/request"

// Agent is one of several machines that sent the load together.
type Agent struct {
	Name string `json:"name"`
	CPUs int    `json:"cpus"`
	Lost string `json:"lost,omitempty"` // why the agent was lost, or "" if it was not; its Load is that of the intervals that it had sent
	// ClockOffsetMillis is the offset of the machine's wall clock from the
	// coordinator's. All timestamps use the coordinator's clock, so no figure
	// depends on this offset.
	ClockOffsetMillis float64   `json:"clock_offset_ms"`
	ClockErrorMicros  float64   `json:"clock_error_us"` // error bound of the clock offset
	RoundTripMicros   float64   `json:"round_trip_us"`  // shortest round trip of a message to the agent
	Load              AgentLoad `json:"load"`
}

// AgentLoad describes the load that one agent sent in the measurement.
type AgentLoad struct {
	Streams       int       `json:"streams"` // number of its logical streams
	Connections   int       `json:"connections"`
	Requests      int64     `json:"requests"`
	Errors        int64     `json:"errors"`
	Offered       int64     `json:"offered"` // requests due; 0 in a closed loop
	Sent          int64     `json:"sent"`
	OpsPerSec     float64   `json:"ops_per_sec"`
	ResponseP99US float64   `json:"response_p99_us"`
	LagP99US      float64   `json:"lag_p99_us"` // p99 delay between a request's due time and the start of sending; 0 in a closed loop
	BusyShare     []float64 `json:"busy_share"` // share of the time that each worker was busy
	CPUSeconds    float64   `json:"cpu_seconds"`
	StealShare    float64   `json:"steal_share"`       // share of its machine's CPU time that the host gave to other guests
	Throttled     float64   `json:"throttled_seconds"` // seconds for which a CPU quota stopped its threads
	BytesOut      int64     `json:"bytes_out"`
	BytesIn       int64     `json:"bytes_in"`
	// OthersShare is the share of its machine's CPU time that all other processes
	// used. An agent cannot tell servers and other agents from strangers.
	OthersShare   float64 `json:"others_share,omitempty"`
	PressureShare float64 `json:"pressure_share,omitempty"` // share of the time in which some task of its machine waited for a CPU
	// WaitShare is the share of the time for which those processes kept one of its threads from a CPU; nil: unknown.
	WaitShare *float64 `json:"wait_share,omitempty"`
}

// SentDigest identifies a set of requests. It does not depend on their order,
// or on the number of threads and machines that sent them.
type SentDigest struct {
	Requests int64 `json:"requests"`
	// Digest is the sum of the requests' hashes. Each hash covers the
	// request's stream, number, key and length, and in an open loop its due
	// time.
	Digest string `json:"digest"`
}

// Add adds the load that the same agent sent in a later phase of the run.
func (l *AgentLoad) Add(next AgentLoad) {
	l.Streams, l.Connections = max(l.Streams, next.Streams), max(l.Connections, next.Connections)
	l.OpsPerSec, l.BusyShare = next.OpsPerSec, next.BusyShare
	if total := l.Requests + next.Requests; total > 0 && l.Requests > 0 {
		l.OpsPerSec = (l.OpsPerSec*float64(l.Requests) + next.OpsPerSec*float64(next.Requests)) / float64(total)
	}
	l.Requests, l.Errors = l.Requests+next.Requests, l.Errors+next.Errors
	l.Offered, l.Sent = l.Offered+next.Offered, l.Sent+next.Sent
	l.ResponseP99US, l.LagP99US = max(l.ResponseP99US, next.ResponseP99US), max(l.LagP99US, next.LagP99US)
	l.CPUSeconds, l.Throttled = l.CPUSeconds+next.CPUSeconds, l.Throttled+next.Throttled
	l.StealShare = max(l.StealShare, next.StealShare)
	l.OthersShare = max(l.OthersShare, next.OthersShare)
	l.PressureShare = max(l.PressureShare, next.PressureShare)
	if next.WaitShare != nil && (l.WaitShare == nil || *next.WaitShare > *l.WaitShare) {
		l.WaitShare = next.WaitShare
	}
	l.BytesOut, l.BytesIn = l.BytesOut+next.BytesOut, l.BytesIn+next.BytesIn
}

// AgentLoad returns the load that this agent sent in the phase with tally t.
// The recorder's workers must have finished.
func (r *Recorder) AgentLoad(t request.Tally) AgentLoad {
	m, response := r.merge(r.parts()), newDist()
	for i := range m.ops {
		response.merge(m.ops[i].response)
	}
	load := AgentLoad{
		Connections: t.Connections, Requests: m.requests, Errors: m.errors, Sent: m.sent,
		OpsPerSec:     r.extent(m, t).perSecond(m.requests - m.errors),
		ResponseP99US: response.latency().P99,
		BusyShare:     t.BusyShare, BytesOut: m.bytesOut, BytesIn: m.bytesIn,
	}
	if m.pacing != nil {
		load.Offered, load.LagP99US = m.pacing.offered, m.pacing.lag.latency().P99
	}
	return load
}
