package verdict

import (
	"fmt"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// judgeNoise reports a machine that was disturbed most of the time. If the
// disturbances also delayed the load generator, other rules report that.
func judgeNoise(rec *results.Record) []reason {
	if !rec.MostlyDisturbed() || len(judgeLag(rec))+len(judgeStarved(rec)) > 0 {
		return nil
	}
	return []reason{{results.Unsteady, "the results include noise from this machine, because " + disturbedAdvice(rec)}}
}

var noiseRange = notice.Define("noise_range", notice.Note)

// NoiseNotices states the range of the target's own value for each main metric that noise
// may have changed by more than results.NoiseTolerance.
func NoiseNotices(rec *results.Record) notice.List {
	var metrics, ranges []string
	add := func(metric string, low, high float64, format func(float64) string) {
		if high > results.NoiseTolerance*low {
			metrics = append(metrics, metric)
			ranges = append(ranges, fmt.Sprintf("%s %s … %s", metric, format(low), format(high)))
		}
	}
	if rec.Pacing == nil {
		add("throughput", rec.Totals.OpsPerSec, rec.MostRate(rec.Totals.OpsPerSec), human.Rate)
	}
	l := rec.Totals.Response
	add("p50", rec.LeastLatency(l, func(l results.Latency) float64 { return l.P50 }), l.P50, human.Micros)
	add("p99", rec.LeastLatency(l, func(l results.Latency) float64 { return l.P99 }), l.P99, human.Micros)
	if len(metrics) == 0 || rec.Disturber() == "" {
		return nil
	}
	n := noiseRange.Newf("without noise from %s, the results lie in these ranges: %s", rec.Disturber(), strings.Join(ranges, ", "))
	n.Metrics = metrics
	return notice.List{n}
}

// Disturbed says why the results of a load without jitter probes are partly those of
// this machine, and what to do about it. It returns "" if they are not.
func Disturbed(rec *results.Record) string {
	env := &rec.Environment
	switch {
	case rec.MostlyDisturbed():
		return disturbedAdvice(rec)
	case env.NoWakers == results.NoWakersUnseenServer && env.PressureShare >= results.OverloadedShare:
		return fmt.Sprintf("tasks waited for a CPU %s of the time, behind other processes or a server whose process loadgen cannot see: "+
			"repeat the run with more free CPUs", human.Percent(env.PressureShare))
	}
	return ""
}

// disturbance describes what took the most CPU time away from the run. It
// returns "" if nothing did.
func disturbance(rec *results.Record) string {
	env := rec.Environment
	switch rec.Disturber() {
	case results.DisturbedByQuota:
		return fmt.Sprintf("a CPU quota of %.3g held threads back for %s", env.CPUQuota, human.Seconds(env.ThrottledSeconds))
	case results.DisturbedByHost:
		return fmt.Sprintf("the host of this virtual machine took %s of the run's CPU time", human.Percent(rec.TakenShare()))
	case results.DisturbedByOthers:
		return fmt.Sprintf("other processes kept loadgen or a server waiting for a CPU %s of the time", human.Percent(rec.TakenShare()))
	}
	return ""
}

// disturbedAdvice describes the disturbance, and says what the user can do
// about it.
func disturbedAdvice(rec *results.Record) string {
	switch text := disturbance(rec); rec.Disturber() {
	case results.DisturbedByQuota:
		return text + ": raise the container's limit, or lower --rate"
	case results.DisturbedByHost:
		return text + ": repeat the run, or use a machine with CPUs of its own"
	case results.DisturbedByOthers:
		return text + ": rerun when they have ended, or reserve CPUs (" + pinningFlags(rec) + ")"
	}
	return ""
}

// pinningFlags returns the flags that keep loadgen and the servers on separate CPUs.
// Only servers that loadgen has started can be pinned.
func pinningFlags(rec *results.Record) string {
	if rec.Target.Launched {
		return "--client-cpus, --server-cpus"
	}
	return "--client-cpus"
}
