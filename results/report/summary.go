package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/tables"
)

// summaryWidth is the width of a summary in columns. It is smaller on narrower
// terminals.
const summaryWidth = 80

// summaryReasons is the number of reasons for its verdict that a summary lists.
const summaryReasons = 3

// Summary writes the facts that a person needs right after a run: throughput,
// latency, errors and the verdict; the load before, during and after a migration or
// an outage; what was measured; the next steps; and the paths of the full reports.
func Summary(w io.Writer, rec *results.Record, o Options) error {
	if o.Width <= 0 || o.Width > summaryWidth {
		o.Width = summaryWidth
	}
	var text strings.Builder
	for level := range brevityLevels {
		text.Reset()
		if err := summaryDocument(rec, o, level).Terminal(&text, o.style()); err != nil {
			return err
		}
		if o.Height <= 0 || strings.Count(text.String(), "\n") < o.Height {
			break
		}
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// brevity says which explanations a summary leaves to the whole report, if it is too tall
// even without its details. Each level includes those before it. Results always stay.
type brevity int

const (
	shortVerdict brevity = iota + 1
	shortEvents
	shortResults
	brevityLevels
)

func summaryDocument(rec *results.Record, o Options, level brevity) *human.Document {
	shortFrom := func(from brevity, lines []human.Line) []human.Line {
		return slices.DeleteFunc(lines, func(l human.Line) bool { return level >= from && l.Indented })
	}
	reasons := summaryReasons
	if level >= shortVerdict {
		reasons = 1
	}
	doc := &human.Document{
		Notices: tables.ForScreen(listedNotices(rec).Serious().Where(isNotInResults), o.Height),
		Sections: []human.Section{
			{Lead: shortFrom(shortResults, keyResults(rec)), Notes: append(shortFrom(shortVerdict, verdictLines(rec)), reasonLines(rec, reasons)...)},
			gate.Section(rec.Gates),
			{Role: human.Detail, Notes: briefDiagnosis(rec, o.Width)},
		},
	}
	for _, s := range []human.Section{outageSection(rec), migrationSection(rec)} {
		answer := human.Section{Title: s.Title, Lead: s.Lead}
		if level >= shortEvents && s.Table != nil {
			answer = human.Section{Lead: []human.Line{{Text: s.Title, Tone: human.Strong}}}
		}
		doc.Sections = append(doc.Sections, answer, human.Section{Role: human.Detail, Table: s.Table})
	}
	imitation := imitationSection(rec)
	imitation.Role = human.Detail
	doc.Sections = append(doc.Sections, otherEventsSection(rec), imitation, setupSection(rec))
	for _, step := range nextSteps(rec) {
		doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Notes: human.Say(upperFirst(step))})
	}
	doc.Sections = append(doc.Sections, human.Section{Notes: slices.Concat(detailsLine(o), pathLines(o))})
	return doc
}

// isNotInResults reports whether a notice says more than the "≥" or "at least" of a result.
func isNotInResults(n results.Notice) bool {
	return n.Code != "tail_is_lower_bound" && n.Code != "outage_unfinished"
}

// setupSection names the workload and the server, and has the results that describe
// the workload rather than the server's speed.
func setupSection(rec *results.Record) human.Section {
	s := human.Section{Role: human.Detail, Title: "Workload " + headline(rec)}
	if text := mixText(rec); text != "" {
		s.Lead = append(s.Lead, human.Remark(text))
	}
	for _, row := range workloadRows(rec) {
		s.Lead = append(s.Lead, human.Remark(fmt.Sprintf("%s %s: %s", row[0], row[1], row[2])))
	}
	return s
}

// maxMixed is the largest number of operations whose shares a summary lists.
const maxMixed = 3

// mixText describes the requests of a run, and whether loadgen competed with the
// servers for CPUs.
func mixText(rec *results.Record) string {
	all := lists.SumOf(rec.Operations, func(op results.Operation) int64 { return op.Requests })
	if all == 0 {
		return ""
	}
	text := human.Counted(len(rec.Operations), "operation")
	if len(rec.Operations) <= maxMixed {
		text = strings.Join(lists.Map(rec.Operations, func(op results.Operation) string {
			return human.Significant(100*float64(op.Requests)/float64(all), 2) + " % " + op.Name
		}), ", ")
	}
	if keys := *cmp.Or(rec.ReachableKeys, &rec.Config.Keys); rec.Replay == nil && keys > 0 { // a trace has its own keys
		text += " on " + human.Counted(keys, "key")
		popularity, _ := rec.Config.Workload["popularity"].(map[string]any)
		if kind, _ := popularity["kind"].(string); kind != "" && kind != "uniform" {
			text += " (" + kind + ")"
		}
	}
	if rec.Environment.SharedHost {
		text += "; loadgen shares the server's CPUs"
	}
	return text
}

// nextSteps returns advice, the most useful first. It depends on the verdict and, for
// a replayed trace, on the skew of the user's keys.
func nextSteps(rec *results.Record) (steps []string) {
	if rec.Target.Launched && rec.Verdict.Status == results.Valid {
		steps = append(steps, "to measure your own server: loadgen redis://HOST:PORT")
	}
	if advice := verdictAdvice(rec); advice != "" {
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

// detailsLine returns the command that prints the whole report.
func detailsLine(o Options) []human.Line {
	if o.Path == "" {
		return nil
	}
	return human.Say("Details: loadgen report " + shell.Word(filepath.Dir(o.Path)))
}

// verdictAdvice returns advice that fits the run's verdict.
func verdictAdvice(rec *results.Record) string {
	status := rec.Verdict.Status
	if status == results.ClientBound && rec.WaitedWithIdleConnections() {
		return "run again with more --connections, or with fewer threads or agents"
	}
	if c := rec.Diagnosis.MainCause(); c != nil && c.Remedy != "" && c.Kind != results.CauseEvent && status != results.Errors {
		return c.Remedy
	}
	if rec.Verdict.Cause != "" && (status == results.ClientBound || status == results.Unsteady) {
		return "run again on a machine with less background load, or at another time"
	}
	if status == results.ClientBound && hasTargetRate(rec) && rec.Replay == nil {
		return fmt.Sprintf("run again with a free CPU for loadgen, or a lower rate such as --rate %.0f", lowerRate(rec.Pacing.OfferedPerSec))
	}
	return map[string]string{
		results.Errors:       "find the cause of the errors: the report has them by kind and operation",
		results.Unsteady:     "run again with a longer --warmup or --duration",
		results.ClientBound:  "run again with a free CPU for the load generator, or with a lower " + rateFlag(rec),
		results.ShortOffered: "run again with a lower " + rateFlag(rec) + ", or find the highest rate that the server sustains: loadgen capacity",
		results.Valid:        "single runs differ by chance: repeat with --runs 10 before you compare",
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
