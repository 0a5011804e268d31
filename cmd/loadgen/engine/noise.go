package engine

import (
	"time"

	"slotbench/cmd/loadgen/engine/machine"
	"slotbench/results"
	"slotbench/targets"
)

// watchNoise starts a Watch that detects interference from other users of this
// machine's CPUs, if the plan asks for it. It returns nil if other machines
// send the load. If several systems take turns, it also returns nil, since a
// common Watch then serves all of them.
func (e *engine) watchNoise(standby []targets.NodeStats) *machine.Watch {
	if e.fleet != nil || e.Seat != nil {
		return nil
	}
	return e.startWatch(serverProcesses(e.before, standby))
}

// startWatch starts a Watch on this machine if the plan asks for it, otherwise
// it returns nil.
func (e *engine) startWatch(servers []int) *machine.Watch {
	if e.WatchNoise == nil {
		return nil
	}
	return e.WatchNoise(servers, e.Interval)
}

// serverProcesses returns the pids of the nodes that run on this machine.
func serverProcesses(all ...[]targets.NodeStats) (servers []int) {
	for _, stats := range all {
		for _, node := range stats {
			if node.PID > 0 {
				servers = append(servers, node.PID)
			}
		}
	}
	return servers
}

// startNoiseClock returns a function that tells the Watch when the load began.
// The argument is this load's offset from the start of the measurement.
func (m *measurement) startNoiseClock(start int64) func(origin time.Time) {
	if m.noise == nil {
		return nil
	}
	return func(origin time.Time) { m.noise.Begin(origin.Add(-time.Duration(start))) }
}

// fillNoise records the disturbances that the Watch found.
func (e *engine) fillNoise(m *measurement) {
	if m.noise == nil {
		return
	}
	e.rec.Environment.OthersShare, e.rec.Environment.LateShare = m.noise.Others(), m.noise.Late()
	share, ok := m.noise.Share()
	if !ok { // the driver does not report when its clock began
		return
	}
	m.noise.Fill(e.rec.Intervals)
	e.rec.Undisturbed = m.result.Undisturbed
	e.rec.Undisturbed.Share = share
}

// moments returns the source that tells the recorder when the machine was
// disturbed, or nil if there is none. w is the run's own Watch, which may be
// nil. A closed loop that runs in turns has no such source: it keeps the CPUs
// busy itself, and its latencies are mostly queueing.
func (e *engine) moments(w *machine.Watch) results.Moments {
	switch {
	case w != nil:
		return w
	case e.Seat != nil && !e.Closed():
		return &e.Seat.moments
	}
	return nil
}
