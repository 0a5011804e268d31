package rehearse

import (
	"strings"

	"slotbench/internal/text/gate"
	"slotbench/results"
)

// GateMetrics holds what a gate can limit.
var GateMetrics = gate.Table{
	{Name: "migration", Unit: gate.Seconds, Synonyms: []string{"duration", "time"}},
	{Name: "pause", Unit: gate.Millis, Synonyms: []string{"downtime", "max"}},
	{Name: "p99", Unit: gate.Micros, Synonyms: []string{"during.p99"}},
	{Name: "skew", Unit: gate.Ratio, Synonyms: []string{"imbalance"}},
	{Name: "moved-slots", Unit: gate.Count},
	{Name: "moved-keys", Unit: gate.Count},
	{Name: "moved-bytes", Unit: gate.Bytes},
}

// prediction returns a metric of GateMetrics for a method. timed is false for a property of the plan.
func (r *Report) prediction(m *Method, metric string) (reading gate.Reading, timed bool) {
	switch metric {
	case "migration":
		reading.Value = m.Seconds
		if m.Seconds != nil && *m.SecondsLow < *m.SecondsHigh {
			reading.Interval = &gate.Interval{Low: *m.SecondsLow, High: *m.SecondsHigh}
		}
		return reading, true
	case "pause":
		if m.PauseSeconds != nil {
			reading.Value = new(*m.PauseSeconds * 1e3)
		}
	case "p99":
		reading.Value = m.P99DuringUS
	default:
		planned := map[string]float64{
			"skew": r.Imbalance, "moved-slots": float64(r.MovedSlots), "moved-keys": float64(r.MovedKeys), "moved-bytes": float64(r.MovedBytes),
		}
		return gate.Reading{Value: new(planned[metric])}, false
	}
	if m.Verdict == results.ClientBound {
		reading.Add(gate.NoFail("the load generator lagged, which may have broken the limit by itself"))
	}
	return reading, true
}

// judge returns the outcome of a gate for the recommended method.
func (r *Report) judge(g gate.Gate) gate.Result {
	m := r.recommended()
	reading, timed := r.prediction(m, g.Metric)
	for _, doubt := range r.doubts {
		switch text := "the report has doubts: " + strings.TrimSuffix(doubt.Text, "."); {
		case !doubt.Affects(g.Metric):
		case doubt.Code != disturbed.Code:
			reading.Add(gate.Void(text))
		case timed: // noise only adds time
			reading.Add(gate.MayBe(text, 0))
		}
	}
	if m.Error != "" || len(r.obstacles()) > 0 {
		reading.Add(gate.NoPass("the plan cannot be carried out as it is"))
	}
	return g.Judge(reading)
}
