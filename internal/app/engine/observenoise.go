package engine

import (
	"context"
	"slices"
	"time"

	"slotbench/internal/app/engine/machine"
	"slotbench/internal/base/host"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/serverinfo"
	"slotbench/results"
)

// observeNoise detects interference from other users of this machine's CPUs, unless other
// machines send the load. Interleaved systems have a common Watch instead.
func observeNoise(_ context.Context, e *engine, m *measurement) (observer, error) {
	if e.Participant != nil && e.whyNoJitterProbes() == "" {
		m.moments = e.Participant.Moments()
	}
	if e.coordinator != nil || e.Participant != nil {
		return observer{}, nil
	}
	w := e.startWatch(e.serverProcesses(e.target.Before, m.Standby))
	if w == nil {
		return observer{}, nil
	}
	if w.HasJitterProbes() {
		m.moments = w
	}
	began := func(origin time.Time, offset time.Duration) { w.Begin(origin.Add(-offset)) }
	stop := func() part {
		w.End()
		return func(rec *results.Record) {
			noteNoise(&rec.Environment, w, e.whyNoJitterProbes())
			e.noteWaits(&rec.Environment, w, m.Tally)
			w.Fill(rec.Intervals)
			if share, ok := w.Share(); ok {
				rec.Undisturbed = m.Result.Undisturbed
				rec.Undisturbed.Share = share
			}
		}
	}
	return observer{began: began, stop: stop, close: w.End}, nil
}

// startWatch starts a Watch on this machine if the plan asks for it, otherwise
// it returns nil.
func (e *engine) startWatch(servers []int) *machine.Watch {
	if e.Hooks.WatchNoise == nil {
		return nil
	}
	return e.Hooks.WatchNoise(machine.WatchOptions{Servers: servers, Interval: e.Interval, JitterProbes: e.whyNoJitterProbes() == ""})
}

// maxWatchedRate is the highest number of requests a second for each CPU beside
// which jitter probes run. At four times this rate they multiplied p99, since they then
// often find the load's or a server's thread on their CPU.
const maxWatchedRate = 3000

func (e *engine) whyNoJitterProbes() string {
	return whyNoJitterProbes(e.shape.closed, e.NoJitterProbes, e.shape.rate/float64(e.rec.Environment.CPUs))
}

// MayProbeJitter reports whether the settings allow jitter probes, and so undisturbed latencies.
func (c *Config) MayProbeJitter() bool {
	return machine.Threads() > 0 && whyNoJitterProbes(c.Closed(), c.NoJitterProbes, c.Rate/float64(len(host.CPUsOf(host.Actual().Cores)))) == ""
}

// whyNoJitterProbes returns the reason why a load gets no jitter probes, or "". They would cost
// a closed loop a tenth of its throughput.
func whyNoJitterProbes(closed, asked bool, ratePerCPU float64) string {
	switch {
	case closed:
		return results.NoWakersClosedLoop
	case asked:
		return results.NoWakersAsked
	case ratePerCPU > maxWatchedRate:
		return results.NoWakersHighRate
	}
	return ""
}

// serverProcesses returns the pids of the nodes that run on this machine, and
// machine.Unseen for each that may do so but has no process that we can find.
func (e *engine) serverProcesses(all ...[]serverinfo.Stats) (servers []int) {
	for _, stats := range all {
		for _, node := range stats {
			switch {
			case node.PID > 0:
				servers = append(servers, node.PID)
			case e.Hooks.WatchNoise != nil && node.Addr != "" && machine.MayHost(node.Addr, node.SystemBytes):
				servers = append(servers, machine.Unseen)
			}
		}
	}
	return servers
}

// noteNoise records what a Watch found in its whole time. If it had no jitter probes,
// noteNoise records why: the load's reason, if it has one.
func noteNoise(env *results.Environment, w *machine.Watch, why string) {
	env.OthersShare = w.Others()
	env.OwnCPUs = w.OwnCPUs()
	env.LateShare = w.Late()
	env.PressureShare = max(env.PressureShare, w.FullShare())
	env.Unchecked = w.Unchecked()
	switch {
	case w.HasJitterProbes():
	case machine.Threads() == 0 && !w.MissesServer():
		env.NoWakers = results.NoWakersSystem
	case why != "":
		env.NoWakers = why
	case w.MissesServer():
		env.NoWakers = results.NoWakersUnseenServer
	default:
		env.NoWakers = results.NoWakersAsked
	}
}

// noteWaits records how long the threads of a load and of the servers waited for a CPU.
func (e *engine) noteWaits(env *results.Environment, w *machine.Watch, t request.Tally) {
	load := machine.Load{Took: time.Duration(t.DrainEnd - t.Origin)}
	load.CPUs, _ = host.ParseCPUs(e.ClientCPUs) // the driver has accepted them
	if len(t.WaitNanos) > 0 {
		load.Waited = time.Duration(slices.Max(t.WaitNanos))
	}
	env.Waits, env.WaitShare = w.Waits(load)
}

// niceOf returns the scheduling priority of the first node on this machine, or nil.
func niceOf(nodes []serverinfo.Stats) *int {
	for _, node := range nodes {
		if nice, ok := host.Local().Nice(node.PID); ok && node.PID != 0 {
			return &nice
		}
	}
	return nil
}
