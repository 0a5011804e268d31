package compare

import (
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/facets"
)

// The same load is the same work only if it finds the same data: a server that has lost its keys
// answers fast. This file says whether some runs found much less than others. They did if
//
//   - their hit ratio is less than half of the others', and 25 points lower; or
//   - they read keys, but their replies have less than a quarter of the bytes, and 100 B less.
//
// Speed alone changes both: a slow server has been sent fewer keys to read, and a fast one is polled
// in vain more often. So both factors are multiplied by the ratio of the requests. If one server
// made three times the requests of another and found 90 %, the other must find less than 15 %.
const (
	leastLookups   = 20
	leastHitFactor = 2
	leastHitGap    = 0.25
	leastByteRatio = 4
	leastByteGap   = 100
)

// reads holds what the requests of a run have met, as a mean over several.
type reads struct{ hits, lookups, replies, replyBytes float64 }

// readsOf counts the hits that the replies show, or those that the servers have counted.
func readsOf(runs []*results.Record, byServers bool) (r reads) {
	n := float64(len(runs))
	for _, rec := range runs {
		hits, misses := rec.Totals.Hits, rec.Totals.Misses
		if byServers {
			counted := lists.ValueOr(rec.Counters, results.Counters{})
			hits = lists.ValueOr(counted.Hits, 0)
			misses = lists.ValueOr(counted.Misses, 0)
		}
		r.hits += float64(hits) / n
		r.lookups += float64(hits+misses) / n
		r.replies += float64(rec.Totals.Succeeded) / n
		r.replyBytes += float64(rec.Totals.BytesIn) / n
	}
	return r
}

// shortfall is the evidence that some runs found much less than others.
type shortfall struct {
	own    string // such as "found 2 % of its keys"
	others string // such as "98 %"
}

// foundLess returns the evidence that some runs found much less than others with the same load, or
// nil. It also returns nil if that may be a result of theirs, as with evictions or a restart.
func foundLess(runs, others []*results.Record) *shortfall {
	own, their := readsOf(runs, false), readsOf(others, false)
	if own.lookups == 0 && their.lookups == 0 { // the replies of ZUNIONSTORE or a script do not tell
		own, their = readsOf(runs, true), readsOf(others, true)
		// Products count the lookups of different commands, and other clients add theirs.
		if !comparableRates(own.lookups/own.replies, their.lookups/their.replies) {
			return nil
		}
	}
	less := own.lessThan(their)
	if less == nil || mayDropKeys(runs, others[0]) || !maps.Equal(givenLoad(runs[0]), givenLoad(others[0])) {
		return nil
	}
	return less
}

func (r reads) lessThan(other reads) *shortfall {
	if min(r.lookups, other.lookups) < leastLookups || min(r.replies, other.replies) == 0 {
		return nil
	}
	bySpeed := max(r.replies/other.replies, other.replies/r.replies)
	ratio, otherRatio := r.hits/r.lookups, other.hits/other.lookups
	if leastHitFactor*bySpeed*ratio < otherRatio && otherRatio-ratio >= leastHitGap {
		return &shortfall{fmt.Sprintf("found %s of its keys", human.Percent(ratio)), human.Percent(otherRatio)}
	}
	bytes, otherBytes := r.replyBytes/r.replies, other.replyBytes/other.replies
	if bytes > 0 && leastByteRatio*bySpeed*bytes < otherBytes && otherBytes-bytes >= leastByteGap {
		return &shortfall{fmt.Sprintf("returned %s a reply", human.Bytes(bytes)), human.Bytes(otherBytes)}
	}
	return nil
}

// givenLoad returns what the user has set of a run's load.
func givenLoad(rec *results.Record) map[string]string {
	load, _ := Properties(rec)
	maps.DeleteFunc(load, func(path, _ string) bool { return facets.FollowsPlace(path) || slices.Contains(chosenInTurns, path) })
	return load
}

// mayDropKeys reports whether the misses of some runs may come from their events or evictions, or
// from a limit on memory that another run did not have.
func mayDropKeys(runs []*results.Record, other *results.Record) bool {
	own, its := runs[0].Target.Settings, other.Target.Settings
	policy, limit := own["maxmemory-policy"], own["maxmemory"]
	evicts := policy != "" && policy != "noeviction" && limit != "0"
	if evicts && (policy != its["maxmemory-policy"] || limit != its["maxmemory"]) {
		return true
	}
	return slices.ContainsFunc(runs, func(rec *results.Record) bool { return len(rec.Events) > 0 || assess.HasEvicted(rec) })
}
