package report

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// latencySection shows response and service times side by side. A response time
// begins when the request was due, and a service time when it was sent.
func latencySection(rec *results.Record) human.Section {
	t := human.NewTable("", "mean", "p50", "p90", "p99", "p99.9", "max", "samples").Named("latency")
	add := func(name string, l results.Latency) {
		times := tables.CellsIf(l.Count > 0, human.Shown(atLeastIf(l.LowerBounds > 0, human.Micros(l.Mean))).With("mean_us", l.Mean),
			latencyCell("p50_us", l, l.P50), latencyCell("p90_us", l, l.P90), latencyCell("p99_us", l, l.P99),
			latencyCell("p999_us", l, l.P999), latencyCell("max_us", l, l.Max))
		samples := human.Value("samples", l.Count, human.Count).With("lower_bounds_from_us", tables.If(l.LowerBounds > 0, l.LowerBounds))
		t.Put(slices.Concat([]human.Cell{human.Text("latency", name)}, times, []human.Cell{samples})...)
	}
	add("response", rec.Totals.Response)
	if disturbed(rec) {
		add("without noise", rec.Undisturbed.Response)
	}
	add("service", rec.Totals.Service)
	if r := rec.Totals.Redirected; r != nil && r.Count > 0 {
		add("redirected", *r)
	}
	title := "Latency (response: from the scheduled send time; service: from the actual one)"
	if closedLoop(rec) {
		title = "Latency in a closed loop (response: from when a client was free)"
	}
	return human.Section{ID: sectionLatency, Title: title, Table: t}
}

func operationsSection(rec *results.Record) human.Section {
	t := human.NewTable("", "requests", "errors", "misses", "ops/s", "response p50", "p99", "service p50", "p99")
	all := rec.Operations
	for _, op := range busiestOperations(all, maxOperations) {
		t.Add(op.Name, human.Count(op.Requests), human.Count(op.Errors), human.Count(op.Misses), human.Number(op.OpsPerSec),
			latencyText(op.Response, op.Response.P50), latencyText(op.Response, op.Response.P99),
			latencyText(op.Service, op.Service.P50), latencyText(op.Service, op.Service.P99))
	}
	return human.Section{ID: sectionOperations, Title: "Operations", Table: t, Notes: more(maxOperations, len(all), "operation")}
}

// maxPhases limits how many phases the table shows.
const maxPhases = 24

// phasesSection returns a table with a row for each phase of the measurement.
func phasesSection(rec *results.Record) human.Section {
	all := rec.Phases
	if len(all) == 0 || rec.Replay != nil { // a replay is a single phase with its own section
		return human.Section{}
	}
	t := human.NewTable("", "from … to", "target rate", "succeeded", "errors", "response p50", "p99", "p99.9", "max", "service p99", "steady",
		"iterations", "iteration p99", "hit ratio").Texts(1)
	for _, p := range all {
		response := p.Totals.Response
		iterationRate, iterationP99 := phaseIterationCells(p)
		t.Put(human.Text("phase", phaseName(p)),
			human.Shown(fmt.Sprintf("%.1f … %.1f s", p.StartSeconds, p.EndSeconds)).With("at_s", p.StartSeconds).With("until_s", p.EndSeconds),
			human.Shown(offeredText(p)).With("target_rate_ops_per_s", p.TargetPerSec),
			phaseRateCell(rec, p), human.Value("errors", p.Totals.Errors, human.Count),
			latencyCell("p50_us", response, response.P50), latencyCell("p99_us", response, response.P99),
			latencyCell("p999_us", response, response.P999), latencyCell("max_us", response, response.Max),
			latencyCell("service_p99_us", p.Totals.Service, p.Totals.Service.P99),
			human.Shown(steadyText(p.Steadiness)).With("steady", tables.If(p.Steadiness != nil, orZero(p.Steadiness).Steady)),
			iterationRate, iterationP99, phaseHitsCell(rec, p))
	}
	t = firstRows(maxPhases, t.Named("phases").WithoutEmpty())
	return human.Section{ID: sectionPhases, Title: "Phases (each begins when the previous phase is answered)", Table: t,
		Notes: append(more(maxPhases, len(all), "phase"), conditionalNotes(rec)...)}
}

// phaseRateCell returns the rate that a phase has achieved, in the unit of its target. CSV also has all requests.
func phaseRateCell(rec *results.Record, p results.MeasuredPhase) human.Cell {
	cell := human.Shown(human.Rate(p.Totals.CountedPerSec())).With("throughput_ops_per_s", p.Totals.OpsPerSec)
	if rec.Totals.ConditionalPerSec() > 0 {
		return cell.With("conditional_ops_per_s", p.Totals.ConditionalPerSec())
	}
	return cell
}

// phaseHitsCell returns the hit ratio of a phase. It is blank if the run has none, which the servers may have disputed.
func phaseHitsCell(rec *results.Record, p results.MeasuredPhase) human.Cell {
	if rec.Totals.HitRatio == nil {
		return human.Cell{}
	}
	return human.OptionalValue("hit_share", p.Totals.HitRatio, human.Percent)
}

// phaseIterationCells returns the figures of a phase's iterations. They are blank if the workload has none.
func phaseIterationCells(p results.MeasuredPhase) (rate, p99 human.Cell) {
	if p.Totals.Iterations == nil {
		return human.Cell{}, human.Cell{}
	}
	all := p.Totals.Iterations.All
	return human.Value("iterations_per_s", all.PerSec, human.Rate), latencyCell("iteration_p99_us", all.Duration, all.Duration.P99)
}

func phaseName(p results.MeasuredPhase) string {
	if p.Name == p.Kind {
		return p.Name
	}
	return p.Name + " (" + p.Kind + ")"
}

// offeredText returns a phase's mean rate, and the lowest and highest rate if
// they differ.
func offeredText(p results.MeasuredPhase) string {
	if p.LowPerSec == p.HighPerSec {
		return human.Rate(p.TargetPerSec)
	}
	return fmt.Sprintf("%s (%s … %s)", human.Rate(p.TargetPerSec), human.Number(p.LowPerSec), human.Number(p.HighPerSec))
}

func steadyText(s *results.Steadiness) string {
	switch {
	case s == nil:
		return human.None
	case s.Steady:
		return "yes"
	}
	return "no"
}

// maxDeliveries limits how many groups of receivers the table shows.
const maxDeliveries = 12

// deliveriesSection compares the messages that receivers got with those that
// were sent.
func deliveriesSection(rec *results.Record) human.Section {
	t := human.NewTable("", "receivers", "messages", "delivered", "lost", "rate", "response p50", "p99", "delay p50", "delay p99")
	all := rec.Deliveries
	if len(all) == 0 {
		return human.Section{}
	}
	s := human.Section{ID: sectionDeliveries, Title: "Deliveries"}
	for i, d := range all {
		t.Put(human.Text("name", d.Name), human.Value("receivers", d.Receivers, human.Count), human.Value("messages", d.Published, human.Count),
			human.Value("delivered", d.Delivered, human.Count), human.OptionalValue("lost", d.Lost, human.Count),
			human.Value("delivered_per_s", d.PerSec, human.Rate),
			latencyCell("p50_us", d.Response, d.Response.P50), latencyCell("p99_us", d.Response, d.Response.P99),
			latencyCell("delay_p50_us", d.Delay, d.Delay.P50), latencyCell("delay_p99_us", d.Delay, d.Delay.P99))
		if i >= maxDeliveries {
			continue
		}
		source := "channel"
		if d.Group != nil {
			source = "stream"
			s.Notes = append(s.Notes, human.Item(groupText(d)))
		}
		if d.Reconnects+d.Moved+d.Extra+d.Errors > 0 {
			s.Notes = append(s.Notes, human.Item(fmt.Sprintf("%s: %s, %s followed to another node, %s, %s beyond the expected", d.Name,
				human.Counted(d.Reconnects, "reconnection"), human.Counted(d.Moved, source), human.Counted(d.Errors, "error"), human.Counted(d.Extra, "receipt"))))
		}
	}
	s.Table = firstRows(maxDeliveries, t.Named("deliveries"))
	s.Notes = append(s.Notes, human.Item("response: from a message's scheduled send time until its receiver had read it; delay: from when it was written"))
	s.Notes = append(s.Notes, more(maxDeliveries, len(all), "group of receivers")...)
	return s
}

// groupText returns the figures that only a consumer group has.
func groupText(d results.Delivery) string {
	end := "an unknown number"
	if d.Group.LagEnd != nil {
		end = human.Count(*d.Group.LagEnd)
	}
	return fmt.Sprintf("%s: %s entries acknowledged; at most %s were waiting at once, %s at the end",
		d.Name, human.Count(d.Group.Acknowledged), human.Count(d.Group.LagMax), end)
}

func deliveriesFigure(rec *results.Record) *figure {
	all := lists.Map(rec.Deliveries, func(d results.Delivery) namedHistogram { return named(d.Name, d.DelayHDR) })
	return percentileFigure("deliveries", "Delivery delay", "Delay from writing a message to receiving it, by percentile, with a line for each group of receivers.", all)
}
