package results

import "math"

// This file is the one judge of noise: time in which the load's threads or a local server
// were ready to run, while something outside the run had their CPU. It never asks how busy
// the whole machine was, since that depends on the number of CPUs.
//
// Noise only makes results worse. So the target's own value of a metric lies between the
// measured one and that of LeastLatency, LeastTime, LeastOutage or MostRate. Verdicts, gates,
// comparisons, trends and rehearsals read those ranges. Each threshold has rows in noise_test.go.

// CPUWaits holds the share of a measurement for which the worst-hit thread of the load or
// of a local server was kept from its CPU, by cause. Waits for each other are left out.
type CPUWaits struct {
	OthersShare float64 `json:"others_share"` // by other processes
	HostShare   float64 `json:"host_share"`   // by the host of a virtual machine
}

// The possible results of Record.Disturber.
const (
	DisturbedByHost   = "the host"        // of a virtual machine
	DisturbedByQuota  = "the CPU quota"   // of a container
	DisturbedByOthers = "other processes" // on the load generator's machine
)

// The values of Environment.Unchecked.
const (
	UncheckedWaits  = "cpu waits"       // other processes are judged by the CPU time that they used
	UncheckedOthers = "other processes" // nor is that known
)

// NoiseTolerance is the width of a range, as a factor, up to which the measured value
// still describes the target.
const NoiseTolerance = 1.25

// The shares of waiting at which its effect changes.
const (
	// From disturbingShare on, noise changes p99: two threads that wait this long delay one request in a hundred.
	disturbingShare = 0.005
	// From heavilyTakenShare on, noise delays the median request too, and lowers the throughput
	// by a factor of about NoiseTolerance.
	heavilyTakenShare = 0.1
	// OverloadedShare is the share of the time in which tasks wait for a CPU from
	// which a machine is overloaded. Below it, a thread that wakes up waits for a few
	// milliseconds at most.
	OverloadedShare = 0.5
)

// The longest that a request waits for CPUs in all, if no jitter probe has measured it.
const (
	shortWaitMicros = 10_000  // CPUWaitsPerRequest time slices of Linux
	longWaitMicros  = 25_000  // on an overloaded machine
	rareWaitMicros  = 100_000 // beyond p99; also the period of a CPU quota
)

const (
	// idleOthersShare is what other processes seem to take on an idle machine.
	idleOthersShare = 0.01
	// lightCPUs is a load at which no thread builds a queue while it gets half of a CPU.
	lightCPUs = 0.25
	// leastQuietRequests is the number of undisturbed requests that have a p99.
	leastQuietRequests = 100
)

// waits holds shares of a run's time in which threads waited, by cause.
type waits struct {
	host, quota float64
	others      float64 // the wait of the run's own threads
	probes      float64 // that of the jitter probes, for other processes too
}

// total returns the wait of the run's own threads.
func (w waits) total() float64 { return min(1, w.host+w.quota+w.others) }

// threads returns the number of the run's threads that share a loss. At least one sends and one serves.
func (e *Environment) threads() float64 { return max(e.OwnCPUs, min(2, float64(max(1, e.CPUs)))) }

// mostByOthers returns the largest wait that other processes can have caused: they delay a run no longer than they ran.
func (e *Environment) mostByOthers() float64 {
	return e.OthersShare * float64(max(1, e.CPUs)) / e.threads()
}

func (r *Record) waits() waits {
	env := &r.Environment
	w := waits{host: env.StealShare}
	if env.Waits != nil && w.host > 0 {
		w.host = env.Waits.HostShare
	}
	if r.Totals.Seconds > 0 {
		w.quota = env.ThrottledSeconds / r.Totals.Seconds / env.threads()
	}
	most := env.mostByOthers()
	if most > idleOthersShare {
		w.probes = max(0, env.LateShare-w.host-w.quota)
	}
	switch {
	case env.Waits != nil && most > 0:
		w.others = env.Waits.OthersShare
	case env.NoWakers == "":
		w.others = w.probes
	default:
		w.others = min(env.OthersShare, env.PressureShare)
	}
	if w.others <= idleOthersShare && w.probes == 0 {
		w.others = 0
	}
	return w
}

// waits is like Record.waits for an agent, whose threads had work for the given seconds.
func (l *AgentLoad) waits(seconds float64) waits {
	w := waits{host: l.StealShare}
	if seconds > 0 {
		w.quota = l.Throttled / seconds
	}
	switch crowded := min(l.OthersShare, l.PressureShare); {
	case l.WaitShare != nil:
		w.others = *l.WaitShare
	case crowded >= OverloadedShare: // without the threads' waits, only the whole machine tells
		w.others = crowded
	}
	return w
}

// Disturber returns the main cause of thread delays on the load generator's
// machine, or "" if there was no significant disturbance.
func (r *Record) Disturber() (by string) { return r.waits().cause() }

// Disturber is like Record.Disturber for the machine of an agent.
func (l *AgentLoad) Disturber() string { return l.waits(l.CPUSeconds).cause() }

// MostlyDisturbed reports whether the agent's machine was so disturbed that the
// figures do not describe the target. seconds is the length of the load.
func (a *Agent) MostlyDisturbed(seconds float64) bool {
	threads := float64(max(1, len(a.Load.BusyShare)))
	return a.Load.waits(threads*seconds).total() >= heavilyTakenShare
}

func (w waits) cause() string {
	switch most := max(w.others, w.probes, w.host, w.quota); {
	case most <= disturbingShare:
		return ""
	case most == w.host:
		return DisturbedByHost
	case most == w.quota:
		return DisturbedByQuota
	}
	return DisturbedByOthers
}

// TakenShare returns the share of the time for which the host, a CPU quota and other
// processes kept a thread of the load or of a local server from running.
func (r *Record) TakenShare() float64 { return r.waits().total() }

// probesSawIt reports whether jitter probes have marked the moments with noise. They miss
// a neighbour on a CPU on which none of them runs.
func (r *Record) probesSawIt() bool {
	return r.Undisturbed != nil && r.waits().others <= 1-r.Undisturbed.Share+disturbingShare
}

// noiseIsHeavy reports whether noise reached the typical request, and not only the slowest.
func (r *Record) noiseIsHeavy() bool {
	if r.probesSawIt() {
		return r.Undisturbed.Share < leastUndisturbedShare && r.TakenShare() > disturbingShare
	}
	return r.TakenShare() >= heavilyTakenShare
}

// MostlyDisturbed reports whether noise reached most requests, and may have changed their
// latency by more than NoiseTolerance. The run as a whole does not describe the target then.
func (r *Record) MostlyDisturbed() bool {
	if r.Disturber() == "" || !r.noiseIsHeavy() {
		return false
	}
	holds := func(of func(Latency) float64) bool {
		return of(r.Totals.Response) < NoiseTolerance*r.LeastLatency(r.Totals.Response, of)
	}
	return !holds(func(l Latency) float64 { return l.P50 }) || !holds(func(l Latency) float64 { return l.P99 })
}

// ranks holds, in the place of each percentile, the share of the requests up to it.
var ranks = Latency{P50: 0.5, P90: 0.9, P95: 0.95, P99: 0.99, P999: 0.999, P9999: 0.9999, Max: 1, Mean: 0.5}

// LeastLatency returns how low a percentile of one of the run's latencies may have been
// without noise, in µs. The function selects the percentile.
func (r *Record) LeastLatency(l Latency, of func(Latency) float64) float64 {
	value := of(l)
	quiet, hasQuiet := value, false
	if u := r.Undisturbed; r.probesSawIt() && u.Response.Count >= leastQuietRequests {
		quiet, hasQuiet = min(value, of(u.Response)), true
	}
	least := value
	switch {
	case r.noiseIsHeavy(): // the quiet moments still have the queues of the others
		least = min(quiet, value-r.heavyDelay(of))
	case hasQuiet:
		least = quiet
	case r.Disturber() == "":
	case r.Lag() == nil: // a closed loop sends nothing while it waits, so few requests notice
		least = value * r.speedLeft()
	case r.waits().others == 0 && of(*r.Lag()) <= LagLimitMicros(value):
		// The host and a quota stop the load too. It was on time, so their waits were short.
		least = value * r.speedLeft()
	default: // the requests that were due during a wait may be all of the slowest
		least = max(min(value, l.upTo(of(ranks)*r.speedLeft())), value-r.usualDelay(of))
	}
	return max(min(value, r.distance(l)), least, value-r.longestDelay())
}

// distance returns the part of every latency that noise cannot explain, in µs. Even the
// fastest request may have waited for CPUs, or in the queue of a closed loop or an overload.
func (r *Record) distance(l Latency) float64 {
	switch {
	case l.Min <= shortWaitMicros || (r.Pacing != nil && r.Totals.Late > 0):
		return 0
	case r.Lag() == nil:
		return l.Min * r.speedLeft()
	}
	return l.Min
}

// upTo returns a time that is not above the one within which a share of the requests ended.
func (l Latency) upTo(share float64) float64 {
	for _, p := range []struct{ share, micros float64 }{{ranks.P95, l.P95}, {ranks.P90, l.P90}, {ranks.P50, l.P50}} {
		if share >= p.share {
			return p.micros
		}
	}
	return l.Min + (l.P50-l.Min)*share/ranks.P50 // below the median, times are about evenly spread
}

// speedLeft returns the share of the time in which neither the load nor the server waited.
func (r *Record) speedLeft() float64 {
	left := 1 - r.TakenShare()
	return left * left
}

// heavyDelay returns how many µs heavy noise may have added to a percentile.
func (r *Record) heavyDelay(of func(Latency) float64) float64 {
	switch taken := r.TakenShare(); {
	case taken < heavilyTakenShare && r.Lag() != nil: // the load's lag is a sample of the waits
		return CPUWaitsPerRequest * of(*r.Lag())
	case r.Lag() == nil && of(ranks) > ranks.P99 && r.Disturber() == DisturbedByOthers: // its queue is never longer than usual
		return r.Totals.Response.P99 + CPUWaitsPerRequest*rareWaitMicros
	case taken >= OverloadedShare || r.Environment.OwnCPUs >= lightCPUs: // a queue may have grown
		return math.Inf(1)
	}
	return r.usualDelay(of)
}

// usualDelay returns how many µs waits may have added to a percentile if no queue has grown.
func (r *Record) usualDelay(of func(Latency) float64) float64 {
	switch {
	case of(ranks) > ranks.P99 || r.Disturber() == DisturbedByQuota:
		return rareWaitMicros
	case r.Environment.PressureShare >= OverloadedShare:
		return longWaitMicros
	}
	return shortWaitMicros
}

// longestDelay returns the most µs that the jitter probes allow noise to have added to a
// request; a longer stall is the target's. It is +Inf if they do not tell.
func (r *Record) longestDelay() float64 {
	longest := 0.0
	for _, interval := range r.Intervals {
		if interval.Noise != nil {
			longest = max(longest, interval.Noise.WakeMaxUS)
		}
	}
	if longest == 0 || !r.probesSawIt() || r.TakenShare() >= OverloadedShare {
		return math.Inf(1)
	}
	return CPUWaitsPerRequest * longest
}

// LeastTime returns how short another time in the run, such as that of a migration,
// may have been without noise. Both are in µs.
func (r *Record) LeastTime(micros float64) float64 {
	switch {
	case r.Disturber() == "":
		return micros
	case r.noiseIsHeavy(): // all waits of the run may have fallen into it
		return max(0, micros-(1-r.speedLeft())*max(micros, 1e6*r.Totals.Seconds))
	}
	return micros * r.speedLeft()
}

// LeastOutage is like LeastTime for a time without service. Timeouts make up an outage, and
// run without a CPU, so noise only delays its beginning and its end.
func (r *Record) LeastOutage(micros float64) float64 {
	wait := float64(rareWaitMicros)
	if r.Pacing != nil {
		wait = max(wait, CPUWaitsPerRequest*r.Pacing.Error.Max)
	}
	return max(r.LeastTime(micros), micros-2*wait)
}

// MostRate returns how high the throughput of a closed loop may have been without noise.
func (r *Record) MostRate(perSec float64) float64 {
	if r.Disturber() == "" || perSec == 0 {
		return perSec
	}
	left := r.speedLeft()
	if median := r.Totals.Response.P50; r.Pacing == nil && median > 0 { // requests that are under way lose nothing
		left = max(left, r.LeastLatency(r.Totals.Response, func(l Latency) float64 { return l.P50 })/median)
	}
	return perSec / left
}
