package verdict

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
)

// reason is one of the stored reasons of a run's status. Its code may be unknown.
type reason struct{ code, text string }

func reasonsOf(rec *results.Record) (all []reason) {
	for i, text := range rec.Verdict.Reasons {
		all = append(all, reason{text: text})
		if i < len(rec.Verdict.Codes) {
			all[i].code = rec.Verdict.Codes[i]
		}
	}
	return all
}

// The codes of the reasons that this package treats specially.
const (
	requestsFailed  = "requests_failed"
	outageErrors    = "outage_errors"
	fellBehind      = "fell_behind"
	coresShared     = "cores_shared"
	agentLost       = "agent_lost"
	eventErrors     = "event_errors"
	lostToEvent     = "lost_to_event"
	drift           = "drift"
	clientBusy      = "client_busy"
	eventNotReached = "event_not_reached"
	messagesLost    = "messages_lost"
)

// The classes of reasons. One that is in none of them reports errors or lost data, and is never left out.
var (
	// remarks decide no status. The table has their numbers.
	remarks = []string{eventErrors, lostToEvent, "outage", "migration_cut", string(assess.NoiseUnchecked)}
	// backlogs say that the system did not keep up.
	backlogs = []string{fellBehind, "requests_unsent", "rate_not_offered", string(assess.QueueGrowing)}
	// unsteadiness is what noise causes if it reaches most requests.
	unsteadiness = []string{drift, "latency_swing", "ended_in_stall"}
	// slowLoadgen holds the signs that loadgen lacked CPU time.
	slowLoadgen = []string{"sent_late", "client_starved", clientBusy}
	// ofTheMeasurement holds all that only doubt the measurement. A verdict quotes one at most, and a large drift.
	ofTheMeasurement = slices.Concat(backlogs, unsteadiness, slowLoadgen, []string{
		"machine_noisy", "agent_noisy", "connections_divided", "library_busy", "library_ceiling", "calibrated_floor", "calibrated_ceiling", coresShared,
	})
	// perhapsHarmless may be reasons of a VALID run. They have decided a status only if they come first.
	perhapsHarmless = []string{"sent_late", "latency_swing"}
	// withAdvice holds the reasons whose text says what to do.
	withAdvice = []string{
		"requests_unsent", string(assess.QueueGrowing), drift, "ended_in_stall", "sent_late", "client_starved", "machine_noisy",
		"agent_noisy", clientBusy, "connections_divided", "library_busy", "library_ceiling", "calibrated_ceiling",
		"no_ports", "requests_not_received",
	}
)

// mainReason returns the gravest reason of a run that is not VALID, or the zero reason. With besideNoise,
// it passes over those that follow from the noise which the verdict describes, or from the server's stalls.
func (v Verdict) mainReason(rec *results.Record, besideNoise bool) reason {
	if rec.Verdict.Status == results.Valid {
		return reason{}
	}
	for i, r := range reasonsOf(rec) {
		isNoise := slices.Contains(assess.NoiseSigns, notice.Code(r.code)) && rec.Verdict.Cause != ""
		switch {
		case slices.Contains(remarks, r.code), r.code == string(assess.LeftChanged), isRepeatedByOutage(rec, r):
		case v.single != nil && hasScript(r.text): // it is listed with its commands
		case i > 0 && slices.Contains(perhapsHarmless, r.code):
		case i > 0 && rec.Verdict.Status == results.Errors && slices.Contains(ofTheMeasurement, r.code):
		case isNoise && (!besideNoise || v.noise() != nil):
		case besideNoise && slices.Contains(unsteadiness, r.code) && (v.noiseIsEverywhere() || v.hasStalled(rec)) && !isLargeDrift(rec, r):
		default:
			return r
		}
	}
	return reason{}
}

// isLargeDrift reports whether a reason is a drift that the verdict must not leave to noise or stalls.
func isLargeDrift(rec *results.Record, r reason) bool {
	return r.code == drift && slices.Contains(assess.LargeDrifts(rec), r.text)
}

// isRepeatedByOutage reports whether a reason only counts the failed requests, whose cause another reason names.
func isRepeatedByOutage(rec *results.Record, r reason) bool {
	return r.code == requestsFailed && slices.Contains(rec.Verdict.Codes, outageErrors)
}

// hasStalled reports whether a run is UNSTEADY, and most of its slow requests fell into stalls that its report
// describes. That of several runs does not describe the stalls which their own load or events have caused.
func (v Verdict) hasStalled(rec *results.Record) bool {
	if rec.Verdict.Status != results.Unsteady || slices.ContainsFunc(rec.Events, func(e results.Event) bool { return e.Outage != nil }) {
		return false
	}
	cause := v.WithOwnStalls(rec).Diagnosis.MainCause()
	if cause == nil || cause.Stalls == 0 || cause.Kind == results.CauseEvent {
		return false
	}
	return v.single != nil || cause.Client == results.OtherClient || (cause.Client == "" && len(rec.Events) == 0)
}

// maxFurther is the number of further reasons that the verdict lists, besides lasting harm.
const maxFurther = 4

// linesOfTheRun returns what else the reader of a single run must know: that it is partial, further
// errors and losses, and what could not be checked.
func (v Verdict) linesOfTheRun() (lines []human.Line) {
	rec := v.single
	if rec.Partial != "" {
		lines = append(lines, lineWithScript("PARTIAL RUN: "+partialText(rec)).As(human.Bad))
	}
	lines = append(lines, listOf(v.furtherReasons(), v.maxListed())...)
	for _, r := range reasonsOf(rec) {
		if r.code == string(assess.NoiseUnchecked) {
			lines = append(lines, human.Remark(sentence(r.text)))
		}
	}
	return lines
}

// furtherReasons returns the reasons of a single run, other than the main one, that are never left out.
// Of those that end with the same commands, it returns the first.
func (v Verdict) furtherReasons() (further []reason) {
	rec, main := v.single, v.mainReason(v.single, true)
	saysDrift := isLargeDrift(rec, main)
	for _, r := range reasonsOf(rec) {
		script := lineWithScript(r.text).Script
		switch {
		case rec.Verdict.Status == results.Valid && r.code != string(assess.LeftChanged):
		case r != main && !saysDrift && rec.Verdict.Status != results.Errors && isLargeDrift(rec, r):
			saysDrift = true
			further = append(further, r)
		case r == main, slices.Contains(remarks, r.code), slices.Contains(ofTheMeasurement, r.code), isRepeatedByOutage(rec, r):
		case script != "" && slices.ContainsFunc(further, func(other reason) bool { return lineWithScript(other.text).Script == script }):
		default:
			further = append(further, r)
		}
	}
	return further
}

func (v Verdict) maxListed() int { return maxFurther + len(v.single.Harm) }

// listedReasons returns those further reasons that the verdict has room for.
func (v Verdict) listedReasons() []reason {
	further := v.furtherReasons()
	return further[:min(len(further), v.maxListed())]
}

// otherReasons returns the reasons of a single run that the verdict does not quote.
func (v Verdict) otherReasons() []reason {
	if v.single == nil || assess.OnlyInterrupted(v.single) {
		return nil
	}
	return lists.Where(reasonsOf(v.single), func(r reason) bool { return !v.quotes(r.text) && r.code != string(assess.NoiseUnchecked) })
}

// listOf returns an item for each of the first reasons, and counts the others.
func listOf(reasons []reason, most int) (lines []human.Line) {
	for i, r := range reasons {
		if i == most {
			return append(lines, human.Say("… and "+human.Counted(len(reasons)-most, "reason")+" more in the record")...)
		}
		line := lineWithScript(r.text)
		line.Item = true
		lines = append(lines, line)
	}
	return lines
}

// lineWithScript returns a message as a line, with the commands at its end unwrapped, so that they can be copied.
func lineWithScript(message string) human.Line {
	text, script := shell.CutScript(message)
	return human.Line{Text: text, Script: script}
}

func hasScript(message string) bool { return lineWithScript(message).Script != "" }

// partialText returns why a run ended early, and the length of its measurement. It returns "" for a complete run.
func partialText(rec *results.Record) string {
	if rec.Partial == "" || rec.Config.Requests > 0 || rec.Config.DurationSeconds <= rec.Totals.Seconds {
		return rec.Partial
	}
	return fmt.Sprintf("%s; %s of %s were measured", rec.Partial, human.Seconds(rec.Totals.Seconds), human.Seconds(rec.Config.DurationSeconds))
}
