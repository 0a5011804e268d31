package capacity

import (
	"slotbench/internal/app/experiment"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/text/storedline"
	"slotbench/results"
)

// upgrade derives what the report's file lacks if an older release has written it.
func (r *Report) upgrade(path string) error {
	var stored struct {
		experiment.Sentences
		Systems []experiment.Sentences `json:"systems"`
	}
	if err := rundir.ReadJSON(path, &stored); err != nil {
		return err
	}
	if !r.several {
		stored.Systems = []experiment.Sentences{stored.Sentences}
	}
	for i := range r.Systems {
		s := &r.Systems[i]
		s.Command = storedline.Rewrite(s.Command, 0)
		if s.Notices == nil {
			s.Notices = stored.Systems[i].Notices()
		}
		if s.IterationShare == 0 {
			s.SetIterationShare(countedIterationShare(s.Trials))
		}
	}
	return nil
}

// countedIterationShare returns the iterations for each request in the trials that passed. It stands for
// Capacity.IterationShare in older files, whose workloads had no conditional steps.
func countedIterationShare(trials []results.CapacityTrial) float64 {
	var iterations, requests int64
	for _, t := range trials {
		if t.Passed && t.Iterations != nil {
			iterations += t.Iterations.Count
			requests += t.Requests
		}
	}
	return float64(iterations) / float64(max(1, requests))
}
