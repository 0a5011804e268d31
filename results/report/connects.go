package report

import (
	"fmt"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// connectsSentence describes the connections that a run with churn has opened. The
// record must have Client.Connects.
func connectsSentence(rec *results.Record) string {
	took := *rec.Client.Connects
	if took.Count == 0 {
		return "no connection was opened in the measurement"
	}
	text := fmt.Sprintf("each took %s (p50), %s (p99)", latencyText(took, took.P50), latencyText(took, took.P99))
	if c := rec.Counters; c != nil && c.Connections != nil {
		text += "; the servers counted " + human.Count(*c.Connections)
	}
	return text
}
