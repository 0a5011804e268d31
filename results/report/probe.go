package report

import (
	"fmt"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// loadgenBusy explains a throughput that was measured above results.MaxBusyShare.
const loadgenBusy = "limited by the client's CPUs, so the server may handle more"

// hasPeak reports whether the run has probed the peak throughput.
func hasPeak(rec *results.Record) bool { return rec.Probe != nil && rec.Probe.OpsPerSec > 0 }

// nothingToQuote reports whether a run has no throughput to show. A faultless measurement that
// had too few requests for a rate leaves the peak standing.
func nothingToQuote(rec *results.Record) bool {
	const leastRequests = 100 // as for the rate of a measurement
	soundPeak := hasPeak(rec) && rec.Probe.Errors == 0 && rec.Probe.Requests >= leastRequests
	faultless := rec.Verdict.Status != results.Errors && rec.Totals.Requests > 0 && rec.Totals.Errors == 0 &&
		rec.Counters.Dispute(results.FigureRequests) == ""
	return rec.Verdict.NoClaim != "" && (!soundPeak || !faultless || rec.Totals.Requests >= leastRequests)
}

// clientsAndPipeline names the load for which the rate of a closed loop holds.
// Other clients or another pipeline get another rate from the same target.
func clientsAndPipeline(rec *results.Record) string {
	return fmt.Sprintf("%s, pipeline %d", human.Counted(rec.Config.Connections, "client"), max(1, rec.Config.Pipeline))
}

// peakText returns the throughput of a closed loop. It is only a lower bound if the
// load generator had no CPU time left.
func peakText(rate, busy float64) string {
	if busy > results.MaxBusyShare {
		return "at least " + human.Ops(rate)
	}
	return human.Ops(rate)
}

// probeText returns the peak throughput that a probe found, with its spread.
func probeText(p *results.Phase) string {
	return fmt.Sprintf("%s (%s)", peakText(p.OpsPerSec, p.BusyShare), spreadText(p))
}

// spreadText says how far the probe of another run may differ.
func spreadText(p *results.Phase) string {
	if p.HighPerSec == 0 {
		return "the spread between runs is unknown"
	}
	return fmt.Sprintf("a rerun may give %s to %s", human.Significant(p.LowPerSec, 2), human.Significant(p.HighPerSec, 2))
}
