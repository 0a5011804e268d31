package engine

import (
	"context"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/clients"
)

// Common holds what an experiment has chosen for all systems that it compares, and what
// the pilot of one of them has shown. The zero value chooses nothing.
type Common struct {
	Connections int `json:"connections,omitempty"`
	// PerSec replaces the rate that a run would derive from its own peak.
	PerSec float64 `json:"rate_per_sec,omitempty"`

	// PeakConnections gave the pilot PeakPerSec, and more would have gained nothing. Both
	// are 0 if the pilot did not get so far.
	PeakConnections int     `json:"peak_connections,omitempty"`
	PeakPerSec      float64 `json:"peak_per_sec,omitempty"`
	// Refusals holds the pilot's notices about connections that the system did not take.
	Refusals notice.List `json:"refusals,omitempty"`
}

// fromPilots is the record's RateFrom value for Common.PerSec.
const fromPilots = "chosen for all runs"

// saturates reports whether the pilot has shown that a closed loop needs no more connections.
func (c *Common) saturates(step clients.Step) bool {
	return c.PeakConnections > 0 && (step.Connections >= c.PeakConnections || step.Reaches(c.PeakPerSec))
}

// settleCommon waits for a reply on each connection of a closed loop, if pilots chose their
// number. A proxy may take longer to accept so many than a slice or a short warm-up lasts.
func (e *engine) settleCommon(ctx context.Context, connections int) (err error) {
	if e.Common.Connections > 0 && e.shape.closed && e.ConnectRamp == 0 {
		_, err = (&peakSearch{engine: e}).settle(ctx, connections)
	}
	return err
}
