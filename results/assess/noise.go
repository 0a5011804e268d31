package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// judgeNoise gives the verdict UNSTEADY exactly if noise puts a main figure of the table in doubt. It
// needs the other findings, which may have said so already.
func (a *Assessment) judgeNoise(rec *results.Record) []finding {
	said := a.has(func(f finding) bool { return f.cause == ByNoise && gravity(f.status) > 0 })
	inDoubt := slices.ContainsFunc(Metrics, func(m *Metric) bool {
		if !m.steady {
			return false
		}
		f := a.Figure(m.Name)
		if whole, isOutside := strings.CutPrefix(m.Name, "outside."); isOutside && !f.Known { // the table then has that
			f = a.Figure(whole)
		}
		return f.Only(func(c Caveat) bool { return c.Cause == ByNoise }).Doubt() != nil
	})
	if said || !inDoubt {
		return nil
	}
	return []finding{reason(machineNoisy, results.Unsteady, "the results include noise from this machine, because %s", NoiseAdvice(rec))}
}

const machineNoisy notice.Code = "machine_noisy"

// NoiseUnchecked is the reason of a run whose operating system has hidden noise from it.
const NoiseUnchecked notice.Code = "noise_unchecked"

// judgeUnchecked says what the verdict could not check. It follows all other reasons.
func judgeUnchecked(rec *results.Record) []finding {
	var text string
	switch env := &rec.Environment; {
	case env.Unchecked == "":
		return nil
	case env.Unchecked == results.UncheckedWaits:
		text = "waits for a CPU, which only Linux counts; other processes were judged by their CPU time"
	case env.PressureShare < 0:
		text = "noise from other processes; on macOS, that needs a loadgen built with cgo, as by go install"
	default:
		text = "noise from other processes, which loadgen cannot tell from a server in a container here; no CPU was idle " +
			human.Percent(env.PressureShare) + " of the time"
	}
	return []finding{reason(NoiseUnchecked, results.Valid, "not checked: %s", text)}
}

var noiseRange = notice.Define("noise_range", notice.Note)

// judgeNoiseRange gives each timed metric the range in which it would lie without noise. A note
// states the ranges of the main ones, if they are wider than results.NoiseTolerance.
func judgeNoiseRange(rec *results.Record) []finding {
	source := rec.Disturber()
	f := finding{Notice: noiseRange.New("this machine had noise from " + cmp.Or(source, "an unknown source")), cause: ByNoise, leaves: noisy(rec)}
	f.Severity = unlisted
	f.minor = source == ""
	var metrics, ranges []string
	for _, name := range []string{"throughput", "p50", "p99"} {
		m := Named(name).sourceIn(rec)
		value, known := m.value(rec)
		if r := f.leaves(m, value); known && r.High > results.NoiseTolerance*r.Low {
			metrics = append(metrics, name)
			ranges = append(ranges, fmt.Sprintf("%s %s … %s", name, gate.Format(r.Low, m.Unit), gate.Format(r.High, m.Unit)))
		}
	}
	if metrics == nil || source == "" {
		return []finding{f}
	}
	note := noiseRange.Newf("without noise from %s, the results lie in these ranges: %s", source, strings.Join(ranges, ", "))
	note.Metrics = metrics
	return []finding{f, {Notice: note}}
}

// noisy picks the range that the record gives for each kind of metric.
func noisy(rec *results.Record) effect {
	return func(m *Metric, value float64) Range {
		micros := value * map[gate.Unit]float64{gate.Micros: 1, gate.Millis: 1e3, gate.Seconds: 1e6}[m.Unit]
		switch {
		case value == 0 || !m.isDelayable(rec), m.Unit == gate.PerSecond && hadSpareCPUs(rec, m, value):
			return exactly(value)
		case m.isMeasuredRate() && rec.Pacing != nil:
			return between(value, max(value, min(rec.MostRate(value), rec.Totals.AtTargetRate(rec.Pacing.OfferedPerSec))))
		case m.isMeasuredRate() && rec.Config.WaitTime != nil:
			return between(value, min(rec.MostRate(value), value/waitingShare(rec)))
		case m.Unit == gate.PerSecond:
			return between(value, rec.MostRate(value))
		case m.outside && migrated(rec) && rec.Undisturbed != nil && m.quantile.of(rec.Undisturbed.Response) >= value:
			unprobed := *rec // the undisturbed moments include the migration, and so say nothing
			unprobed.Undisturbed = nil
			return between(unprobed.LeastLatency(m.latency(rec), m.quantile.of), value)
		case m.latency != nil && m.ofIterations:
			return between(leastDuration(rec, m.quantile), value)
		case m.latency != nil:
			return between(rec.LeastLatency(m.latency(rec), m.quantile.of), value)
		case m.isOutage(rec):
			return m.betterBy(micros/rec.LeastOutage(micros), value)
		}
		return m.betterBy(micros/rec.LeastTime(micros), value)
	}
}

// hadSpareCPUs reports whether a closed loop queued at its target, and needed less than half of
// a CPU that noise left to it. Its waits for one then only shortened that queue.
func hadSpareCPUs(rec *results.Record, m *Metric, perSec float64) bool {
	limit, cpus := rec.Totals.LimitedBy, largest(rec.Client.BusyShare)
	if m.Name == "capacity" {
		limit, cpus = rec.Probe.LimitedBy, rec.Probe.BusyShare
	}
	if rec.Environment.SharedHost {
		micros, known := serverCPU(rec)
		if !known {
			return false
		}
		cpus += perSec * micros / 1e6
	}
	return HadQueue(limit) && 2*cpus < 1-rec.TakenShare()
}

// WithUsualNoise returns the assessment of a run on a machine that always takes up to a share of
// its time. In a sound run, such noise is part of every baseline, and explains no change.
func (a *Assessment) WithUsualNoise(share float64) *Assessment {
	if !a.IsSound() || a.rec.TakenShare() >= share {
		return a
	}
	return a.without(func(f finding) bool { return f.cause == ByNoise })
}

// IsSound reports whether the run is VALID, or would be but for noise that spared most requests.
func (a *Assessment) IsSound() bool {
	onlyNoise := slices.Index(a.Verdict.Codes, string(machineNoisy)) == 0 // it follows all other grave reasons
	return a.Verdict.Status == results.Valid || (onlyNoise && !a.rec.MostlyDisturbed())
}

// Disturbed says why the results of a load without jitter probes are partly those of
// this machine, and what to do about it. It returns "" if they are not.
func Disturbed(rec *results.Record) string {
	env := &rec.Environment
	switch {
	case rec.MostlyDisturbed():
		return NoiseAdvice(rec)
	case env.NoWakers == results.NoWakersUnseenServer && env.PressureShare >= results.OverloadedShare:
		return fmt.Sprintf("tasks waited for a CPU %s of the time, behind other processes or a server whose process loadgen cannot see: "+
			"repeat the run with more free CPUs", human.Percent(env.PressureShare))
	}
	return ""
}

// Disturbance describes what took the most CPU time away from the run. It
// returns "" if nothing did.
func Disturbance(rec *results.Record) string {
	env := rec.Environment
	switch rec.Disturber() {
	case results.DisturbedByQuota:
		return fmt.Sprintf("a CPU quota of %.3g held threads back for %s", env.CPUQuota, human.Seconds(env.ThrottledSeconds))
	case results.DisturbedByHost:
		return fmt.Sprintf("the host of this virtual machine took %s of the run's CPU time", human.Percent(rec.TakenShare()))
	case results.DisturbedByOthers:
		if env.Unchecked != "" {
			return fmt.Sprintf("other processes used %s of the CPU time, and no CPU was idle %s of the time",
				human.Percent(env.OthersShare), human.Percent(env.PressureShare))
		}
		return fmt.Sprintf("other processes kept loadgen or a server waiting for a CPU %s of the time", human.Percent(rec.TakenShare()))
	}
	return ""
}

// noiseRemedies says what the user can do about each source of noise.
var noiseRemedies = map[string]string{
	results.DisturbedByQuota:  "raise the container's limit, or lower --rate",
	results.DisturbedByHost:   "rerun, or use dedicated CPUs",
	results.DisturbedByOthers: "rerun when they have ended",
}

// NoiseRemedy says what to do about the Disturbance, or returns "".
func NoiseRemedy(rec *results.Record) string { return noiseRemedies[rec.Disturber()] }

// NoiseAdvice describes the disturbance, and says all that the user can do about it.
func NoiseAdvice(rec *results.Record) string {
	if rec.Disturber() == "" {
		return ""
	}
	advice := Disturbance(rec) + ": " + NoiseRemedy(rec)
	if rec.Disturber() == results.DisturbedByOthers {
		advice += ifPinning(rec, ", or reserve CPUs (%s)")
	}
	return advice
}

// ifPinning fills a format with the flags that keep loadgen and the servers on separate CPUs.
// It returns "" if the run's system or driver cannot pin. Only servers that loadgen has started can be pinned.
func ifPinning(rec *results.Record, format string) string {
	switch system := rec.Environment.OS; {
	case system != "linux" && system != "", rec.Config.Driver == results.DriverGoRedis:
		return ""
	case rec.Target.Launched:
		return fmt.Sprintf(format, "--client-cpus, --server-cpus")
	}
	return fmt.Sprintf(format, "--client-cpus")
}
