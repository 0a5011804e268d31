package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
	"slotbench/results/verdict"
)

// The limits of what is shown of a diagnosis. The record has all of it.
const (
	diagnosisLines = 3 // in a summary
	maxCauses      = 5
	maxStallRows   = 8
	maxStallMarks  = 60
	maxClockTimes  = 3 // in a sentence
)

// DiagnosisText returns what a diagnosis found, in sentences that take at most a number of
// lines of a width, unless the first cause alone is longer. It returns "" if d is nil, or has
// neither a cause in the target nor a long stall without a cause.
func DiagnosisText(d *results.Diagnosis, lines, width int) string {
	if len(d.TargetCauses()) == 0 && (d == nil || d.Unexplained == "") {
		return ""
	}
	causes := d.TargetCauses()
	sentences := lists.Map(causes, func(c results.LatencyCause) string { return upperFirst(c.Text) + clockTimes(d, c) + "." })
	labels := lists.Map(causes, func(c results.LatencyCause) string { return c.Label })
	if d.Unexplained != "" {
		sentences = append(sentences, "No cause was found for "+d.Unexplained+clockTimes(d, results.LatencyCause{})+".")
		labels = append(labels, "stalls without a known cause")
	}
	for whole := len(sentences); ; whole-- {
		text := strings.Join(sentences[:whole], " ")
		if whole < len(sentences) {
			text += " Also: " + strings.Join(labels[whole:], ", ") + "."
		}
		if whole == 1 || len(human.Wrap(text, width)) <= lines {
			return text
		}
	}
}

// clockTimes says in brackets when the longest stalls with a cause began, or returns "".
func clockTimes(d *results.Diagnosis, c results.LatencyCause) string {
	own := slices.DeleteFunc(slices.Clone(d.Stalls), func(s results.Stall) bool { return s.Cause != c.Kind || s.Label != c.Label })
	shown := longestStalls(own, maxClockTimes)
	if d.Began.IsZero() || len(shown) == 0 {
		return ""
	}
	times := slices.Compact(lists.Map(shown, func(s results.Stall) string { return startOf(d, s).Format(time.TimeOnly) }))
	text := "at " + strings.Join(times, ", ") + d.Began.Format(" MST")
	if len(shown) < len(own) {
		text = "the longest " + text
	}
	return " (" + text + ")"
}

func startOf(d *results.Diagnosis, s results.Stall) time.Time {
	return d.Began.Add(time.Duration(s.AtSeconds * float64(time.Second)))
}

// briefDiagnosis returns the summary's lines about slow requests. An outage has its own
// section, which explains them.
func briefDiagnosis(rec *results.Record, width int) []human.Line {
	if text := DiagnosisText(rec.Diagnosis, diagnosisLines, width); text != "" && worstOutage(rec) == nil {
		return human.Say(text)
	}
	return nil
}

// DiagnosisSections returns three sections of a report: the causes of slow requests with
// what was not read, the longest stalls, and the accounts of the nodes' time. The remedies
// are not among them. It returns none if d is nil.
func DiagnosisSections(d *results.Diagnosis) []human.Section {
	if d == nil {
		return nil
	}
	causes := human.Section{ID: sectionDiagnosis, Title: "Causes of slow requests"}
	for _, c := range d.Causes {
		text := c.Text
		if c.ClientAddr != "" && c.Client != results.OwnClient {
			text += ", from " + c.ClientAddr
		}
		causes.Lead = append(causes.Lead, human.Item(text))
	}
	causes.Lead = atMost(maxCauses, causes.Lead, "cause")
	if d.Unexplained != "" {
		causes.Lead = append(causes.Lead, human.Item("no cause was found for "+d.Unexplained))
	}
	if len(d.NotRead) > 0 {
		causes.Notes = append(causes.Notes, human.Remark("Could not be read: "+strings.Join(d.NotRead, "; ")+"."))
	}
	return []human.Section{causes, stallsSection(d), accountSection(d)}
}

// longestStalls returns up to a number of the stalls that are worth showing, in the order
// of time: those with a cause in the target, and long ones.
func longestStalls(stalls []results.Stall, most int) []results.Stall {
	const longMillis = 20
	all := slices.DeleteFunc(slices.Clone(stalls), func(s results.Stall) bool {
		return s.Millis < longMillis && (s.Cause == "" || s.Cause == results.CauseLoadGenerator)
	})
	if len(all) <= most {
		return all
	}
	lengths := slices.Sorted(slices.Values(lists.Map(all, func(s results.Stall) float64 { return s.Millis })))
	return slices.DeleteFunc(all, func(s results.Stall) bool { return s.Millis < lengths[len(lengths)-most] })[:most]
}

func stallLabel(s results.Stall) string {
	if s.Cause == "" {
		return "unexplained"
	}
	return s.Label
}

func stallsSection(d *results.Diagnosis) human.Section {
	shown := longestStalls(d.Stalls, maxStallRows)
	t := human.NewTable("at", "for", "node", "cause", "evidence").Numbers(0).Texts(2, 3, 4).Named("stalls")
	for _, s := range d.Stalls {
		put := t.PutHidden
		if slices.Contains(shown, s) {
			put = t.Put
		}
		at := human.Value("at_s", s.AtSeconds, human.Seconds)
		if !d.Began.IsZero() {
			at.Text = startOf(d, s).Format("15:04:05.0")
		}
		put(at, human.Value("duration_ms", s.Millis, human.Millis), human.Text("node", s.Node),
			human.Shown(stallLabel(s)).With("cause", s.Cause), evidenceCell(s))
	}
	title := "Stalls"
	if d.StallCount > len(shown) {
		title = fmt.Sprintf("Longest stalls (%d of %s)", len(shown), human.Count(d.StallCount))
	}
	return human.Section{Role: human.Detail, Title: title, Table: t}
}

// remediesSection returns what to do about each cause in the target.
func remediesSection(d *results.Diagnosis) human.Section {
	causes := d.TargetCauses()
	causes = slices.DeleteFunc(causes, func(c results.LatencyCause) bool { return c.Kind == results.CauseEvent || c.Remedy == "" })
	return human.Section{Title: "Remedies", Notes: lists.Map(causes[:min(maxCauses, len(causes))], func(c results.LatencyCause) human.Line {
		return human.Item(c.Label + ": " + c.Remedy)
	})}
}

// StallMarks returns the longest stalls of a diagnosis, which may be nil, as marks for a
// chart over the seconds of the measurement.
func StallMarks(d *results.Diagnosis) []plot.Rule {
	if d == nil {
		return nil
	}
	return lists.Map(longestStalls(d.Stalls, maxStallMarks), func(s results.Stall) plot.Rule {
		return plot.Rule{
			At: max(0, s.AtSeconds), Until: s.AtSeconds + s.Millis/1e3, Name: human.Clean(stallLabel(s)), Minor: true,
			Note: human.Clean(fmt.Sprintf("%s: %s stalled for %s at %s; %s",
				stallLabel(s), s.Node, human.Millis(s.Millis), human.Seconds(s.AtSeconds), s.Evidence)),
		}
	})
}

// runStallMarks returns the marks of a run's stalls. They share one label, since more would bury those
// of its events. The time axis of interleaved slices leaves out the other systems' turns, so that
// stalls have no place on it, and an outage has marks of its own.
func runStallMarks(rec *results.Record) []plot.Rule {
	if rec.Diagnosis == nil || (rec.Turns != nil && rec.Turns.Count > 1) || worstOutage(rec) != nil {
		return nil
	}
	marked := *rec.Diagnosis
	marked.Stalls = slices.DeleteFunc(slices.Clone(marked.Stalls), func(s results.Stall) bool {
		isNoise := s.Millis <= verdict.ShortStallMillis && slices.Contains([]string{"", results.CauseFrozen, results.CauseLoadGenerator}, s.Cause)
		return isNoise || (isLong(rec) && s.Cause == results.CauseLoadGenerator) // over hours, some delays of the load generator are certain
	})
	return lists.Map(StallMarks(&marked), func(mark plot.Rule) plot.Rule {
		mark.Name = "stall"
		return mark
	})
}
