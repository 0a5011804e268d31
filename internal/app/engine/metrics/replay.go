package metrics

import (
	"fmt"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/workloads/replay"
)

// Replay returns how much of the trace was read. It returns an error if the
// trace could not be read to its end.
func Replay(trace *replay.Trace) (read *results.Replay, notices notice.List, err error) {
	counts, err := trace.Counts()
	read = &results.Replay{
		Format: counts.Format, Read: counts.Read, Requests: counts.Dealt, Skipped: counts.Skipped,
		BadLines: counts.Bad, Faults: counts.Faults, OutOfOrder: counts.OutOfOrder, Crowded: counts.Crowded,
		Late: counts.Late, LateMillis: float64(counts.LateNanos) / 1e6, SpanSeconds: float64(counts.SpanNanos) / 1e9,
		Whole: counts.Ended && err == nil,
	}
	notices = checkSkipped(counts.Omitted())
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

// If at least this share of a trace's operations is skipped, the record gets a warning.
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

// CheckScripts returns a warning if a trace called scripts that the target does not have.
func CheckScripts(t *results.Totals) (notices notice.List) {
	if n := t.ErrorKinds["NOSCRIPT"]; n > 0 {
		notices.Addf(traceScriptsMissing, "%s failed with NOSCRIPT, because a replay sends EVALSHA but not SCRIPT LOAD: "+
			"load the scripts on each primary of a running target, and replay with --target", human.Counted(n, "request"))
	}
	return notices
}

// If more than this share of a trace's reads miss, the record gets a note about
// the empty cache.
const coldShare = 0.5

// CheckCold returns a note if many reads of a trace found no key. The keys were
// probably written before the trace began.
func CheckCold(trace *replay.Trace, t *results.Totals) (notices notice.List) {
	if trace.Options().Fill || float64(t.Misses) <= coldShare*float64(t.Hits+t.Misses) {
		return nil
	}
	notices.Addf(traceColdStart, "%.0f %% of the reads found nothing: the replay begins with an empty keyspace; "+
		"--fill writes a key after its first read, as a cache does",
		100*float64(t.Misses)/float64(t.Hits+t.Misses))
	return notices
}
