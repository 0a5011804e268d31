package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// The limits of what is shown of a diagnosis. The record has all of it.
const (
	diagnosisLines = 3 // in a summary
	maxCauses      = 5
	maxStallRows   = 8
	maxStallMarks  = 60
	leastShown     = 0.005 // a smaller share of the slow requests is not given
)

// DiagnosisText returns what a diagnosis found, in sentences that take at most a number of
// lines of a width, unless the first cause alone is longer. It returns "" if d is nil, or has
// neither a cause in the target nor a long stall without a cause.
func DiagnosisText(d *results.Diagnosis, lines, width int) string {
	if len(d.TargetCauses()) == 0 && (d == nil || d.Unexplained == "") {
		return ""
	}
	var sentences [][]string // each in its forms, the longest first
	byShare := func(a, b results.LatencyCause) int { return cmp.Compare(b.Share, a.Share) }
	for i, c := range slices.SortedStableFunc(slices.Values(d.Causes), byShare) {
		forms := []string{causeSentence(d, c, i == 0)}
		if !c.Constant {
			forms = append(forms, fmt.Sprintf("%s had another cause (%s).", someOf(c.Share), c.Label))
		}
		sentences = append(sentences, forms)
	}
	rest := wholePercent(d.UnexplainedShare) + " are unexplained."
	switch {
	case d.Unexplained != "" && !slices.ContainsFunc(d.TargetCauses(), func(c results.LatencyCause) bool { return !c.Constant }):
		sentences = slices.Insert(sentences, 0, []string{"no cause was found for " + d.Unexplained + "."})
	case d.UnexplainedShare >= leastShown && !d.Causes[0].Constant:
		sentences = slices.Insert(sentences, min(2, len(sentences)), []string{rest})
	}
	text := "Slow requests: " + sentences[0][0]
	for i, forms := range sentences[1:] {
		reserve := "" // for the shortest form of the next sentence
		if i+2 < len(sentences) {
			reserve = " " + slices.MinFunc(sentences[i+2], func(a, b string) int { return len(a) - len(b) })
		}
		for k, form := range forms {
			if k == len(forms)-1 {
				reserve = ""
			}
			if longer := text + " " + upperFirst(form); len(human.Wrap(longer+reserve, width)) <= lines {
				text = longer
				break
			}
		}
	}
	return text
}

func causeSentence(d *results.Diagnosis, c results.LatencyCause, first bool) string {
	if first && !c.Constant && c.Share >= leastShown {
		return fmt.Sprintf("%s of those above %s fell into %s.", wholePercent(c.Share), thresholdName(d), c.Text)
	}
	return causeClause(c) + "."
}

func causeClause(c results.LatencyCause) string {
	if c.Constant {
		return c.Text
	}
	return someOf(c.Share) + " fell into " + c.Text
}

// someOf names a share of the slow requests.
func someOf(share float64) string {
	if share < leastShown {
		return "a few"
	}
	return wholePercent(share)
}

func thresholdName(d *results.Diagnosis) string {
	if d.AboveP99 {
		return "p99"
	}
	return human.Micros(d.ThresholdUS)
}

// briefDiagnosis returns the summary's lines about slow requests. An outage has its own
// section, which explains them.
func briefDiagnosis(rec *results.Record, width int) []human.Line {
	if text := DiagnosisText(rec.Diagnosis, diagnosisLines, width); text != "" && worstOutage(rec) == nil {
		return human.Say(text)
	}
	return nil
}

// DiagnosisSections returns the sections of a report that have the causes of slow requests,
// the longest stalls with their evidence, and what was ruled out or not read. The remedies
// are not among them. It returns none if d is nil.
func DiagnosisSections(d *results.Diagnosis) []Section {
	if d == nil {
		return nil
	}
	causes := human.Section{ID: sectionDiagnosis, Title: "Slow requests (above " + human.Micros(d.ThresholdUS) + ")"}
	for _, c := range d.Causes {
		text := causeClause(c)
		if c.ClientAddr != "" && c.Client != results.OwnClient {
			text += ", from " + c.ClientAddr
		}
		causes.Lead = append(causes.Lead, human.Item(text))
	}
	causes.Lead = atMost(maxCauses, causes.Lead, "cause")
	switch unexplained := someOf(d.UnexplainedShare) + " are unexplained"; {
	case d.SlowRequests == 0 && len(d.Causes) == 0:
		causes.Lead = append(causes.Lead, human.Remark("No request stood out."))
	case d.Unexplained != "":
		causes.Lead = append(causes.Lead, human.Item(unexplained+", among them "+d.Unexplained))
	case d.UnexplainedShare >= leastShown:
		causes.Lead = append(causes.Lead, human.Item(unexplained))
	}
	if len(d.RuledOut) > 0 && (d.Unexplained != "" || d.UnexplainedShare >= leastShown) {
		causes.Notes = append(causes.Notes, human.Remark("Ruled out for the unexplained: "+strings.Join(d.RuledOut, ", ")+"."))
	}
	if len(d.NotRead) > 0 {
		causes.Notes = append(causes.Notes, human.Remark("Could not be read: "+strings.Join(d.NotRead, "; ")+"."))
	}
	return []human.Section{causes, stallsSection(d)}
}

// longestStalls returns up to a number of the stalls that are worth showing, in the order
// of time: those with a cause in the target, and long ones.
func longestStalls(d *results.Diagnosis, most int) []results.Stall {
	const longMillis = 20
	all := slices.DeleteFunc(slices.Clone(d.Stalls), func(s results.Stall) bool {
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
	shown := longestStalls(d, maxStallRows)
	t := human.NewTable("at", "for", "node", "cause", "evidence").Numbers(0).Texts(2, 3, 4).Named("stalls")
	for _, s := range d.Stalls {
		put := t.PutHidden
		if slices.Contains(shown, s) {
			put = t.Put
		}
		put(human.Value("at_s", s.AtSeconds, human.Seconds), human.Value("duration_ms", s.Millis, human.Millis), human.Text("node", s.Node),
			human.Shown(stallLabel(s)).With("cause", s.Cause), human.Text("evidence", s.Evidence))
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
	causes = slices.DeleteFunc(causes, func(c results.LatencyCause) bool { return c.Kind == results.CauseEvent })
	return human.Section{Title: "Remedies", Notes: lists.Map(causes[:min(maxCauses, len(causes))], func(c results.LatencyCause) human.Line {
		return human.Item(c.Label + ": " + c.Remedy)
	})}
}

// Mark is a named moment or stretch on the time axis of a chart.
type Mark = plot.Rule

// StallMarks returns the longest stalls of a diagnosis, which may be nil, as marks for a
// chart over the seconds of the measurement.
func StallMarks(d *results.Diagnosis) []Mark {
	if d == nil {
		return nil
	}
	return lists.Map(longestStalls(d, maxStallMarks), func(s results.Stall) plot.Rule {
		return plot.Rule{
			At: max(0, s.AtSeconds), Until: s.AtSeconds + s.Millis/1e3, Name: human.Clean(stallLabel(s)),
			Note: human.Clean(fmt.Sprintf("%s: %s stalled for %s at %s; %s",
				stallLabel(s), s.Node, human.Millis(s.Millis), human.Seconds(s.AtSeconds), s.Evidence)),
		}
	})
}

// runStallMarks returns the marks of a run's stalls. The time axis of interleaved slices
// leaves out the other systems' turns, so that stalls have no place on it, and an outage has
// marks of its own.
func runStallMarks(rec *results.Record) []plot.Rule {
	if rec.Turns != nil && rec.Turns.Count > 1 || worstOutage(rec) != nil {
		return nil
	}
	return StallMarks(rec.Diagnosis)
}
