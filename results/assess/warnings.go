package assess

import (
	"slotbench/internal/base/notice"
	"slotbench/results"
)

const connectionsRefused notice.Code = "connections_refused"

// judgeWarnings widens the range of each metric that a warning of the run names, unless a
// rule has found the same in the record's numbers.
func (a *Assessment) judgeWarnings(rec *results.Record) (found []finding) {
	for _, n := range rec.Notices.Serious() {
		derived := a.has(func(f finding) bool { return f.Code == n.Code })
		if len(n.Metrics) > 0 && !derived {
			cause, leaves := effectOf(n, rec)
			found = append(found, finding{Notice: n, cause: cause, leaves: leaves.on(n.Metrics...)})
		}
	}
	return found
}

// effectOf returns what a warning does to its metrics. Unless more is known, they prove nothing.
func effectOf(n notice.Notice, rec *results.Record) (cause string, leaves effect) {
	switch n.Code {
	case "latency_capped", "latency_negative", "migration_not_reached", "migration_partly_seen", "owners_not_settled",
		"messages_untracked", "pause_probe_problem", "cache_cold", "handover_not_paused",
		"migration_aborted", "slots_left_open", "clients_not_connected", "load_ended_early":
		return ByMethod, atLeast
	case "cache_unsettled":
		return ByMethod, mayGainHits
	case "cores_not_own":
		return ByShared, worsens
	case "io_threads_poll", "other_clients":
		return ByMethod, atMost
	case "server_throttled", "fills_failed", "pause_probe_errors", "no_failover_expected":
		return ByMethod, worsens
	case "trace_few_clients": // a comparison still shows which system serves them faster
		return ByWorkload, atLeast
	case "trace_prefix_misses", "replay_keys_missing", "reused_keys_missing", "steps_may_overtake", "cache_not_warmed",
		"replay_without_subscribers", "trace_scripts_replaced": // the load found less, or cost less, than the intended one
		return ByWorkload, atLeast
	case "reused_sizes_differ":
		if n.Subject == "larger" {
			return ByWorkload, worsens
		}
		return ByWorkload, flatters
	case "replay_log_missing":
		return ByWorkload, voids
	case "trace_skipped", "trace_bad_lines":
		return ByWorkload, mayLackSlowest(unreplayedShare(rec.Replay))
	case "trace_bursts":
		return ByWorkload, worsens
	case "trace_reader_late":
		return ByLoadgen, lateSending(rec)
	case "peak_probe_errors":
		if p := rec.Probe; p != nil && p.Errors > 0 {
			return ByMethod, func(m *Metric, value float64) Range {
				return m.betterBy(float64(p.Requests)/float64(p.Requests-p.Errors), value)
			}
		}
	case "slot_counts_differ":
		if a := rec.Skew.Accounts; a != nil && a.ServerOps != a.ClientOps {
			return ByWorkload, offBy(float64(a.ServerOps) / float64(a.ClientOps))
		}
	case "imitation_differs":
		return ByWorkload, offBy(imitationError(rec))
	}
	return ByMethod, hides
}

// flatters is the effect of a load that was lighter than the intended one.
func flatters(m *Metric, value float64) Range {
	if m.Higher {
		return atMost(m, value)
	}
	return atLeast(m, value)
}

// mayGainHits is the effect of a cache that was warmed with fills, and then gets keys only from the load's
// writes. Those keys are more popular than the ones that any miss brings in, so the hit ratio keeps rising. On
// Redis 7.0, a quarter of the misses went within 30 requests per key: 43 % hits became 57 %, and 71 % became 78 %.
// The range allows for two thirds, which is what separates LRU from a perfect cache of a hotspot.
func mayGainHits(_ *Metric, hits float64) Range {
	const remainingMisses = 1.0 / 3
	return Range{hits, 1 - remainingMisses*(1-hits), AtLeast}
}

// offBy is the effect of an error by a ratio, in either direction.
func offBy(ratio float64) effect {
	factor := max(ratio, 1/ratio)
	if factor == unbounded {
		return voids
	}
	return func(_ *Metric, value float64) Range { return between(value/factor, value*factor) }
}

// imitationError returns the largest factor by which a load differs from its recording, or 0 if that is unknown.
func imitationError(rec *results.Record) (factor float64) {
	for _, row := range rec.Imitation {
		switch {
		case !row.Differs || row.Original == nil || row.Imitation == nil:
		case row.Share:
			factor = max(factor, 1+*row.Original-*row.Imitation, 1+*row.Imitation-*row.Original)
		default:
			factor = max(factor, *row.Original / *row.Imitation, *row.Imitation / *row.Original)
		}
	}
	return factor
}
