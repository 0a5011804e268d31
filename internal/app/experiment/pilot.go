package experiment

import (
	"slices"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/results"
	"slotbench/results/assess"
)

// A pilot is a short closed loop before the runs of an experiment. It begins with the search
// of a single run for the connections that saturate its system.

// pilotDuration is the time for which a pilot measures the peak that it has found.
const pilotDuration = time.Second

// PilotLength returns the usual time of a run's pilot, without its launch and preload.
func PilotLength(s *run.Setup) time.Duration {
	return engine.DefaultProbe + s.System.ThreadRamp() + pilotDuration
}

// PilotFolder holds the records of pilots, within the folder of an experiment.
const PilotFolder = "pilots"

// SearchesConnections reports whether pilots choose the connections of runs that are compared.
func SearchesConnections(setups []*run.Setup) bool {
	return !slices.ContainsFunc(setups, func(s *run.Setup) bool { return !s.TakesConnections() })
}

// Pilot returns the pilot of a run. It keeps the run's connections unless searches is true.
func (spec RunSpec) Pilot(searches bool) RunSpec {
	o := spec.Options.ClosedLoop(pilotDuration, 0)
	o.Keep = o.Keep && o.KeyPrefix != nil // the first run must not meet the pilot's keys
	return RunSpec{Options: o, Folder: spec.Folder, Among: spec.Among, GoesOn: spec.GoesOn, Dataset: spec.Dataset, isPilot: true, searches: searches}
}

// EqualConnections returns the connections of the runs that follow some pilots, with what
// each pilot has shown. A pilot that is nil has failed, and its runs keep their connections.
func EqualConnections(pilots []*results.Record) []engine.Common {
	var searched []results.Config
	for _, pilot := range pilots {
		if pilot != nil {
			searched = append(searched, pilot.Config)
		}
	}
	connections := run.CommonConnections(searched)
	all := make([]engine.Common, len(pilots))
	for i, pilot := range pilots {
		if pilot == nil {
			continue
		}
		all[i] = engine.Common{Connections: connections, Refusals: engine.Refusals(pilot.Notices)}
		if limit := pilot.Totals.LimitedBy; assess.HadQueue(limit) || limit == results.LimitedByClient {
			all[i].PeakConnections = pilot.Config.Connections
			all[i].PeakPerSec = pilot.Totals.OpsPerSec
		}
	}
	return all
}
