package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/load/timeline"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// figuresTable returns the main figures, each with an explanation. If a node was
// down during the run, the figures describe that outage instead.
func figuresTable(rec *results.Record) *human.Table {
	if e := worstOutage(rec); e != nil {
		return withMigration(outageFigures(rec, e), rec)
	}
	t := human.Figures()
	if hasPeak(rec) {
		t.Add("peak throughput", human.Ops(rec.Probe.OpsPerSec), peakSentence(rec))
	}
	t.Add(throughputRow(rec)...)
	t.Add("p99 latency", latencyText(rec.Totals.Response, rec.Totals.Response.P99), latencySentence(rec))
	withMigration(t, rec)
	for _, row := range workloadRows(rec) {
		t.Add(row...)
	}
	return t
}

// workloadRows returns the hit ratio, the new connections and the slot skew, as far
// as a run has them. Each row has a name, a number and an explanation.
func workloadRows(rec *results.Record) (rows [][]string) {
	if hasMisses(rec) {
		rows = append(rows, []string{"hit ratio", human.Percent(*rec.Totals.HitRatio), hitsSentence(rec)})
	} else if row := unknownHitsRow(rec); row != nil {
		rows = append(rows, row)
	}
	if c := rec.Client.Connects; c != nil {
		rows = append(rows, []string{"connects", human.Count(c.Count), connectsSentence(rec)})
	}
	if rec.Skew.Ops.Nodes > 1 {
		rows = append(rows, []string{"slot skew", overMean(rec.Skew.Ops), skewSentence(rec)})
	}
	return rows
}

// withMigration adds a row for the run's worst migration, if it has one.
func withMigration(t *human.Table, rec *results.Record) *human.Table {
	if len(rec.Migrations) > 0 {
		m := worstMigration(rec.Migrations)
		t.Add("migration", migrationTime(m), migrationSentence(rec, m))
	} else if n := rec.Config.MigrateSlots; n > 0 && !rec.Unfinished {
		t.Add("migration", human.None, unmovedText(rec, n))
	}
	return t
}

// outageFigures returns the figures that show the effects of a node's outage.
func outageFigures(rec *results.Record, e *results.Event) *human.Table {
	t := human.Figures()
	without, by := "0 s", "no request failed or waited long"
	if unloaded(e) {
		without = human.None
		by = noLoad
	}
	if e.Unavailable != nil {
		without = atLeastIf(e.Outage.Unfinished, human.Seconds(*e.Unavailable))
		by = "the longest time without a success on one of its slots"
	}
	if e.Outage.Unfinished {
		by = "at least"
	}
	t.Add("unavailable", without, clauses(by, takeoverText(rec, e)))
	during := cmp.Or(e.During, &results.Window{})
	failed := "requests"
	if during.Requests > 0 && during.Errors >= e.Outage.Requests {
		failed = fmt.Sprintf("of the %s during the outage", human.Counted(during.Requests, "request"))
	}
	t.Add("failed", human.Count(e.Outage.Requests), failed)
	t.Add("lost", atLeastIf(e.Outage.LostWritesAtLeast, human.Optional(lostWrites(e), human.Count)), writesText(e))
	t.Add(outageLatencyRow(e)...)
	return t
}

// outageLatencyRow returns the p99 during an outage, or the longest response time if
// too few requests were answered for a p99.
func outageLatencyRow(e *results.Event) []string {
	var around []string
	if w := e.Before; w != nil && w.P99US != nil {
		around = append(around, "before "+boundedText(w.LowerBounds, *w.P99US))
	}
	if w := e.After; w != nil && w.P99US != nil {
		around = append(around, "after "+boundedText(w.LowerBounds, *w.P99US))
	}
	others := ""
	if len(around) > 0 {
		others = "; " + strings.Join(around, ", ")
	}
	during := cmp.Or(e.During, &results.Window{})
	if during.P99US != nil {
		return []string{"p99 latency", boundedText(during.LowerBounds, *during.P99US), "during the outage" + others}
	}
	others = strings.Replace(others, "; ", "; p99 ", 1)
	if during.MaxUS != nil {
		text := fmt.Sprintf("of %s during the outage, too few for a p99", human.Counted(during.Samples, "sample"))
		return []string{"max latency", boundedText(during.LowerBounds, *during.MaxUS), text + others}
	}
	return []string{"p99 latency", human.None, "no request was answered during the outage" + others}
}

func peakSentence(rec *results.Record) string {
	p := rec.Probe
	text := clauses(spreadText(p), closedLoopText(rec, p.Seconds, p.BusyShare, p.LimitedBy))
	if rec.Environment.SharedHost {
		text += "; loadgen shares the server's CPUs"
	}
	return text
}

// unmovedText returns the reason why no slot migrated.
func unmovedText(rec *results.Record, slots int) string {
	if rec.Partial != "" {
		return fmt.Sprintf("%s were to move; the run ended first", human.Counted(slots, "slot"))
	}
	return fmt.Sprintf("%s were to move; none did", human.Counted(slots, "slot"))
}

// minSucceededShare is the share of the scheduled requests that must succeed. If
// fewer succeed, the report says that the rate was too high.
const minSucceededShare = 0.95

// throughputRow returns a row with the target rate. A closed loop has no
// target rate, so its row shows the achieved rate.
func throughputRow(rec *results.Record) []string {
	t := rec.Totals
	reached := human.Ops(t.OpsPerSec)
	switch {
	case rec.Verdict.NoClaim != "":
		return []string{"throughput", human.None, fmt.Sprintf("none to quote: %s; %s", rec.Verdict.NoClaim, errorsText(t))}
	case t.Requests == 0:
		return []string{"throughput", reached, "no request ended during the measurement"}
	case closedLoop(rec):
		return []string{"throughput", reached, fmt.Sprintf("with %s; %s", clientsAndPipeline(rec), errorsText(t))}
	case !hasTargetRate(rec):
		return []string{"throughput", reached, errorsText(t)}
	}
	row := []string{"target rate", human.Ops(rec.Pacing.OfferedPerSec), ""}
	if text := shareOfPeak(rec); text != "" {
		row[2] = text + "; "
	}
	share := succeededShare(rec)
	switch {
	case share >= 1:
		row[2] += "all requests succeeded"
	case share < minSucceededShare && rec.Verdict.Status != results.Valid: // with such a share, a run is valid only if an event was expected to cause errors
		row[2] += fmt.Sprintf("too high: only %s succeeded, %s; %s", human.Percent(share), reached, errorsText(t))
	default:
		row[2] += fmt.Sprintf("%s of the requests succeeded; %s", human.Percent(share), errorsText(t))
	}
	return row
}

// latencySentence returns the other percentiles, and the doubts about the p99.
func latencySentence(rec *results.Record) string {
	l := rec.Totals.Response
	if l.Count == 0 {
		return "no request was answered"
	}
	text := fmt.Sprintf("p50 %s, p99.9 %s, max %s", latencyText(l, l.P50), latencyText(l, l.P999), latencyText(l, l.Max))
	if closedLoop(rec) {
		return clauses(text, latencyLoadText(rec))
	}
	return clauses(text, latencyDoubt(rec))
}

// worstMigration returns the migration with the most lost or duplicated keys,
// counting a failure as one such key. In a tie it returns the first.
func worstMigration(all []results.Migration) results.Migration {
	rank := func(m results.Migration) int64 {
		if m.Error != "" {
			return 1 + m.Lost + m.Doubled
		}
		return m.Lost + m.Doubled
	}
	return slices.MaxFunc(all, func(a, b results.Migration) int { return cmp.Compare(rank(a), rank(b)) })
}

func migrationSentence(rec *results.Record, m results.Migration) string {
	if n := len(rec.Migrations); n > 1 {
		return fmt.Sprintf("%s; one of %d migrations", migrationCost(rec, m), n)
	}
	return migrationCost(rec, m)
}

// migrationCost describes what a migration moved, and what it cost.
func migrationCost(rec *results.Record, m results.Migration) string {
	return clauses(movedAndHarmText(rec, m), passesText(m), slotPauseText(m))
}

// passesText explains the time of slots that moved several times, or returns "".
func passesText(m results.Migration) string {
	if m.Legs <= 1 {
		return ""
	}
	return fmt.Sprintf("the time is the median of %d passes, back and forth", m.Legs)
}

// movedAndHarmText says how many slots moved, and whether all keys arrived.
func movedAndHarmText(rec *results.Record, m results.Migration) string {
	text := fmt.Sprintf("%s moved in %s", human.Counted(m.Slots, "slot"), human.Seconds(m.Seconds))
	if m.Observed != nil {
		text = observedText(m)
	}
	unharmed := ", no key lost"
	if duplicatesChecked(m) {
		unharmed += " or duplicated"
	}
	switch {
	case m.Error != "":
		return fmt.Sprintf("FAILED after %s of %s: %s; %s", human.Count(m.Slots), human.Counted(m.Asked, "slot"), withoutScript(m.Error), harmText(m))
	case m.Lost+m.Doubled > 0:
		return "HARM: " + text + ", keys: " + harmText(m)
	case rec.Integrity == nil:
		return text + "; the keys were not read back"
	case rec.Integrity.Unchecked > 0:
		return text + "; not all keys could be checked"
	case rec.Integrity.Keys == 0:
		return text + "; they had no written key to read back"
	case m.Unknown > 0:
		return text + unharmed + fmt.Sprintf(", %s unknown", human.Count(m.Unknown))
	}
	return text + unharmed
}

// allReadBack reports whether a run that found no lost key has shown that there is none.
func allReadBack(rec *results.Record) bool {
	return rec.Integrity != nil && rec.Integrity.Keys > 0 && rec.Integrity.Unchecked == 0
}

// slotPauseText returns the longest time in which a migrating slot served no request,
// and on how many slots that was measured. It returns "" if no slot was probed.
func slotPauseText(m results.Migration) string {
	if m.Observed != nil {
		return observedPauseText(m)
	}
	if m.PauseMillis == nil {
		return ""
	}
	text := "longest slot pause " + pauseText(m)
	switch before := m.PauseBefore; {
	case before == nil:
	case *m.PauseMillis <= *before: // the probes were that far apart without a migration too
		text = "no slot pause detected, at a resolution of " + human.Millis(*before)
	default:
		text += ", normally " + human.Millis(*before)
	}
	if m.ProbedSlots > 0 {
		text += fmt.Sprintf(" (%s of %s probed)", human.Count(m.ProbedSlots), human.Counted(max(m.Asked, m.ProbedSlots), "slot"))
	}
	return text
}

// skewSentence explains the skew of requests, and says whose keys caused it.
func skewSentence(rec *results.Record) string {
	s := rec.Skew.Ops
	if s.MaxOverMean <= 0 {
		return "the busiest node's requests are unknown"
	}
	text := fmt.Sprintf("the busiest node got %s more requests than the average node", human.Percent(s.MaxOverMean-1))
	switch {
	case rec.Replay == nil:
		return text + "; this is the skew of loadgen's own keys, not of your data"
	case uneven(s):
		return text + ", " + unevenness(s) + ": look for hot keys or hash tags"
	case s.BandHigh > 0:
		return text + ", " + unevenness(s)
	}
	return text
}

// answerText returns the result of a run in one sentence: the cost of an outage,
// or else the throughput of the target and its latency at the measured rate.
func answerText(rec *results.Record) string {
	t, name := rec.Totals, systemName(rec)
	if e := worstOutage(rec); e != nil {
		return outageAnswer(e)
	}
	p99 := "p99 latency " + latencyText(t.Response, t.Response.P99)
	if disturbed(rec) {
		p99 += fmt.Sprintf(" (%s without noise)", latencyText(rec.Undisturbed.Response, rec.Undisturbed.Response.P99))
	}
	subject := name
	if rec.Target.Product == referenceProduct {
		subject = upperFirst(name)
	}
	switch {
	case t.Requests == 0:
		return "Nothing was measured on " + name
	case nothingToQuote(rec):
		return fmt.Sprintf("No result of %s can be quoted: %s", name, rec.Verdict.NoClaim)
	case closedLoop(rec):
		return fmt.Sprintf("%s: throughput %s with %s; %s at saturation", subject, peakText(t.OpsPerSec, busiest(rec.Client.BusyShare)),
			clientsAndPipeline(rec), p99)
	case !hasPeak(rec):
		return fmt.Sprintf("%s: throughput %s; %s", subject, human.Ops(t.OpsPerSec), p99)
	}
	peak := fmt.Sprintf("%s: peak throughput %s with %s", subject, probeText(rec.Probe), clientsAndPipeline(rec))
	if len(rec.Phases) > 0 {
		return fmt.Sprintf("%s; %s over all phases", peak, p99)
	}
	return fmt.Sprintf("%s; %s at %s", peak, p99, human.Ops(t.OpsPerSec))
}

// systemName returns the product with its version, and the number of nodes if
// there are several.
func systemName(rec *results.Record) string {
	product := cmp.Or(TargetName(rec.Target), rec.Config.Target)
	if n := rec.NodesAtStart(); n > 1 {
		product += fmt.Sprintf(" (%d nodes)", n)
	}
	return product
}

// worstOutage returns the event during which slots were unavailable the longest.
// If clients noticed no outage, it returns the first event that took a node
// down, or nil if there was none.
func worstOutage(rec *results.Record) *results.Event {
	var worst *results.Event
	for i := range rec.Events {
		e := &rec.Events[i]
		if e.Outage == nil || e.Outcome != results.EventDone {
			continue
		}
		if worst == nil || orZero(e.Unavailable) > orZero(worst.Unavailable) {
			worst = e
		}
	}
	return worst
}

func orZero[T any](x *T) (value T) {
	if x != nil {
		value = *x
	}
	return value
}

// outageAnswer returns a sentence about the effects of a node's outage.
func outageAnswer(e *results.Event) string {
	act := cmp.Or(timeline.Kind(e.Kind).Description().Verb, "Losing") + " " + cmp.Or(e.Target, "a node")
	var costs []string
	if e.Unavailable != nil {
		costs = append(costs, outageText(e, ""))
	}
	if n := e.Outage.Requests; n > 0 {
		costs = append(costs, human.Counted(n, "request")+" failed")
	}
	if text := lostText(e); text != "" {
		costs = append(costs, text)
	}
	if len(costs) == 0 && unloaded(e) {
		return act + ": " + noLoad
	}
	if len(costs) == 0 {
		return act + " made no request fail or wait long"
	}
	return act + ": " + strings.Join(costs, ", ")
}

// unavailableText returns the length of an outage. It is only a lower bound if
// the run ended first.
func unavailableText(e *results.Event) string {
	if e.Outage.Unfinished {
		return "at least " + human.Seconds(*e.Unavailable)
	}
	return human.Seconds(*e.Unavailable)
}

// lostWrites returns the number of lostText, or nil if it is unknown.
func lostWrites(e *results.Event) *int64 {
	o := orZero(e.Outage)
	if orZero(o.SplitWrites) > 0 && e.Successor != "" {
		return o.SplitWrites
	}
	return o.LostWrites
}

// lostText describes the acknowledged writes that were lost. It returns "" if no
// loss is known.
func lostText(e *results.Event) string {
	if split := e.Outage.SplitWrites; split != nil && *split > 0 && e.Successor != "" {
		return human.Counted(*split, "acknowledged write") + " lost"
	}
	if orZero(e.Outage.LostWrites) > 0 {
		return "the last acknowledged write of " + lostKeysText(e.Outage) + " lost"
	}
	return ""
}

// lostKeysText returns the known number of keys that lost a write.
func lostKeysText(o *results.Outage) string {
	if o.LostWritesAtLeast {
		return "at least " + human.Counted(*o.LostWrites, "key")
	}
	return human.Counted(*o.LostWrites, "key")
}

// clauses joins the parts that are not empty with semicolons.
func clauses(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), "; ")
}
