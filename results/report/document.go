package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/overtime"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// Limits on how many rows of a long list are shown. The record has all rows.
const (
	maxNodes      = 12
	maxOperations = 12
	maxMigrations = 3
	maxExamples   = 5
	maxKinds      = 6
)

// The IDs of sections. They place a picture in its section.
const (
	sectionErrors      = "errors"
	sectionLatency     = "latency"
	sectionDiagnosis   = "diagnosis"
	sectionPhases      = "phases"
	sectionOperations  = "operations"
	sectionDeliveries  = "deliveries"
	sectionNodes       = "nodes"
	sectionSkew        = "skew"
	sectionCertificate = "certificate"
	sectionClient      = "client"
	sectionAgents      = "agents"
	sectionSides       = "sides"
)

// runDocument returns the whole report of a run, the most important part first.
func runDocument(rec *results.Record, o Options) *human.Document {
	h := runHeadline(rec)
	news, repeats := h.splitNotices(listedNotices(rec))
	doc := &human.Document{Title: runTitle(rec), Origin: tables.Origin(rec), Notices: news, Commands: tables.Commands(rec)}
	doc.Sections = append(h.sections(o.Width, whole),
		errorsSection(rec, maxExamples),
		h.hints(),
		h.iterationsSection(),
		h.columns[0].commandsSection(),
		h.outcomesSection(),
		departuresSection(rec, false),
		h.gatesSection(rec.Gates),
		human.Section{Notes: human.Say(setupTexts(rec)...)},
		h.verdict.Details(repeats),
		phasesSection(rec),
		replaySection(rec),
		latencySection(rec))
	if rec.Unfinished {
		return doc
	}
	doc.Sections = append(doc.Sections, DiagnosisSections(rec.Diagnosis)...)
	doc.Sections = append(doc.Sections,
		remediesSection(rec.Diagnosis),
		operationsSection(rec),
		deliveriesSection(rec),
		nodesSection(rec),
		replicasSection(rec),
		overtime.Nodes(rec.NodeSeries, overtime.RolesIn(rec)),
		eventsSection(rec),
		stagesSection(rec))
	doc.Sections = append(doc.Sections, migrationSections(rec, o.Width)...)
	doc.Sections = append(doc.Sections,
		skewSection(rec),
		imitationSection(rec),
		certificateSection(rec),
		clientSection(rec),
		agentsSection(rec),
		human.Section{Notes: pathLines(o)})
	return doc
}

// more returns a line that says how many elements of a list are omitted, or nil
// if none are.
func more(shown, all int, thing string) []human.Line {
	if all <= shown {
		return nil
	}
	return human.Say("… and " + human.Counted(all-shown, thing) + " more in the record")
}

// atMost truncates lines to the given limit. If it omits any, it appends a line
// that says how many.
func atMost(most int, lines []human.Line, thing string) []human.Line {
	return append(lines[:min(most, len(lines))], more(most, len(lines), thing)...)
}

// runTitle returns the workload and the target of the run.
func runTitle(rec *results.Record) string { return rec.Name + " on " + targetText(rec) }

func targetText(rec *results.Record) string {
	t := rec.Target
	how := "existing"
	if t.Launched {
		how = "local"
	}
	product := tables.TargetName(t)
	if product == "" {
		return rec.Config.Target
	}
	nodes := rec.NodesAtStart()
	switch {
	case t.Mode == "cluster":
		return fmt.Sprintf("%s (%s cluster, %s)", product, how, human.Counted(nodes, "node"))
	case nodes > 1:
		return fmt.Sprintf("%s (%s servers, %s, %s)", product, how, t.Mode, human.Counted(nodes, "node"))
	}
	return fmt.Sprintf("%s (%s server, %s)", product, how, t.Mode)
}

func loadText(rec *results.Record) string {
	c := rec.Config
	clients := cmp.Or(clientsAndPipeline(rec), "no clients")
	if closedLoop(rec) {
		return "closed loop, " + clients
	}
	if rec.Replay != nil {
		return fmt.Sprintf("%s on average (%s), %s", human.Ops(c.RatePerSec), c.RateFrom, clients)
	}
	from := c.RateFrom
	if rec.Probe != nil {
		from = strings.TrimSpace(fmt.Sprintf("%s, peak throughput %s", from, human.Ops(rec.Probe.OpsPerSec)))
	}
	if from != "" {
		from = " (" + from + ")"
	}
	at := sent.Rate(&c)
	if c.RatePerSec == 0 { // the run ended before its rate was known
		at = "a rate that was not settled"
	}
	return fmt.Sprintf("%s arrivals at %s%s, %s", c.Arrival, at, from, clients)
}

// closedLoop reports whether the load was a closed loop, in which clients wait for
// replies.
func closedLoop(rec *results.Record) bool { return assess.IsClosedLoop(rec) }

// latencyText returns a percentile as text, or human.None if there are no samples.
func latencyText(l results.Latency, us float64) string {
	if l.Count == 0 {
		return human.None
	}
	return boundedText(l.LowerBounds, us)
}

// boundedText returns a percentile as text, and marks it if it is a lower bound.
func boundedText(bounds results.LowerBounds, us float64) string {
	return atLeastIf(bounds.Include(us), human.Micros(us))
}

// atLeastIf marks the text of a value as a lower bound, if it is one.
func atLeastIf(lowerBound bool, text string) string {
	if lowerBound {
		return "≥" + text
	}
	return text
}

// errorsText lists the errors by kind, the most frequent first.
func errorsText(t results.Totals) string {
	if t.Errors == 0 {
		return "no errors"
	}
	return fmt.Sprintf("%s (%s)", human.Counted(t.Errors, "error"), errorKindsText(t))
}

// errorKindsText counts the errors of the most frequent kinds.
func errorKindsText(t results.Totals) string {
	parts := byCount(t.ErrorKinds)
	if others := len(parts) - maxKinds; others > 0 {
		parts = append(parts[:maxKinds], human.Counted(others, "more kind"))
	}
	return strings.Join(parts, ", ")
}

// pauseText returns a pause together with the resolution of its measurement.
func pauseText(m results.Migration) string {
	if m.PauseMillis == nil {
		return "no pause probes"
	}
	return tables.Pause(*m.PauseMillis, m.PauseResolution)
}

func harmText(m results.Migration) string {
	if !duplicatesChecked(m) {
		return fmt.Sprintf("%s lost, %s unknown", human.Count(m.Lost), human.Count(m.Unknown))
	}
	return fmt.Sprintf("%s lost, %s duplicated, %s unknown", human.Count(m.Lost), human.Count(m.Doubled), human.Count(m.Unknown))
}

// byCount returns a "count name" string for each kind, the most frequent first.
func byCount(counts map[string]int64) []string {
	kinds := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	return lists.Map(kinds, func(kind string) string { return human.Count(counts[kind]) + " " + kind })
}

// replaySection describes how the run replayed its trace.
func replaySection(rec *results.Record) human.Section {
	r := rec.Replay
	if r == nil {
		return human.Section{}
	}
	t := human.Facts()
	how := "to its end or limit"
	if !r.Whole {
		how = "not to its end"
	}
	t.Add("trace", fmt.Sprintf("%s, %s over %s as recorded, read %s", r.Format, human.Counted(r.Read, "operation"), human.Seconds(r.SpanSeconds), how))
	t.Add("requests", fmt.Sprintf("%s sent for them", human.Count(r.Requests)))
	if r.Blocking > 0 {
		t.Add("blocking", human.Count(r.Blocking)+" of these waited for data, and count neither in throughput nor in latency")
	}
	if len(r.Skipped) > 0 && len(r.Departures) == 0 {
		t.Add("not replayed", strings.Join(byCount(r.Skipped), ", "))
	}
	if r.BadLines > 0 {
		t.Add("bad lines", human.Counted(r.BadLines, "line")+": "+strings.Join(r.Faults, "; "))
	}
	if r.Late > 0 {
		t.Add("reader late", fmt.Sprintf("for %s, by up to %s or more: the client's lag", human.Counted(r.Late, "request"), human.Millis(r.LateMillis)))
	}
	return human.Section{ID: "replay", Title: "Replay", Table: t}
}

// systemName returns the product with its version, and the number of nodes if
// there are several. It is a label in the JSON of trends, so its wording stays.
func systemName(rec *results.Record) string {
	name := cmp.Or(tables.TargetName(rec.Target), rec.Config.Target)
	switch {
	case isReference(rec) && rec.Target.Mode == "cluster":
		name = product.ReferenceLabel
	case isReference(rec):
		name = product.StandaloneReferenceLabel
	}
	if n := rec.NodesAtStart(); n > 1 {
		name += fmt.Sprintf(" (%d nodes)", n)
	}
	return name
}

func orZero[T any](x *T) (value T) {
	if x != nil {
		value = *x
	}
	return value
}

// clauses joins the parts that are not empty with semicolons.
func clauses(parts ...string) string {
	return listed(parts, "; ")
}

// hasPeak reports whether the run has probed the peak throughput.
func hasPeak(rec *results.Record) bool { return rec.Probe != nil && rec.Probe.OpsPerSec > 0 }

// hasTargetRate reports whether the run scheduled requests at a rate.
func hasTargetRate(rec *results.Record) bool { return rec.Pacing != nil && rec.Pacing.Offered > 0 }
