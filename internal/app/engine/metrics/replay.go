package metrics

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/app/engine/runconfig"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/request"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/workloads/replay"
)

// Replay returns how much of the trace was read. It returns an error if the
// trace could not be read to its end.
func Replay(trace *replay.Trace, tally request.Tally) (read *results.Replay, notices notice.List, err error) {
	counts, err := trace.Counts()
	read = &results.Replay{
		Format: counts.Format, Read: counts.Read, Requests: counts.Dealt, Skipped: counts.Skipped,
		BadLines: counts.Bad, Faults: counts.Faults, OutOfOrder: counts.OutOfOrder, Crowded: counts.Crowded,
		Late: counts.Late, LateMillis: float64(counts.LateNanos) / 1e6, SpanSeconds: float64(counts.SpanNanos) / 1e9,
		Whole: counts.Ended && err == nil, Blocking: tally.Waits, Departures: DepartureRows(&counts),
	}
	notices = Departures(&counts)
	if float64(tally.Unserved) > skippedShare*float64(tally.Waits) {
		notices.Addf(traceUnserved, "%s never ran, because an earlier one of their client still waited for data or for its timeout",
			human.Counted(tally.Unserved, "blocking command"))
	}
	if o := trace.Options(); trace.Closed() && 0 < o.Clients && o.Clients < runconfig.DefaultConnections {
		notices.Addf(traceFewClients, "--speed 0 shows how fast the replay's %s can send; loadgen capacity adds copies of them to find the server's limit",
			human.Counted(o.Clients, "client"))
	}
	if counts.Late > 0 {
		notices.Addf(traceReaderLate, "the trace's reader was late for %d requests, by up to %.0f ms or more: "+
			"their response times include this delay as client lag; lower --speed or --amplify, or give the client more CPU",
			counts.Late, float64(counts.LateNanos)/1e6)
	}
	if counts.Bad > 0 {
		notices.Addf(traceBadLines, "%d lines of the trace could not be read; the first: %s", counts.Bad, counts.Faults[0])
	}
	if counts.OutOfOrder > 0 {
		notices.Addf(traceOutOfOrder, "%d operations of the trace are earlier than the one before them; they were sent together with it",
			counts.OutOfOrder)
	}
	if counts.Crowded > 0 {
		notices.Addf(traceBursts, "%d times, one tick of the trace's clock had too many operations to spread over it: they were sent in bursts",
			counts.Crowded)
	}
	if err != nil {
		return read, notices, fmt.Errorf("replay: %w", err)
	}
	return read, notices, nil
}

// alterations has the notice for each way in which a replay changes commands. Its text follows
// their share of the log.
var alterations = [replay.Alterations]struct {
	kind          notice.Kind
	subject, text string
}{
	replay.ScriptUnknown:    {traceScriptsReplaced, "unknown", "call a script whose text is unknown, or that the system refused" + replaced + "; " + giveScript},
	replay.ScriptUnconfined: {traceScriptsReplaced, "prefix", "call a script that may miss the prefix of its keys" + replaced + "; it runs on a local system, or on an empty one with --overwrite, if its text is known (--script FILE)"},
	replay.ScriptExpires:    {traceScriptsReplaced, "expiry", "call a script that sets a time of expiry, which is past by now" + replaced},
	replay.ScriptCrossSlot:  {traceScriptsReplaced, "slots", "call a script with keys in several slots" + replaced + "; it runs on a standalone server"},
	replay.FoldedDatabase:   {traceAltered, "databases", "use further databases, whose keys got a prefix that begins like db1: instead; a standalone server keeps them apart if it is local, or empty and you give --overwrite"},
	replay.SharedConnection: {traceAltered, "clients", "come from more clients than the replay has connections, and share these; " +
		"raise --connections, or imitate short connections with --reconnect-every"},
	replay.GuessedID: {traceAltered, "streams", "name stream entries whose IDs the server makes from its clock; some miss their entry, which may then stay pending"},
}

const giveScript = "give its text with --script FILE, or add it to a recording once with `analyze record FOLDER --script FILE`"

const replaced = ", so the commands that it called were sent as a transaction, without the cost of Lua"

// Departures returns what a replay has left out or changed.
func Departures(counts *replay.Counts) notice.List {
	omitted := counts.Omitted()
	notices := checkDepartures(counts)
	if !notices.Has(traceSkipped) {
		notices = append(notices, checkSkipped(omitted)...)
	}
	for how, n := range counts.Altered {
		if a := alterations[how]; n > 0 {
			notices.Add(a.kind.Newf("%s of the commands %s", human.Percent(min(1, float64(n)/float64(omitted.Of))), a.text).About(a.subject))
		}
	}
	return notices
}

// DepartureRows returns the commands that were split or not sent, the gravest first.
func DepartureRows(counts *replay.Counts) (rows []results.Departure) {
	for _, d := range counts.Departures {
		rows = append(rows, results.Departure(d))
	}
	order := []string{replay.Dropped, replay.Split, replay.LeftOut}
	slices.SortStableFunc(rows, func(a, b results.Departure) int {
		return cmp.Or(slices.Index(order, a.Treatment)-slices.Index(order, b.Treatment), cmp.Compare(b.Requests, a.Requests))
	})
	return rows
}

// checkDepartures names the commands that were dropped or split, however few they are.
func checkDepartures(counts *replay.Counts) (notices notice.List) {
	var dropped, split, remedies []string
	for _, d := range DepartureRows(counts) {
		text := human.Count(d.Requests) + " " + d.Command
		switch d.Treatment {
		case replay.Dropped:
			dropped = append(dropped, text+" ("+d.Reason+")")
			remedies = append(remedies, replay.Departure(d).Remedy())
		case replay.Split:
			split = append(split, text)
		}
	}
	if len(dropped) > 0 {
		notices.Addf(traceSkipped, "the replay dropped %s, so its load is lighter than the application's: %s", human.Enumerate(dropped, "and"), remedies[0])
	}
	if len(split) > 0 {
		notices.Add(traceAltered.Newf("the replay split %s by slot or database: each counts as one request, but is no longer atomic",
			human.Enumerate(split, "and")).About("slots"))
	}
	return notices
}

// If at least this share of a trace's operations is skipped, even harmless ones get a warning.
const skippedShare = 0.05

// checkSkipped returns a warning if the load lacks a noticeable part of the trace.
func checkSkipped(o replay.Omission) (notices notice.List) {
	if o.Skipped == 0 || float64(o.Skipped) < skippedShare*float64(o.Of) {
		return nil
	}
	notices.Addf(traceSkipped, "%s %% of the trace was not replayed (%d of %d operations); the main reason: %s; %s",
		human.Significant(100*float64(o.Skipped)/float64(o.Of), 3), o.Skipped, o.Of, o.Reason, o.Remedy)
	return notices
}

// CheckAborts returns a warning if a larger share of the transactions got a null reply after a
// WATCH than the application's did. survey is nil if the log could not be read beforehand.
func CheckAborts(ops []results.Operation, survey *replay.Survey) (notices notice.List) {
	watches := slices.ContainsFunc(ops, func(op results.Operation) bool { return op.Name == "WATCH" })
	multi := lists.Find(ops, func(op *results.Operation) bool { return op.Name == "MULTI" })
	if !watches || multi == nil || multi.Misses == 0 {
		return nil
	}
	recorded := ""
	if survey != nil && survey.Transactions > 0 {
		if float64(multi.Misses)/float64(multi.Requests) <= float64(survey.Aborted)/float64(survey.Transactions) {
			return nil
		}
		recorded = fmt.Sprintf("; the recording has %s aborted of %s", human.Count(survey.Aborted), human.Count(survey.Transactions))
	}
	notices.Addf(traceAborts, "%s of %s were aborted by WATCH, or only read missing keys, and count as successes%s. "+
		"Clients overlap more than they did if --speed is higher or the system is slower",
		human.Count(multi.Misses), human.Counted(multi.Requests, "transaction"), recorded)
	return notices
}

// CheckScripts returns a warning if a trace called scripts that the target does not have.
func CheckScripts(t *results.Totals) (notices notice.List) {
	if n := t.ErrorKinds["NOSCRIPT"]; n > 0 {
		notices.Addf(traceScriptsMissing, "%s failed with NOSCRIPT, because the log shows neither the script nor its commands: "+
			giveScript, human.Counted(n, "request"))
	}
	return notices
}

// If more than this share of a trace's reads miss, the record gets a note about
// the empty cache.
const coldShare = 0.5

// CheckCold returns a notice if reads may have missed keys that were written before the trace
// began. shared says whether the target holds keys of others.
func CheckCold(trace *replay.Trace, t *results.Totals, shared bool) (notices notice.List) {
	o := trace.Options()
	missed := float64(t.Misses) / float64(max(1, t.Hits+t.Misses))
	switch {
	case o.Fill || o.Restored() > 0 || o.Recording || t.Misses+t.Undecided == 0:
	case o.Survey != nil && shared && o.Prefix != "":
		notices.Addf(tracePrefixMisses, "%s of the reads found nothing: the prefix %q hides the system's own keys from the replay; "+
			"name an RDB file before the log to restore them under the prefix", human.Percent(missed), o.Prefix)
	case o.Survey != nil && !shared && t.Misses > 0:
		notices.Addf(traceColdStart, "%s of the reads found nothing: the replay begins with an empty keyspace; "+
			"name an RDB file before the log, or use analyze record", human.Percent(missed))
	case o.Survey == nil && missed > coldShare:
		notices.Addf(traceColdStart, "%.0f %% of the reads found nothing: the replay begins with an empty keyspace; "+
			"--fill writes a key after its first read, as a cache does", 100*missed)
	}
	return notices
}
