package report

import (
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// maxAgentsShown limits how many machines the table shows. The record lists all
// of them.
const maxAgentsShown = 64

// agentsSection describes the load that each machine sent. It is empty if one
// process sent the whole load.
func agentsSection(rec *results.Record) human.Section {
	if len(rec.Agents) == 0 {
		return human.Section{}
	}
	t := human.NewTable("agent", "sent", "rate", "p99", "own lag p99", "busiest thread", "CPU", "network out", "in", "clock ±").Names(0).Named("agents")
	var lost []human.Line
	for _, a := range rec.Agents {
		l := a.Load
		t.Put(human.Text("name", a.Name), human.Value("requests", l.Sent, human.Count), human.Value("throughput_ops_per_s", l.OpsPerSec, human.Rate),
			human.Value("p99_us", l.ResponseP99US, human.Micros), human.OptionalValue("lag_p99_us", tables.If(l.Offered > 0, l.LagP99US), human.Micros),
			human.Value("busy_share", busiest(l.BusyShare), human.Percent), human.Value("cpu_s", l.CPUSeconds, human.Seconds),
			human.Value("out_bytes", l.BytesOut, human.Bytes), human.Value("in_bytes", l.BytesIn, human.Bytes),
			human.Value("clock_error_us", a.ClockErrorMicros, human.Micros))
		if a.Lost != "" {
			lost = append(lost, human.Line{Text: a.Lost, Tone: human.Bad})
		}
	}
	return human.Section{ID: sectionAgents, Title: "Agents", Table: firstRows(maxAgentsShown, t), Notes: lost}
}
