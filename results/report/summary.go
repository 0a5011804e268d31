package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// summaryWidth is the width of a summary in columns. It is smaller on narrower
// terminals.
const summaryWidth = 80

// summaryReasons is the number of reasons for its verdict that a summary lists.
const summaryReasons = 3

// Summary writes the facts that a person needs right after a run: the table of the main
// figures, a row for each phase, command and outcome, errors and the verdict, further events, the next steps,
// and the paths of the full reports. A low screen loses details, but never a main figure.
func Summary(w io.Writer, rec *results.Record, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	reasons := summaryReasons
	switch {
	case rec.Verdict.Status == results.Valid && rec.Totals.Errors == 0 && !slices.Contains(rec.Verdict.Codes, string(assess.LeftChanged)):
		reasons = 0 // they only say how closely a check was passed
	case o.Height > 0 && isNoisy(rec.Verdict): // one line says so
		reasons = 0
	case o.Height > 0:
		reasons = 1
	}
	h := runHeadline(rec)
	h.columns[0].brief = true
	h = h.filled()
	quiet := withoutCauses(h.withoutNoise(rec), isOwnMove)
	imitation := imitationSection(rec)
	imitation.Role = human.Detail
	return writeScreen(w, h.screenNotices(listedNotices(rec)), o, func(room squeeze) *human.Document {
		commands := h.columns[0].commandsSection()
		if room >= withoutCommands {
			commands = human.Section{}
		}
		iterations := h.iterationsSection()
		if room >= withoutIterations {
			iterations = human.Section{}
		}
		doc := &human.Document{Sections: []human.Section{
			h.section(o.Width, room),
			outageSection(rec),
			shortened(briefPhasesSection(rec), room, "phase"),
			iterations,
			commands,
			shortened(h.outcomesSection(), room, "outcome"),
			h.verdictSection(quiet, reasons),
			departuresSection(rec, true),
			h.screenGates(rec.Gates),
			{Role: human.Detail, Notes: briefDiagnosis(quiet, o.Width)},
			otherEventsSection(rec),
			imitation,
		}}
		for _, text := range slices.Concat(nextSteps(quiet, h.noiseMark() != ""), setupTexts(rec)) {
			doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: human.Say(upperFirst(text))})
		}
		doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: h.migrateHint()})
		if o.Path != "" {
			doc.Closing = tables.Closing(filepath.Dir(o.Path), o.Page)
		}
		return doc
	})
}

// squeeze says what a summary gives up for a low screen besides its details. Each includes those before it.
type squeeze int

const (
	whole             squeeze = iota // nothing, not even a detail
	withoutByCommand                 // of several systems, the rows by command; still no detail
	withoutPublished                 // of several systems, each publishedRow
	withoutGaps                      // empty lines
	withoutCommands                  // the row of each; a comparison loses its outcomes, and each worseRow that no conclusion names
	withoutIterations                // the row of each name
	withFewRows                      // of phases and of outcomes, only the first
	withFewWarnings                  // the gravest, and a count of the others
	withoutConditions                // all but the load, and the row of the detection
)

// fewRows is the number of rows that withFewRows leaves.
const fewRows = 6

// shortened returns a section with only the first rows of its table, if the screen has no room for all.
func shortened(s human.Section, room squeeze, thing string) human.Section {
	if s.Table != nil && room >= withFewRows {
		s.Notes = append(more(fewRows, len(s.Table.Rows), thing), s.Notes...)
		s.Table = firstRows(fewRows, s.Table)
	}
	return s
}

// writeScreen writes the fullest form of a summary that fits the screen, or else the shortest.
func writeScreen(w io.Writer, warnings notice.List, o Options, document func(squeeze) *human.Document) error {
	for room := whole; ; room++ {
		doc := document(room)
		doc.Notices = tables.ForScreen(warnings, o.Height)
		if room >= withFewWarnings {
			doc.Notices = tables.ForScreen(warnings, 1)
		}
		for i := range doc.Sections {
			doc.Sections[i].Gap = doc.Sections[i].Gap && room < withoutGaps
			if room < withoutPublished { // what is only shown displaces no detail
				doc.Sections[i].Role = human.Body
			}
		}
		if room == withoutConditions || doc.Fits(o.style()) {
			return doc.Terminal(w, o.style())
		}
	}
}

// commandsSection returns a row for each command. The headline has the figures of a single one,
// except for its empty replies.
func (c *column) commandsSection() human.Section {
	rec := c.first()
	if len(rec.Operations) == 0 || (len(rec.Operations) == 1 && rec.Operations[0].Misses == 0) {
		return human.Section{}
	}
	latency := func(metric string, l results.Latency, us float64) string {
		if l.Count > 0 && c.figure(metric).Kind == assess.AtLeast { // a stall or a backlog reaches every command
			return atLeastIf(true, human.Micros(us))
		}
		return latencyText(l, us)
	}
	t := human.NewTable("command", "ops/s", "p50", "p99", "errors", "empty replies")
	for _, op := range busiestOperations(rec.Operations, maxOperations) {
		empty := ""
		if op.Misses > 0 {
			empty = human.Percent(float64(op.Misses) / float64(op.Requests-op.Errors))
		}
		t.Add(op.Name, human.Number(op.OpsPerSec), latency("p50", op.Response, op.Response.P50), latency("p99", op.Response, op.Response.P99),
			human.Count(op.Errors), empty)
	}
	return human.Section{Gap: true, Table: t.WithoutEmpty(), Notes: more(maxOperations, len(rec.Operations), "operation")}
}

// busiestOperations returns all operations in their order, or, if there are too many, those with the most requests.
func busiestOperations(all []results.Operation, most int) []results.Operation {
	if len(all) <= most {
		return all
	}
	return slices.SortedStableFunc(slices.Values(all), func(a, b results.Operation) int { return cmp.Compare(b.Requests, a.Requests) })[:most]
}

// setupTexts returns facts about the load that the headline has no row for.
func setupTexts(rec *results.Record) (texts []string) {
	if why := whyHitsUnknown(rec); why != "" {
		texts = append(texts, "The hit ratio is unknown: "+why)
	}
	if c := rec.Client.Connects; c != nil {
		texts = append(texts, human.Counted(c.Count, "connect")+": "+connectsSentence(rec))
	}
	return texts
}

// nextSteps returns advice, the most useful first. It depends on the verdict and, for
// a replayed trace, on the skew of the user's keys.
func nextSteps(rec *results.Record, noiseIsNoted bool) (steps []string) {
	if rec.Target.Launched && rec.Verdict.Status == results.Valid {
		steps = append(steps, "to measure your own server: loadgen redis://HOST:PORT")
	}
	if advice := verdictAdvice(rec, noiseIsNoted); advice != "" {
		steps = append(steps, advice)
	}
	if hot := rec.Skew.HottestSlot; len(hot) > 0 && rec.Replay != nil && uneven(rec.Skew.Ops) { // only a replayed trace has the user's own keys
		text := fmt.Sprintf("look at the hottest slot, %d, with %s of the operations", hot[0].Slot, human.Percent(hot[0].Share))
		if tags := rec.Skew.HottestTags; len(tags) > 0 {
			text += fmt.Sprintf(", and at the hottest hash tag, {%s}, with %s", tags[0].Tag, human.Percent(tags[0].Share))
		}
		steps = append(steps, text)
	}
	return steps
}

// verdictAdvice returns advice that fits the run's verdict.
func verdictAdvice(rec *results.Record, noiseIsNoted bool) string {
	if assess.OnlyInterrupted(rec) {
		return ""
	}
	status := rec.Verdict.Status
	if slices.Contains(rec.Verdict.Codes, "agent_lost") {
		return "look at the lost agent's output and its network, and run again"
	}
	if status == results.Errors && rec.Totals.Requests == 0 && rec.Config.WaitTime != nil {
		return "run again with a --duration well above the wait time, or with more --connections"
	}
	if status == results.Unsteady && slices.Contains(rec.Verdict.Codes, string(assess.QueueGrowing)) { // a warm-up does not help
		return "run again with a longer --duration, or with fewer --connections"
	}
	if rec.Config.CoresShared != "" && status != results.Errors {
		return "run again with fewer --cores, or on a machine that has more"
	}
	if status == results.ClientBound && rec.WaitedWithIdleConnections() {
		return "run again with more --connections, or with fewer threads or agents"
	}
	if c := rec.Diagnosis.MainCause(); c != nil && c.Remedy != "" && c.Kind != results.CauseEvent && status != results.Errors {
		return c.Remedy
	}
	if isNoisy(rec.Verdict) && noiseIsNoted {
		return ""
	}
	if isNoisy(rec.Verdict) {
		return "run again on a machine with less background load, or at another time"
	}
	if status == results.ClientBound && hasTargetRate(rec) && rec.Replay == nil {
		return fmt.Sprintf("run again with a free CPU for loadgen, or a lower rate such as --rate %.0f", lowerRate(rec.Pacing.OfferedPerSec))
	}
	return map[string]string{
		results.Errors:       "find the cause of the errors: the report has them by kind and operation",
		results.Unsteady:     "run again with a longer --warmup or --duration",
		results.ClientBound:  "run again with a free CPU for the load generator, or with a lower " + rateFlag(rec),
		results.ShortOffered: "run again with a lower " + rateFlag(rec) + ", or let loadgen capacity find the highest one",
	}[status]
}

// lowerRate returns a round rate of at most a quarter of a rate.
func lowerRate(perSec float64) float64 {
	quarter := max(1, perSec/4)
	unit := math.Pow(10, math.Floor(math.Log10(quarter)))
	return math.Floor(quarter/unit) * unit
}

// rateFlag returns the command-line flag that sets the rate or intensity of the
// load.
func rateFlag(rec *results.Record) string {
	if rec.Replay != nil {
		return "--speed"
	}
	return "--rate"
}

// pathLines returns the paths of the page and the record.
func pathLines(o Options) []human.Line {
	switch {
	case o.Path == "":
		return nil
	case o.Page == "":
		return human.Say("Record: " + o.Path)
	}
	return human.Say(fmt.Sprintf("Report: %s (data: %s)", o.Page, filepath.Base(o.Path)))
}
