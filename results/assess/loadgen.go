package assess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// This file finds a load generator that was too late or too busy, and what that did to the figures.

const (
	starvedLimit      = 0.20 // largest share of its time that a worker may spend waiting for a CPU
	serviceShareLimit = 0.5  // if the service time is a larger share of the response p99, the load generator is not blamed for it
)

// delay returns a reason of the verdict that concerns the load generator.
func delay(rec *results.Record, code notice.Code, status, format string, args ...any) finding {
	cause := ByLoadgen
	if rec.Disturber() != "" && slices.Contains(NoiseSigns, code) {
		cause = ByNoise
	}
	return reason(code, status, format, args...).with(cause, func(m *Metric, value float64) Range {
		switch {
		case rec.Lag() != nil && m.latency != nil:
			return lateSending(rec)(m, value)
		case status != results.ClientBound, !m.isDelayable(rec), m.isOutage(rec), m.Name == "capacity":
			return exactly(value)
		case m.isMeasuredRate() && rec.Config.WaitTime != nil:
			return between(value, value/waitingShare(rec))
		}
		return m.betterBy(idleFactor(rec), value)
	})
}

// lateSending is the effect of requests that were sent late.
func lateSending(rec *results.Record) effect {
	return func(m *Metric, value float64) Range {
		switch {
		case rec.Lag() == nil || m.latency == nil || !m.queues:
			return exactly(value)
		case m.withoutNoise():
			return between(value-m.quantile.of(rec.Undisturbed.Lag), value)
		}
		own := max(value-m.quantile.of(*rec.Lag()), m.quantile.of(rec.Totals.Service))
		return between(min(value, own), value)
	}
}

// idleFactor returns how many times more the servers could have done in the time that they were
// idle. Even if they were always busy, the load generator's speed changes their batches.
func idleFactor(rec *results.Record) float64 {
	return max(loadgenTolerance, 1/busiestNodeCPUs(rec))
}

// ClientBehind reports whether the load generator itself was late or too busy.
// The latencies then reflect the load generator as well as the target.
func (a *Assessment) ClientBehind() bool {
	return a.has(func(f finding) bool {
		return f.status == results.ClientBound || (f.status == results.Unsteady && f.Code == "sent_late")
	})
}

// judgePorts reports a load generator that could not connect for lack of ports. Its
// requests then wait or fail, though the target is not at fault.
func judgePorts(rec *results.Record) []finding {
	if rec.Client.NoPorts == 0 {
		return nil
	}
	text := human.Counted(rec.Client.NoPorts, "attempt") + " to connect failed: " + request.NoPortAdvice
	if rec.Totals.ErrorKinds[request.NoPort] > 0 {
		return []finding{failure(rec, "no_ports", "%s", text)}
	}
	return []finding{delay(rec, "no_ports", results.ClientBound, "%s", text)}
}

// judgeLag reports a load generator that sent its requests late. It ignores
// delays due to a full connection, since the target causes those.
func judgeLag(rec *results.Record) []finding {
	if rec.Lag() == nil || (rec.Pacing != nil && len(rec.Agents) > 0) { // judgeAgents reports agents behind their schedule
		return nil
	}
	limit := results.LagLimitMicros(rec.Totals.Response.P99)
	lag := rec.Lag().P99
	if lag <= limit {
		return nil
	}
	if u := rec.Undisturbed; u.Suffices() && u.Prompt() {
		return []finding{delay(rec, "sent_late", results.Valid, "loadgen sent requests %s late (p99), but only %s late in the %s of the time without noise; %s",
			human.Micros(lag), human.Micros(u.Lag.P99), human.Percent(u.Share), cmp.Or(Disturbance(rec), "other processes or the host took its CPUs; this system does not report which"))}
	}
	if mostlyService(&rec.Totals) {
		return []finding{lateButServed(rec, "loadgen "+lateText(lag, limit), NoiseAdvice(rec))}
	}
	advice := NoiseAdvice(rec)
	if advice == "" {
		load := "--rate"
		if rec.Config.WaitTime != nil {
			load = "--connections"
		}
		advice = "give it a free CPU" + ifPinning(rec, " (%s)") + ", lower " + load + ", or add --threads where CPUs are free"
		if rec.Environment.PressureShare > results.OverloadedShare {
			advice += "; this machine was overloaded"
		}
	}
	if rec.Config.Driver == results.DriverGoRedis && !strings.EqualFold(rec.Environment.OS, "linux") {
		advice = "outside Linux this driver is paced by Go's timers, which may fire late; --driver wire avoids this"
	}
	return []finding{delay(rec, "sent_late", results.ClientBound,
		"loadgen %s; %s", lateText(lag, limit), advice)}
}

// mostlyService reports whether the service time makes up most of the response p99.
// The load generator is then not what limited the run.
func mostlyService(t *results.Totals) bool { return t.Service.P99 > serviceShareLimit*t.Response.P99 }

// lateButServed judges a late load generator in a run whose p99 is mostly service
// time. The run is valid unless the p99 is well above the service time. judgeNoise
// decides whether noise, which the advice is about, is part of the service time too.
func lateButServed(rec *results.Record, late, noiseAdvice string) finding {
	t := &rec.Totals
	text := fmt.Sprintf("most of the p99 latency of %s is service time (%s), though %s", human.Micros(t.Response.P99), human.Micros(t.Service.P99), late)
	if noiseAdvice != "" {
		text += "; " + noiseAdvice
	}
	if t.Response.P99 > results.PromptRatio*t.Service.P99 {
		return delay(rec, "sent_late", results.Unsteady, "%s", text)
	}
	return delay(rec, "sent_late", results.Valid, "%s", text)
}

// lateText says how late requests were sent, and why that matters. Both arguments are in µs.
func lateText(lag, limit float64) string {
	return fmt.Sprintf("sent 1 %% of the requests at least %s late (the limit is %s)", human.Micros(lag), human.Micros(limit))
}

// judgeBusy reports workers that were busy almost all the time. A driver may
// spin while it waits for the next request to be due; that time does not count
// as busy.
func judgeBusy(rec *results.Record) []finding {
	busiest := largest(rec.Client.BusyShare)
	if busiest <= results.MaxBusyShare || len(rec.Agents) > 0 {
		return nil
	}
	text := fmt.Sprintf("a worker of the load generator was busy %.0f %% of the time, more than %.0f %%", 100*busiest, 100*results.MaxBusyShare)
	if ServerWasFull(rec) {
		text = fmt.Sprintf("loadgen and the server were both at their limit, with a worker busy %.0f %% of the time", 100*busiest)
	}
	return []finding{delay(rec, "client_busy", results.ClientBound, "%s: %s", text, BusyAdvice(rec))}
}

// BusyAdvice says what to do about a worker that was busy almost all the time. Without a pipeline, a
// request costs it about as much as it costs a Redis; with 8, it has a fifth of its time left.
func BusyAdvice(rec *results.Record) string {
	const pipeline = "add --pipeline 8, which weighs commands more and the network less"
	waits := rec.Config.WaitTime != nil || iterationsOf(&rec.Totals).WaitSeconds > 0
	switch mayPipeline := rec.Totals.AtSaturation && rec.Config.Pipeline <= 1 && !waits && rec.Replay == nil; {
	case mayPipeline && ServerWasFull(rec):
		return pipeline
	case mayPipeline:
		return pipeline + ", or --threads where CPUs are free"
	}
	return "add --threads where CPUs are free, or lower the load"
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
func judgeStarved(rec *results.Record) []finding {
	seconds := rec.Totals.Seconds
	for i, cpu := range rec.Client.WorkerCPUSeconds {
		if i >= len(rec.Client.BusyShare) || seconds <= 0 || cpu <= 0 {
			continue
		}
		if busy, got := rec.Client.BusyShare[i], cpu/seconds; busy-got > starvedLimit {
			return []finding{delay(rec, "client_starved", results.ClientBound,
				"a worker of the load generator wanted to run %.0f %% of the time and got a CPU for %.0f %%: %s",
				100*busy, 100*got, cmp.Or(NoiseAdvice(rec), "give it a free CPU"+ifPinning(rec, " (%s)")))}
		}
	}
	return nil
}
