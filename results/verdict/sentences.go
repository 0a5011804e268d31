package verdict

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// causes returns a sentence for each main reason other than noise, and the advice for the gravest.
func (v Verdict) causes() (texts []string, advice string) {
	runs := slices.Concat(lists.Map(worstFirst, v.runsWith)...)
	runs = slices.DeleteFunc(runs, func(rec *results.Record) bool { return v.mainReason(rec, true).text == "" })
	for _, same := range lists.GroupBy(runs, func(rec *results.Record) string { return v.mainReason(rec, true).code }) {
		rec := v.typical(same)
		r := v.mainReason(rec, true)
		text, isOwn := v.wording(rec, r)
		if texts == nil && (isOwn || !slices.Contains(withAdvice, r.code)) {
			advice = adviceFor(rec, r.code)
		}
		if !isOwn {
			text = v.where(same) + shell.DropScript(text)
		}
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	if stalled := lists.Where(v.runs, v.hasStalled); len(stalled) > 0 {
		texts = append(texts, v.where(stalled)+"most slow requests fell into stalls, which are described below")
	}
	return texts, advice
}

// typical returns the run that stands for some with the same main reason. Where loadgen was busy, its
// server is full if half of theirs were.
func (v Verdict) typical(same []*results.Record) *results.Record {
	if v.mainReason(same[0], true).code != clientBusy {
		return same[0]
	}
	full := 2*len(lists.Where(same, assess.ServerWasFull)) >= len(same)
	return same[slices.IndexFunc(same, func(rec *results.Record) bool { return assess.ServerWasFull(rec) == full })]
}

// wording returns the text of a reason, and whether that is the verdict's own. Its own has no numbers,
// since the table has them, or they differ from run to run.
func (v Verdict) wording(rec *results.Record, r reason) (text string, isOwn bool) {
	switch {
	case r.code == fellBehind && len(rec.Phases) == 0:
		return assess.Laggard(rec) + " did not keep up with the target rate, so latency grows with the length of the run", true
	case v.single == nil && rec.Verdict.Status == results.ClientBound && len(rec.Agents) == 0 && slices.Contains(slowLoadgen, r.code):
		if r.code == clientBusy && assess.ServerWasFull(rec) {
			return "loadgen and the server were both at their limit", true
		}
		return "loadgen was the bottleneck", true
	case v.single == nil && rec.Verdict.Status == results.Errors:
		return cmp.Or(assess.Run(rec).Failure(), r.text), false
	case r.code == requestsFailed && len(rec.Totals.ErrorKinds) > 0 && !slices.Contains(rec.Verdict.Codes, eventErrors):
		if warning := rec.AllNotices().Of(results.RequestsFailed); len(warning) > 0 { // it has the servers' own words
			return warning[0].Text, true
		}
		kinds := rec.Totals.ErrorKinds
		usual := slices.MaxFunc(slices.Sorted(maps.Keys(kinds)), func(a, b string) int { return cmp.Compare(kinds[a], kinds[b]) })
		if len(kinds) > 1 {
			usual = "mostly " + usual
		}
		return "requests failed (" + usual + ")", true
	}
	return r.text, false
}

// where begins the sentence about the first of some runs with the same reason.
func (v Verdict) where(same []*results.Record) string {
	if v.single != nil {
		return ""
	}
	system := lists.Find(v.systems, func(s *System) bool { return slices.Contains(s.Runs, same[0]) })
	switch {
	case len(same) == 1 && len(system.Runs) == 1:
		return "for " + system.Name + ", "
	case len(same) == 1:
		return "in one run of " + system.Name + ", "
	case len(v.systems) == 1:
		return fmt.Sprintf("in %d of %d runs, for example: ", len(same), len(system.Runs))
	}
	return "for example, in a run of " + system.Name + ", "
}

// eventsCaused explains why errors or lost writes have not led to the status ERRORS, or returns "".
func (v Verdict) eventsCaused() string {
	has := func(code string) bool {
		return slices.ContainsFunc(v.runs, func(rec *results.Record) bool { return slices.Contains(rec.Verdict.Codes, code) })
	}
	var harm []string
	if has(eventErrors) {
		harm = append(harm, "the errors")
	}
	if has(lostToEvent) {
		harm = append(harm, "the lost writes")
	}
	if harm == nil || len(v.runsWith(results.Errors)) > 0 {
		return ""
	}
	var names []string
	for _, rec := range v.runs {
		for _, e := range rec.Events {
			if e.Outage != nil && e.ToBeExpected {
				names = append(names, e.Name)
			}
		}
	}
	text := human.Enumerate(harm, "and") + " come from an event"
	if names != nil {
		text += " (" + tables.Distinct(names) + ")"
	}
	if v.worstStatus() == results.Valid {
		return "the measurement is sound: " + text
	}
	return text
}

// adviceFor says what to do about a reason.
func adviceFor(rec *results.Record, code string) string {
	rate := "--rate"
	if rec.Replay != nil {
		rate = "--speed"
	}
	status := rec.Verdict.Status
	switch cause := rec.Diagnosis.MainCause(); {
	case code == agentLost:
		return "look at the lost agent's output and its network, and run again"
	case status == results.Errors && rec.Totals.Requests == 0 && rec.Config.WaitTime != nil:
		return "run again with a --duration well above the wait time, or with more --connections"
	case code == eventNotReached:
		return "lengthen the load; without --duration, -n or phases, it waits for the last event"
	case code == messagesLost:
		return "lower the load, or accept some losses with a gate such as 'lost < 1%'"
	case code == requestsFailed && rec.ErrorExamples == "":
		return "the report has the errors by kind and operation"
	case status == results.Errors, !slices.Contains(ofTheMeasurement, code) && code != "":
		return ""
	case code == coresShared:
		return "run again with fewer --cores, or on a machine that has more"
	case code == clientBusy:
		return assess.BusyAdvice(rec)
	case cause != nil && cause.Remedy != "" && cause.Kind != results.CauseEvent:
		return "" // that remedy stands next to its stalls
	case status == results.ClientBound:
		return "give loadgen a free CPU or more --threads, or lower the load"
	case status == results.ShortOffered:
		return "run again with a lower " + rate + ", or let loadgen capacity find the highest one"
	}
	return "run again with a longer --warmup or --duration"
}
