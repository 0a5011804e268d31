package progress

import (
	"time"

	"slotbench/results"
	"slotbench/results/assess"
)

// interimVerdictAfter is how long a measurement must have run before its rate
// is judged. Before that, the first requests would have too much weight.
const interimVerdictAfter = time.Second

// InterimVerdict returns the verdict of the measurement so far, or "" if there is nothing to judge yet.
// Noise, events and service times are not known yet, and may explain what it finds.
func (s State) InterimVerdict() string {
	if s.Response == nil || s.Requests == 0 {
		return ""
	}
	seconds := s.Elapsed.Seconds()
	rec := &results.Record{
		Totals: results.Totals{
			Requests: s.Requests, Errors: s.Errors, Seconds: seconds, OpsPerSec: float64(s.Requests-s.Errors) / seconds,
			Response: results.Latency{P99: s.P99US},
		},
		Pacing: &results.Pacing{Error: results.Latency{P99: s.LagP99US}},
	}
	if s.Elapsed >= interimVerdictAfter {
		rec.Pacing.Offered = assess.FewestDue(s.OfferedPerSec, seconds)
		rec.Pacing.Sent = rec.Pacing.Offered
	}
	return assess.Run(rec).Verdict.Status
}

// Symptom says what InterimVerdict has found, in words that promise no final verdict, or returns "".
func (s State) Symptom() string {
	return map[string]string{results.ClientBound: "sending late", results.ShortOffered: "behind the rate"}[s.InterimVerdict()]
}
