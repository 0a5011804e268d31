// Package verdict decides whether the results of a run can be trusted. If they
// can't, it gives the reasons. The verdict depends only on the run record. All
// thresholds are named constants.
package verdict

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// The thresholds of the verdict.
const (
	starvedLimit      = 0.20 // largest share of its time that a worker may spend waiting for a CPU
	offeredShare      = 0.97 // smallest share of the planned requests that must be sent; random variation in arrivals is tolerated on top of this
	KeptUpShare       = 0.95 // smallest ratio of the throughput to the offered rate
	driftLimit        = 0.10 // largest relative change of the throughput from the first to the last third
	minDriftIntervals = 9    // with fewer intervals, there is no test for a drift
	scatterDeviations = 4.0  // a difference from a Poisson count is significant above this number of standard deviations
	MaxKindsNamed     = 4
	claimErrorShare   = 0.01 // if a larger share of requests fails, the throughput is not quoted
	harnessShareLimit = 0.5  // largest share of the response p99 that the load generator itself may cause, according to its calibration
	serviceShareLimit = 0.5  // if the service time is a larger share of the response p99, the load generator is not blamed for it
	headroomLimit     = 1.1  // smallest ratio of the load generator's calibrated ceiling to the throughput
	notedPressure     = 0.5  // if tasks waited for a CPU for a larger share of the time, the advice about lag mentions the overload
	minRateRequests   = 100  // with fewer requests or a shorter run, no rate is reported
	minRateSeconds    = 0.1
)

// severity lists the verdicts from the best to the worst.
var severity = []string{results.Valid, results.Unsteady, results.ShortOffered, results.ClientBound, results.Errors}

// reason holds the status that a rule has chosen, and the explanation.
type reason struct {
	status string
	text   string
}

// Judge decides whether the results in a record can be trusted. It applies all
// rules, and returns the worst status that any of them found. It also returns
// the reasons, the worst ones first. It uses only the record.
func Judge(rec *results.Record) results.Verdict {
	var reasons []reason
	for _, rule := range []func(*results.Record) []reason{
		judgeHarm, judgePorts, judgeErrors, judgeEvents, judgeOutages, judgeIntegrity, judgeCounters, judgeLeftChanged,
		judgeAgents, judgeLibrary, judgePools, judgeLag, judgeBusy, judgeStarved, judgeNoise, judgeCalibration,
		judgeOffered, judgePhases, judgeDrift, judgeSwing,
	} {
		reasons = append(reasons, rule(rec)...)
	}
	slices.SortStableFunc(reasons, func(a, b reason) int {
		return cmp.Compare(slices.Index(severity, b.status), slices.Index(severity, a.status))
	})
	verdict := results.Verdict{Status: results.Valid, Reasons: []string{}, NoClaim: noClaim(rec)}
	if len(reasons) > 0 {
		verdict.Status = reasons[0].status
	}
	if verdict.Status == results.ClientBound {
		verdict.Agent = bottleneck(rec)
	}
	if len(rec.Agents) == 0 && len(judgeLag(rec))+len(judgeStarved(rec))+len(judgeNoise(rec)) > 0 {
		verdict.Cause = rec.Disturber()
	}
	for _, a := range rec.Agents {
		if verdict.Status == results.Unsteady && a.MostlyDisturbed(rec.Totals.Seconds) {
			verdict.Cause = a.Load.Disturber()
		}
	}
	for _, r := range reasons {
		verdict.Reasons = append(verdict.Reasons, r.text)
	}
	return verdict
}

// ClientBehind reports whether the load generator itself was late or too busy.
// The latencies then reflect the load generator as well as the target.
func ClientBehind(rec *results.Record) bool {
	return slices.ContainsFunc(slices.Concat(judgeLag(rec), judgeBusy(rec), judgePools(rec), judgeAgents(rec)), func(r reason) bool { return r.status != results.Valid })
}

// judgeHarm reports damage to other users' data. This rule comes first, because
// such damage matters more than any result.
func judgeHarm(rec *results.Record) []reason {
	var reasons []reason
	for _, harm := range rec.Harm {
		reasons = append(reasons, reason{results.Errors, harm})
	}
	return reasons
}

func judgeErrors(rec *results.Record) []reason {
	var reasons []reason
	if rec.Totals.Requests == 0 {
		reasons = append(reasons, reason{results.Errors, "nothing was measured: no request ended in the measurement"})
	}
	// Requests that were due but never sent do not count as errors here;
	// judgeOffered reports them.
	unsent, expected := backlog(rec.Totals), expectedErrors(rec)
	if unsent == 0 && rec.Totals.Late > 0 && len(judgeOffered(rec)) > 0 { // the last of a growing backlog were sent, but too late for a reply
		unsent = rec.Totals.ErrorKinds[request.CutOff.String()]
	}
	if unexpected := rec.Totals.Errors - expected; unexpected > unsent {
		beside := ""
		if expected > 0 {
			beside = fmt.Sprintf(", %d of them not explained by an event", unexpected)
		}
		reasons = append(reasons, reason{results.Errors, fmt.Sprintf("%d of %d requests failed (%s)%s",
			rec.Totals.Errors, rec.Totals.Requests, ErrorKinds(rec.Totals.ErrorKinds), beside)})
	}
	if rec.Preload != nil && rec.Preload.Errors > 0 {
		reasons = append(reasons, reason{results.Errors,
			fmt.Sprintf("%d of %d preloaded keys failed (%s)", rec.Preload.Errors, rec.Preload.Requests, ErrorKinds(rec.Preload.ErrorKinds))})
	}
	for _, m := range rec.Migrations {
		switch {
		case m.Error == "":
		case rec.Partial != "" && strings.Contains(m.Error, context.Canceled.Error()):
			reasons = append(reasons, reason{results.Valid, fmt.Sprintf("migration: %d of %d slots had moved when the run ended", m.Slots, m.Asked)})
		default:
			reasons = append(reasons, reason{results.Errors, fmt.Sprintf("migration: %d of %d slots moved: %s", m.Slots, m.Asked, m.Error)})
		}
	}
	return reasons
}

// backlog returns how many requests were still waiting at the end of the load.
// These are the requests that were never sent. If there are any, those in
// flight at that time count too.
func backlog(t results.Totals) int64 {
	unsent := t.ErrorKinds[request.Unsent.String()]
	if unsent > 0 {
		unsent += t.ErrorKinds[request.CutOff.String()]
	}
	return unsent
}

// ErrorKinds lists the most frequent kinds of errors, in descending order of
// frequency.
func ErrorKinds(kinds map[string]int64) string {
	names := slices.SortedFunc(maps.Keys(kinds), func(a, b string) int {
		return cmp.Or(cmp.Compare(kinds[b], kinds[a]), strings.Compare(a, b))
	})
	rest := ""
	if len(names) > MaxKindsNamed {
		names, rest = names[:MaxKindsNamed], ", …"
	}
	for i, name := range names {
		names[i] = fmt.Sprintf("%s %d", name, kinds[name])
	}
	return strings.Join(names, ", ") + rest
}

func judgeIntegrity(rec *results.Record) []reason {
	if rec.Integrity == nil {
		return nil
	}
	var reasons []reason
	if n := rec.Integrity.LostToEvents; n > 0 {
		reasons = append(reasons, reason{results.Valid, fmt.Sprintf("%d keys lost an acknowledged write to an event: their node was killed, failed over or cut off", n)})
	}
	if n := rec.Integrity.Lost - rec.Integrity.LostToEvents; n > 0 {
		reasons = append(reasons, reason{results.Errors, fmt.Sprintf("%d keys lost an acknowledged write", n)})
	}
	if n := rec.Integrity.Doubled; n > 0 {
		reasons = append(reasons, reason{results.Errors, fmt.Sprintf("%d keys are on two primaries", n)})
	}
	return reasons
}

// judgeLag reports a load generator that sent its requests late. It ignores
// delays due to a full connection, since the target causes those.
func judgeLag(rec *results.Record) []reason {
	if rec.Pacing == nil || len(rec.Agents) > 0 { // judgeAgents reports late agents
		return nil
	}
	limit := results.LagLimitMicros(rec.Totals.Response.P99)
	lag := rec.Pacing.Error.P99
	if lag <= limit {
		return nil
	}
	if u := rec.Undisturbed; u.Suffices() && u.Prompt() {
		return []reason{{results.Valid, fmt.Sprintf("loadgen sent requests %s late (p99), but only %s late in the %s of the time without noise; %s",
			human.Micros(lag), human.Micros(u.Lag.P99), human.Percent(u.Share), cmp.Or(disturbance(rec), "other processes or the host took its CPUs; this system does not report which"))}}
	}
	if mostlyService(&rec.Totals) {
		return []reason{lateButServed(rec, "loadgen "+lateText(lag, limit), disturbedAdvice(rec))}
	}
	advice := disturbedAdvice(rec)
	if advice == "" {
		advice = "give it a free CPU (" + pinningFlags(rec) + "), lower --rate, or add --threads where CPUs are free"
		if rec.Environment.PressureShare > notedPressure {
			advice += "; this machine was overloaded"
		}
	}
	if rec.Config.Driver == results.DriverGoRedis && !strings.EqualFold(rec.Environment.OS, "linux") {
		advice = "outside Linux this driver is paced by Go's timers, which may fire late; --driver wire avoids this"
	}
	return []reason{{results.ClientBound, fmt.Sprintf(
		"loadgen %s; %s", lateText(lag, limit), advice)}}
}

// mostlyService reports whether the service time makes up most of the response p99.
// The load generator is then not what limited the run.
func mostlyService(t *results.Totals) bool { return t.Service.P99 > serviceShareLimit*t.Response.P99 }

// lateButServed judges a late load generator in a run whose p99 is mostly service
// time. The run is valid unless the p99 is well above the service time, or noise on
// the machine, which the advice is about, may be part of the service time too.
func lateButServed(rec *results.Record, late, noiseAdvice string) reason {
	t := &rec.Totals
	text := fmt.Sprintf("most of the p99 latency of %s is service time (%s), though %s", human.Micros(t.Response.P99), human.Micros(t.Service.P99), late)
	switch {
	case noiseAdvice != "":
		return reason{results.Unsteady, text + "; " + noiseAdvice}
	case t.Response.P99 > results.PromptRatio*t.Service.P99:
		return reason{results.Unsteady, text}
	}
	return reason{results.Valid, text}
}

// lateText says how late requests were sent, and why that matters. Both arguments are in µs.
func lateText(lag, limit float64) string {
	return fmt.Sprintf("sent 1 %% of the requests at least %s late (the limit is %s)", human.Micros(lag), human.Micros(limit))
}

// Late reports whether the load generator was so late that it affected the
// response p99. Both arguments are in µs.
func Late(lagP99, p99 float64) bool { return lagP99 > results.LagLimitMicros(p99) }

// Short reports whether significantly fewer requests were answered than were
// due. It treats the number of requests as a Poisson count, and allows for its
// random variation.
func Short(answered int64, due float64) bool {
	return float64(answered) < KeptUpShare*due-scatterDeviations*math.Sqrt(due)
}

// judgeBusy reports workers that were busy almost all the time. A driver may
// spin while it waits for the next request to be due; that time does not count
// as busy.
func judgeBusy(rec *results.Record) []reason {
	busiest := largest(rec.Client.BusyShare)
	if busiest <= results.MaxBusyShare || len(rec.Agents) > 0 {
		return nil
	}
	return []reason{{results.ClientBound, fmt.Sprintf(
		"a worker of the load generator was busy %.0f %% of the time, more than %.0f %%: "+
			"add --threads where CPUs are free, or lower the load", 100*busiest, 100*results.MaxBusyShare)}}
}

// largest returns the largest of the shares, or 0 if there is none.
func largest(shares []float64) float64 {
	if len(shares) == 0 {
		return 0
	}
	return slices.Max(shares)
}

// judgeStarved reports workers that had to wait for a CPU. Such a worker was
// busy for longer than the CPU time that it got.
func judgeStarved(rec *results.Record) []reason {
	seconds := rec.Totals.Seconds
	for i, cpu := range rec.Client.WorkerCPUSeconds {
		if i >= len(rec.Client.BusyShare) || seconds <= 0 || cpu <= 0 {
			continue
		}
		if busy, got := rec.Client.BusyShare[i], cpu/seconds; busy-got > starvedLimit {
			return []reason{{results.ClientBound, fmt.Sprintf(
				"a worker of the load generator wanted to run %.0f %% of the time and got a CPU for %.0f %%: %s",
				100*busy, 100*got, cmp.Or(disturbedAdvice(rec), "give it a free CPU ("+pinningFlags(rec)+")"))}}
		}
	}
	return nil
}

// tooFew reports whether a measurement has too few requests or is too short to
// give a rate.
func tooFew(t results.Totals) bool {
	return t.Requests < minRateRequests || t.Seconds < minRateSeconds
}

func judgeOffered(rec *results.Record) []reason {
	p := rec.Pacing
	if p == nil || tooFew(rec.Totals) || anyAgentLost(rec) {
		return nil
	}
	var reasons []reason
	expected := explainedErrors(rec)
	cause := "the server"
	switch {
	case rec.LimitedByConnections():
		cause = fmt.Sprintf("loadgen's %s (--connections), each waiting %s for a reply,",
			human.Counted(rec.Config.Connections, "connection"), human.Micros(rec.Totals.Service.P50))
	case rec.MostlyDisturbed():
		cause = "the server or a machine with noise from " + rec.Disturber()
	}
	if rec.Partial == "" && p.Sent+expected < p.Offered { // an interrupted run always leaves requests unsent
		reasons = append(reasons, reason{results.ShortOffered, fmt.Sprintf(
			"%d of %d scheduled requests were sent: %s did not sustain the rate; lower --rate, or add --connections or --pipeline",
			p.Sent, p.Offered, cause)})
	}
	due := p.OfferedPerSec * rec.Config.DurationSeconds
	if rec.Partial == "" && rec.Config.Requests == 0 &&
		float64(p.Offered) < offeredShare*due-scatterDeviations*math.Sqrt(due) {
		reasons = append(reasons, reason{results.ShortOffered, fmt.Sprintf(
			"%d requests were scheduled, but %.0f ops/s for %.1f s should give %.0f", p.Offered, p.OfferedPerSec, rec.Config.DurationSeconds, due)})
	}
	scatter := scatterDeviations * math.Sqrt(float64(rec.Totals.Requests)) / max(rec.Totals.Window(), 1e-9)
	answered := rec.Totals.OpsPerSec + float64(expected)/max(rec.Totals.Window(), 1e-9)
	if len(rec.Phases) == 0 && answered < KeptUpShare*p.OfferedPerSec-scatter { // judgePhases applies this check to runs with phases
		text := fmt.Sprintf("throughput was %.0f ops/s at a target rate of %.0f ops/s: %s did not keep up", rec.Totals.OpsPerSec, p.OfferedPerSec, cause)
		if slices.ContainsFunc(rec.Events, func(e results.Event) bool { return e.Outage != nil }) {
			text += ", or the requests that queued up in an outage were not answered by the end"
		}
		reasons = append(reasons, reason{results.ShortOffered, text})
	}
	return reasons
}
