package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// clientSection describes how much of its machine the load generator used, and
// how late it sent requests. If it lacked CPU time, the results describe the
// load generator instead of the system under test.
func clientSection(rec *results.Record) human.Section {
	t := human.Facts()
	t.Add("load", loadText(rec)+"; "+configText(rec))
	if n := rec.Client.Connections; n != nil {
		text := fmt.Sprintf("%s at once, for %s", human.Counted(*n, "connection"), human.Counted(rec.Config.Connections, "client"))
		if d := rec.Client.Dropped; d != nil && *d > 0 {
			text += fmt.Sprintf("; %s ended during the measurement", human.Count(*d))
		}
		t.Add("connections", text)
	}
	if p := rec.Pacing; p != nil {
		t.Add("sent", fmt.Sprintf("%s due, %s sent, %s not sent", human.Count(p.Offered), human.Count(p.Sent), human.Count(p.Unsent)))
		late := fmt.Sprintf("requests were late by %s (p50), %s (p99), then waited %s (p99) for a connection",
			latencyText(p.Error, p.Error.P50), latencyText(p.Error, p.Error.P99), latencyText(p.Wait, p.Wait.P99))
		if p.Spinning {
			late += "; spinning"
		}
		t.Add("pacing", late)
	}
	if text := meanPartsText(rec); text != "" {
		t.Add("mean response", text)
	}
	switch r := rec.Totals.Redirects; {
	case r == nil && rec.Totals.Requests > 0:
		t.Add("redirects", "hidden by the driver")
	case r != nil && r.Requests > 0:
		t.Add("redirects", redirectsText(r))
	}
	c := rec.Client
	if c.CPUSeconds > 0 {
		text := fmt.Sprintf("%s, %s requests per CPU second", human.Seconds(c.CPUSeconds), human.Number(c.RequestsPerCPUSecond))
		if len(c.BusyShare) > 0 {
			busy := lists.Map(c.BusyShare[:min(maxExamples, len(c.BusyShare))], human.Percent)
			text += "; busy " + strings.Join(busy, ", ")
		}
		t.Add("CPU", text)
	}
	if c.RSSBytes > 0 {
		t.Add("memory", fmt.Sprintf("%s; %s, the longest pause %s",
			human.Bytes(c.RSSBytes), human.Counted(c.GCCycles, "garbage collection"), human.Micros(c.GCPauseMaxUS)))
	}
	addLibrary(t, rec.Library)
	if text := calibrationText(rec.Calibration); text != "" {
		t.Add("calibration", text)
	}
	t.Add("machine", machineText(rec.Environment))
	return human.Section{ID: sectionClient, Title: "Load generator", Table: t}
}

func configText(rec *results.Record) string {
	c := rec.Config
	text := fmt.Sprintf("%s driver, %s", c.Driver, human.Counted(c.Threads, "thread"))
	if rec.Replay == nil { // the keys come from the trace
		text += ", " + human.Counted(c.Keys, "key")
	}
	text += fmt.Sprintf(", seed %d", c.Seed)
	if c.WarmupSeconds > 0 {
		text += fmt.Sprintf(", after a warm-up of %s", human.Seconds(c.WarmupSeconds))
	}
	return text
}

func machineText(e results.Environment) string {
	parts := []string{strings.TrimSpace(fmt.Sprintf("%s %s", human.Counted(e.CPUs, "CPU"), e.CPUModel)), e.OS + "/" + e.Arch}
	if e.SharedHost {
		parts = append(parts, "shared with the servers")
	}
	if e.StealShare > 0 {
		parts = append(parts, human.Percent(e.StealShare)+" steal time")
	}
	if e.CPUQuota > 0 {
		parts = append(parts, fmt.Sprintf("a CPU quota of %.3g, which held threads back for %s", e.CPUQuota, human.Seconds(e.ThrottledSeconds)))
	}
	if e.OthersShare > 0 {
		parts = append(parts, "other processes used "+human.Percent(e.OthersShare)+" of its CPU time")
	}
	if e.PressureShare > 0 {
		parts = append(parts, "tasks waited for a CPU "+human.Percent(e.PressureShare)+" of the time")
	}
	return strings.Join(parts, ", ")
}

// checksSection lists lost and duplicated keys, the warnings, the notes, and the
// path of the record.
func checksSection(rec *results.Record, o Options) human.Section {
	s := human.Section{Title: "Remarks"}
	for _, level := range []string{results.LevelWarning, results.LevelNote} {
		for _, c := range rec.Checks {
			if c.Level == level {
				s.Notes = append(s.Notes, remark(level, c.Text))
			}
		}
	}
	if n := rec.Integrity; n != nil && len(n.Examples) > 0 {
		s.Notes = slices.Insert(s.Notes, 0, human.Item("lost or doubled: "+strings.Join(n.Examples[:min(maxExamples, len(n.Examples))], ", ")))
	}
	s.Notes = append(atMost(maxChecks, s.Notes, "remark"), pathLines(o)...)
	return s
}

// remark returns an item marked with its importance.
func remark(level, text string) human.Line {
	line := human.Item(level + ": " + text)
	if level == results.LevelWarning {
		line.Tone = human.Fair
	}
	return line
}

// addLibrary adds rows about the requests of a client library, and about its own
// limits.
func addLibrary(t *human.Table, l *results.Library) {
	if l == nil {
		return
	}
	text := fmt.Sprintf("%s on %s", human.Clean(l.Version), human.Clean(l.Runtime))
	if len(l.BusyShare) > 0 {
		text += ", " + human.Counted(len(l.BusyShare), "process")
	}
	if l.CPUPerRequest != nil {
		text += fmt.Sprintf(": %s of CPU time per request", human.Micros(*l.CPUPerRequest))
	}
	if l.Repeated != nil && *l.Repeated > 0 {
		text += fmt.Sprintf("; it resent %s", human.Counted(*l.Repeated, "command"))
	}
	t.Add("library", text)
	var parts []string
	for _, part := range []struct {
		name string
		took results.Latency
	}{{"called", l.Taken}, {"written", l.Written}, {"answered", l.Answered}, {"delivered", l.Delivered}} {
		if part.took.Count > 0 {
			parts = append(parts, fmt.Sprintf("%s after %s (p99 %s)", part.name, human.Micros(part.took.P50), human.Micros(part.took.P99)))
		}
	}
	t.Add("request", "due, "+strings.Join(parts, ", "))
	if own := l.Own; own != nil {
		t.Add("library alone", fmt.Sprintf("with a server that does no work: at most %s; at %s p50 %s, p99 %s",
			human.Rate(own.CeilingPerSec), human.Rate(own.RatePerSec), human.Micros(own.P50US), human.Micros(own.P99US)))
	}
}

// busyAtCeiling is the utilization at or above which the load generator counts
// as the bottleneck of a calibration.
const busyAtCeiling = 0.9

// CalibrationFile writes the load generator's maximum rate and its own response
// times.
func CalibrationFile(w io.Writer, c *results.CalibrationFile, o Options) error {
	ceiling := human.Facts()
	ceiling.Add("ceiling", fmt.Sprintf("%s closed loop; %s requests per CPU second of its threads; the busiest was busy %s",
		human.Rate(c.CeilingPerSec), human.Number(c.PerCPUSecond), human.Percent(c.BusyShare)))
	floors := human.NewTable("floor at", "p50", "p99", "p99.9", "samples").Numbers(0)
	for _, f := range c.Floors {
		floors.Add(human.Rate(f.RatePerSec), human.Micros(f.P50US), human.Micros(f.P99US), human.Micros(f.P999US), human.Count(f.Samples))
	}
	latency := human.Section{Title: "Latency that is the load generator's own", Table: floors}
	if c.BusyShare < busyAtCeiling {
		latency.Notes = append(latency.Notes, human.Item("at the ceiling the client had time to spare: the responders or the machine were the limit; it can go faster if the responders have their own CPUs"))
	}
	if o.Path != "" {
		latency.Notes = append(latency.Notes, human.Say("Saved as "+o.Path)...)
	}
	doc := human.Document{
		Title: fmt.Sprintf("the load generator by itself: %s, %s driver, %s × pipeline %d, %s, %s that do nothing",
			c.Workload, c.Driver, human.Counted(c.Connections, "connection"), c.Pipeline, human.Counted(c.Threads, "thread"), human.Counted(c.Nodes, "responder")),
		Sections: []human.Section{{Title: "Throughput", Table: ceiling}, latency},
	}
	return doc.Terminal(w, o.style())
}

// calibrationText describes how much the load generator itself contributes to a
// run's figures. It returns "" if that is unknown.
func calibrationText(c *results.Calibration) string {
	if c == nil {
		return ""
	}
	text := fmt.Sprintf("headroom %s: the ceiling is %s", human.Ratio(c.Headroom)+"×", human.Rate(c.CeilingPerSec))
	if c.HarnessShare != nil {
		text = fmt.Sprintf("%s of the response p99 is the load generator's own (floor %s at %s); ", human.Percent(*c.HarnessShare), human.Micros(c.FloorP99US), human.Rate(c.FloorRate)) + text
	}
	if c.Differs != "" {
		text += "; approximate: calibrated with a different " + c.Differs
	}
	return text
}

// maxAgentsShown limits how many machines the table shows. The record lists all
// of them.
const maxAgentsShown = 64

// agentsSection describes the load that each machine sent. It is empty if one
// process sent the whole load.
func agentsSection(rec *results.Record) human.Section {
	if len(rec.Agents) == 0 {
		return human.Section{}
	}
	t := human.NewTable("agent", "sent", "rate", "p99", "own lag p99", "busiest thread", "CPU", "network out", "in", "clock ±").Names(0).Numbers(1, 2, 3, 4, 5, 6, 7, 8, 9)
	var lost []human.Line
	for _, a := range rec.Agents[:min(len(rec.Agents), maxAgentsShown)] {
		l, lag := a.Load, human.None
		if l.Offered > 0 {
			lag = human.Micros(l.LagP99US)
		}
		t.Add(a.Name, human.Count(l.Sent), human.Rate(l.OpsPerSec), human.Micros(l.ResponseP99US), lag, human.Percent(busiest(l.BusyShare)),
			human.Seconds(l.CPUSeconds), human.Bytes(l.BytesOut), human.Bytes(l.BytesIn), human.Micros(a.ClockErrorMicros))
		if a.Lost != "" {
			lost = append(lost, human.Line{Text: a.Lost, Tone: human.Bad})
		}
	}
	return human.Section{ID: sectionAgents, Title: "Agents", Table: t, Notes: lost}
}

// busiest returns the largest of the workers' busy shares, or 0 if there are
// none.
func busiest(shares []float64) float64 { return slices.Max(append([]float64{0}, shares...)) }
