package trend

import (
	"cmp"
	"slices"

	"slotbench/results"
)

// fillOlderFormat adds what older files lack. In them each run is a batch, and only VALID
// runs count.
func (s *Series) fillOlderFormat() {
	if s.Batches != nil {
		return
	}
	leftOut := make([]string, len(s.Runs))
	for i, run := range s.Runs {
		s.Batches = append(s.Batches, Batch{First: i, Last: i})
		if run.Verdict != results.Valid {
			leftOut[i] = "the run is " + run.Verdict
		}
	}
	for i := range s.Metrics {
		s.Metrics[i].LeftOut = leftOut
	}
}

// withCPUModels gives each run without a CPU model, as older ones on arm64 are, that of
// the next run on a machine like it. So an update of loadgen does not end a history.
func withCPUModels(members []member) []member {
	next := map[[2]string]string{}
	for _, m := range slices.Backward(members) {
		like := [2]string{m.key["CPUs"], m.key["architecture"]}
		next[like] = cmp.Or(m.key["CPU model"], next[like])
		m.key["CPU model"] = next[like]
	}
	return members
}
