package report

import (
	"fmt"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// clientsAndPipeline names the load for which the rate of a closed loop holds.
// Other clients or another pipeline get another rate from the same target.
func clientsAndPipeline(rec *results.Record) string {
	return fmt.Sprintf("%s at pipeline %d", human.Counted(rec.Config.Connections, "client"), max(1, rec.Config.Pipeline))
}

// probeText returns the capacity that the probe found, as a range if the record
// has one, and the load for which it holds.
func probeText(rec *results.Record) string {
	p := rec.Probe
	rate := capacityText(p.OpsPerSec, p.BusyShare)
	if p.HighPerSec > 0 {
		rate = fmt.Sprintf("%s to %s requests", human.Significant(p.LowPerSec, 2), human.Significant(p.HighPerSec, 2))
		if p.BusyShare > maxClientBusyShare {
			rate = "at least " + rate
		}
	}
	return fmt.Sprintf("%s a second from %s", rate, clientsAndPipeline(rec))
}

// spreadText says how far the probe of another run may differ.
func spreadText(p *results.Phase) string {
	text := "a probe of " + human.Seconds(p.Seconds)
	if p.HighPerSec == 0 {
		return text + ", whose spread is unknown"
	}
	return fmt.Sprintf("%s; expect %s to %s from the next", text, human.Significant(p.LowPerSec, 2), human.Significant(p.HighPerSec, 2))
}
