package report

import (
	"cmp"
	"fmt"
	"io"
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

// summaryExamples is the number of harmed keys that a summary names.
const summaryExamples = 2

// Summary writes the facts that a person needs right after a run: the verdict, the table of the main
// figures, the errors, a row for each phase, command and outcome, the events, the server's stalls,
// and the paths of the full reports. A low screen loses details, but never a main figure, an error or a stall.
func Summary(w io.Writer, rec *results.Record, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	h := runHeadline(rec)
	h.columns[0].brief = true
	h = h.filled()
	imitation := imitationSection(rec)
	imitation.Role = human.Detail
	gates := h.gatesSection(rec.Gates)
	gates.Gap = true
	return writeScreen(w, h.screenNotices(listedNotices(rec)), o, func(room squeeze) *human.Document {
		commands := h.columns[0].commandsSection()
		if room >= withoutCommands {
			commands = human.Section{}
		}
		iterations := h.iterationsSection()
		if room >= withoutIterations {
			iterations = human.Section{}
		}
		doc := &human.Document{Sections: append(h.sections(o.Width, room),
			errorsSection(rec, summaryExamples),
			outageSection(rec),
			shortened(briefPhasesSection(rec), room, "phase"),
			iterations,
			commands,
			shortened(h.outcomesSection(), room, "outcome"),
			departuresSection(rec, true),
			gates,
			human.Section{Gap: true, Notes: h.stallLines(o.Width)},
			summaryEventsSection(rec, o.Width),
			summaryNodesSection(rec, o.Width),
			imitation,
		)}
		for _, text := range slices.Concat(nextSteps(h.verdict.WithOwnStalls(rec)), setupTexts(rec)) {
			doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: human.Say(upperFirst(text))})
		}
		doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: h.migrateHint()})
		if o.Path != "" {
			doc.Closing = tables.Closing(filepath.Dir(o.Path), o.Page)
		}
		return doc
	})
}

// stallLines describes the stalls of a single run that its verdict does not explain.
func (h *headline) stallLines(width int) []human.Line {
	return briefDiagnosis(h.verdict.WithOwnStalls(h.columns[0].first()), width)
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
		if whole := c.figure(metric); l.Count > 0 && whole.Kind == assess.AtLeast { // a stall or a backlog reaches every command
			return atLeastIf(!whole.HidesBound(), human.Micros(us))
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

// nextSteps returns the advice that the verdict does not give, the most useful first.
func nextSteps(rec *results.Record) (steps []string) {
	if c := rec.Diagnosis.MainCause(); c != nil && c.Remedy != "" && c.Kind != results.CauseEvent && rec.Verdict.Status != results.Errors {
		steps = append(steps, c.Remedy)
	}
	if rec.Target.Launched && rec.Verdict.Status == results.Valid {
		steps = append(steps, "to measure your own server: loadgen redis://HOST:PORT")
	}
	if hot := rec.Skew.HottestSlot; len(hot) > 0 && rec.Replay != nil && uneven(rec.Skew.Ops) { // only a replayed trace has the user's own keys
		text := fmt.Sprintf("look at the hottest slot, %d, with %s of the operations", hot[0].Slot, human.Percent(hot[0].Share))
		if tags := rec.Skew.HottestTags; len(tags) > 0 && tags[0].Tag == "" {
			text += fmt.Sprintf(", and at the hottest hash tag, with %s, which --key-names shows", human.Percent(tags[0].Share))
		} else if len(tags) > 0 {
			text += fmt.Sprintf(", and at the hottest hash tag, {%s}, with %s", tags[0].Tag, human.Percent(tags[0].Share))
		}
		steps = append(steps, text)
	}
	return steps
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
