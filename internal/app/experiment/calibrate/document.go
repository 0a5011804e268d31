package calibrate

import (
	"fmt"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
)

var ceilingNotReached = notice.Define("ceiling_not_reached", notice.Warning)

// document describes the load generator's maximum rate and its own response
// times. path is the file in which they are saved, or "".
func document(c *results.CalibrationFile, path string) *human.Document {
	ceiling := human.Facts().Named(human.Summary)
	text := fmt.Sprintf("%s closed loop; %s requests per CPU second of its threads; the busiest was busy %s",
		human.Rate(c.CeilingPerSec), human.Number(c.PerCPUSecond), human.Percent(c.BusyShare))
	ceiling.Put(human.Shown("ceiling"), human.Shown(text).With("time", c.Measured).With("target", c.Machine).With("workload", c.Workload).
		With("nodes", c.Nodes).With("connections", c.Connections).With("pipeline", c.Pipeline).With("threads", c.Threads).
		With("ceiling_ops_per_s", c.CeilingPerSec).With("requests_per_cpu_s", c.PerCPUSecond).With("busy_share", c.BusyShare))
	floors := human.NewTable("floor at", "p50", "p99", "p99.9", "samples").Numbers(0).Named("floors")
	for _, f := range c.Floors {
		floors.Put(human.Value("target_rate_ops_per_s", f.RatePerSec, human.Rate), human.Value("p50_us", f.P50US, human.Micros),
			human.Value("p99_us", f.P99US, human.Micros), human.Value("p999_us", f.P999US, human.Micros), human.Value("samples", f.Samples, human.Count))
	}
	latency := human.Section{Title: "Latency that is the load generator's own", Table: floors}
	var notices notice.List
	if c.BusyShare < results.MaxBusyShare {
		notices.Addf(ceilingNotReached, "at the ceiling the client had time to spare: the responders or the machine were the limit; "+
			"it can go faster if the responders have their own CPUs")
	}
	if path != "" {
		latency.Notes = append(latency.Notes, human.Say("Saved as "+path)...)
	}
	return &human.Document{
		Title: fmt.Sprintf("the load generator by itself: %s, --driver %s, %s × pipeline %d, %s, %s that do nothing",
			c.Workload, c.Driver, human.Counted(c.Connections, "connection"), c.Pipeline, human.Counted(c.Threads, "thread"), human.Counted(c.Nodes, "responder")),
		Origin:   human.Origin{Subject: "loadgen on " + c.Machine, Time: c.Measured, Version: c.Tool},
		Notices:  notices,
		Sections: []human.Section{{Title: "Throughput", Table: ceiling}, latency},
	}
}
