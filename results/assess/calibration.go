package assess

import (
	"slotbench/internal/text/human"
	"slotbench/results"
)

const (
	harnessShareLimit    = 0.5 // largest share of the response p99 that the load generator itself may cause
	headroomLimit        = 1.1 // smallest ratio of its highest rate to the throughput
	nearCeilingBusyShare = 0.7 // least utilisation of a worker near that rate
)

// judgeCalibration compares the run with the limits of the load generator itself on
// this machine. A calibration describes the day on which it was made, so it counts
// only where the run's own evidence agrees with it.
func judgeCalibration(rec *results.Record) []finding {
	c := rec.Calibration
	if c == nil || c.Differs != "" || c.Contradicted != "" {
		return nil
	}
	var reasons []finding
	if c.HarnessShare != nil && *c.HarnessShare > harnessShareLimit && mostlyLag(rec) {
		reasons = append(reasons, delay(rec, "calibrated_floor", results.ClientBound,
			"%.0f %% of the p99 latency comes from the load generator and its machine: against a responder that does nothing it is %s at %.0f ops/s (%s)",
			100**c.HarnessShare, human.Micros(c.FloorP99US), c.FloorRate, c.Source()))
	}
	idle := len(rec.Client.BusyShare) > 0 && largest(rec.Client.BusyShare) < nearCeilingBusyShare
	if c.Headroom > 0 && c.Headroom < headroomLimit && !idle {
		reasons = append(reasons, delay(rec, "calibrated_ceiling", results.ClientBound,
			"the load generator can send about %.0f ops/s at most, and sent %.0f (%s): add --threads where CPUs are free",
			c.CeilingPerSec, c.CeilingPerSec/c.Headroom, c.Source()))
	}
	return reasons
}

// mostlyLag reports whether the run leaves room for the load generator as the main
// cause of its p99: neither the service time nor the wait for a connection is.
func mostlyLag(rec *results.Record) bool {
	return !mostlyService(&rec.Totals) && (rec.Pacing == nil || rec.Pacing.Wait.P99 <= rec.Pacing.Error.P99)
}
