package report

import (
	"fmt"

	"slotbench/internal/load/clients"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// keyResults returns the first lines of a summary: throughput, latency and errors.
// Below each measured number stands the load under which it was measured.
func keyResults(rec *results.Record) []human.Line {
	t := rec.Totals
	if t.Requests == 0 {
		return human.Say(answerText(rec))
	}
	lines := throughputLines(rec)
	if t.Response.Count == 0 {
		lines = append(lines, human.Say("Latency: no request was answered")...)
	} else {
		lines = append(lines, human.Line{Text: "Latency: " + percentilesText(t.Response), Tone: human.Strong})
		lines = append(lines, human.Remark(latencyLoadText(rec)))
		if t.Response.LowerBounds > 0 {
			lines = append(lines, human.Remark("≥ marks a lower bound: "+human.Counted(t.AtLeast, "request")+" got no reply"))
		}
		if doubt := latencyDoubt(rec); doubt != "" {
			lines = append(lines, human.Remark(doubt))
		}
	}
	errors := fmt.Sprintf("Errors: %s of %s", human.Count(t.Errors), human.Counted(t.Requests, "request"))
	if !closedLoop(rec) && hasPeak(rec) { // the requests of the probe are not among them
		errors += " in " + human.Seconds(t.Window())
	}
	if t.Errors > 0 {
		errors += " (" + errorKindsText(t) + ")"
	}
	return append(lines, human.Line{Text: errors, Tone: human.Strong})
}

// throughputLines returns the peak throughput if the run has probed it, or else the
// throughput of the measurement.
func throughputLines(rec *results.Record) []human.Line {
	t := rec.Totals
	lines := func(result, how string) []human.Line {
		return []human.Line{{Text: result, Tone: human.Strong}, human.Remark(how)}
	}
	switch {
	case nothingToQuote(rec):
		return lines("Throughput: none to quote", rec.Verdict.NoClaim)
	case closedLoop(rec):
		busy := busiest(rec.Client.BusyShare)
		return lines("Throughput: "+peakText(t.OpsPerSec, busy), closedLoopText(rec, t.Window(), busy, t.LimitedBy))
	case hasPeak(rec):
		return lines("Peak throughput: "+probeText(rec.Probe), closedLoopText(rec, rec.Probe.Seconds, rec.Probe.BusyShare, rec.Probe.LimitedBy))
	}
	result := "Throughput: " + human.Ops(t.OpsPerSec)
	if hasTargetRate(rec) {
		result += " at " + targetRateText(rec)
	}
	return lines(result, fmt.Sprintf("measured for %s (open loop): %s", human.Seconds(t.Window()), clientsAndPipeline(rec)))
}

// closedLoopText says how the throughput of a closed loop was measured, and what limited it.
// Older records have only busy, the utilization of the load generator.
func closedLoopText(rec *results.Record, seconds, busy float64, limit string) string {
	text := fmt.Sprintf("measured for %s at full speed (closed loop): %s", human.Seconds(seconds), clientsAndPipeline(rec))
	switch {
	case limit == results.LimitedByClient || busy > results.MaxBusyShare:
		text += "; " + loadgenBusy
	case limit != "":
		text += "; limited by the " + human.Clean(limit)
	}
	return text
}

func percentilesText(l results.Latency) string {
	return fmt.Sprintf("p50 %s, p99 %s, p99.9 %s, max %s", latencyText(l, l.P50), latencyText(l, l.P99), latencyText(l, l.P999), latencyText(l, l.Max))
}

// latencyLoadText says under which load the latency was measured.
func latencyLoadText(rec *results.Record) string {
	t := rec.Totals
	switch {
	case closedLoop(rec):
		return "at saturation, where requests queue; for a normal load, set " + rateFlag(rec)
	case rec.Pacing != nil && rec.Pacing.Postponed > 0:
		return "measured from the actual send time while the target held the load back"
	case !hasTargetRate(rec) || !hasPeak(rec) && rec.Verdict.NoClaim == "": // the line of the throughput has the rate
		return "measured from each request's scheduled send time"
	}
	text := "measured at " + targetRateText(rec)
	if share := shareOfPeak(rec); share != "" && rec.Verdict.NoClaim == "" {
		text += " (" + share + ")"
	}
	if rec.Verdict.NoClaim == "" && succeededShare(rec) < minSucceededShare {
		text += "; only " + human.Ops(t.OpsPerSec) + " succeeded"
	}
	return text
}

// hasTargetRate reports whether the run scheduled requests at a rate.
func hasTargetRate(rec *results.Record) bool { return rec.Pacing != nil && rec.Pacing.Offered > 0 }

// targetRateText returns the target rate of a run that has one.
func targetRateText(rec *results.Record) string {
	if len(rec.Phases) > 0 {
		return "a mean target rate of " + human.Ops(rec.Pacing.OfferedPerSec)
	}
	return "a target rate of " + human.Ops(rec.Pacing.OfferedPerSec)
}

// succeededShare returns the share of the scheduled requests that succeeded, in a run
// that has a target rate.
func succeededShare(rec *results.Record) float64 {
	return float64(rec.Totals.Succeeded-rec.Totals.Late) / float64(rec.Pacing.Offered)
}

// shareOfPeak returns the target rate as a share of the peak throughput, or "" if the
// run has not probed that.
func shareOfPeak(rec *results.Record) string {
	if !hasPeak(rec) {
		return ""
	}
	return fmt.Sprintf("%.0f %% of the peak", 100*rec.Pacing.OfferedPerSec/rec.Probe.OpsPerSec)
}

// latencyDoubt says how much of the p99 is not the server's. It returns "" if no
// noise or delay of the load generator has raised it.
func latencyDoubt(rec *results.Record) string {
	t, p := rec.Totals, rec.Pacing
	switch {
	case closedLoop(rec):
	case disturbed(rec):
		return undisturbedSentence(rec)
	case p != nil && p.Error.P99 > results.LagLimitMicros(t.Response.P99):
		return "loadgen sent some requests late; without that delay, p99 is " + latencyText(t.Service, t.Service.P99)
	case p != nil && min(p.Wait.P99, t.Response.P99-t.Service.P99) > results.LagLimitMicros(t.Response.P99) && t.Service.P99 <= clients.UnqueuedRatio*t.Service.Min:
		return "requests waited for a connection (--connections); without that, p99 is " + latencyText(t.Service, t.Service.P99)
	}
	return ""
}
