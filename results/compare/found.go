package compare

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/facets"
)

// The same load is the same work only if it finds the same data: a server that has lost its keys
// answers fast. This file says whether some runs found much less than others. They did if
//
//   - their hit ratio is less than half of the others', and 25 points lower; or
//   - the same holds for the share of their replies that are not empty, as those of LPOP may be; or
//   - the load reads keys or takes jobs, but their replies have less than a quarter of the bytes, and 100 B less.
//
// If the load writes, speed alone changes all these: a slow server has been sent fewer keys to read,
// and a fast one is polled in vain more often. So the factors are then multiplied by the ratio of the
// requests. If one server made three times the requests of another and found 90 %, the other must
// find less than 15 %.
const (
	leastLookups     = 20
	leastShareFactor = 2
	leastShareGap    = 0.25
	leastByteFactor  = 4
	leastByteGap     = 100
)

// reads holds what the requests of a run have met, as a mean over several.
type reads struct {
	shown   lookups // by the replies. An answer that fits a miss, such as an empty range, is no hit
	counted lookups // by the servers

	replies, emptyReplies, replyBytes float64
	asksForJobs                       float64
	mayWrite                          bool
}

type lookups struct{ hits, all float64 }

func readsOf(runs []*results.Record) (r reads) {
	mean := func(count int64) float64 { return float64(count) / float64(len(runs)) }
	for _, rec := range runs {
		t, counters := &rec.Totals, lists.ValueOr(rec.Counters, results.Counters{})
		r.shown.hits += mean(t.Hits)
		r.shown.all += mean(t.Hits + t.Misses + t.Undecided)
		r.counted.hits += mean(lists.ValueOr(counters.Hits, 0))
		r.counted.all += mean(lists.ValueOr(counters.Hits, 0) + lists.ValueOr(counters.Misses, 0))
		r.replies += mean(t.Succeeded)
		r.replyBytes += mean(t.BytesIn)
		r.mayWrite = r.mayWrite || len(rec.Operations) == 0
		for _, op := range rec.Operations {
			answered, empty := op.Requests-op.Errors, op.Misses
			name, _, _ := strings.Cut(op.Name, " ") // as in "GET 2"
			command := keyspec.Named(name)
			r.mayWrite = r.mayWrite || command == nil || command.Writes() || command.Script()
			if command != nil && command.Jobs([][]byte{[]byte(name)}).Takes {
				r.asksForJobs += mean(answered)
				if 0 < op.BytesIn && op.BytesIn <= emptyReplyBytes*answered { // an empty array is no miss
					empty = answered
				}
			}
			r.emptyReplies += mean(empty)
		}
	}
	return r
}

// emptyReplyBytes is the size of the longest reply without data: a null.
const emptyReplyBytes = int64(len("$-1\r\n"))

// shortfall is the evidence that some runs found much less than others.
type shortfall struct {
	own    string // such as "found 2 % of its keys"
	others string // such as "98 %"
}

// foundLess returns the evidence that some runs found much less than others with the same load, or
// nil. It also returns nil if that may be a result of theirs, as with evictions or a restart.
func foundLess(runs, others []*results.Record) *shortfall {
	less := readsOf(runs).lessThan(readsOf(others))
	if less == nil || mayDropKeys(runs, others[0]) || !maps.Equal(givenLoad(runs[0]), givenLoad(others[0])) {
		return nil
	}
	return less
}

func (r reads) lessThan(other reads) *shortfall {
	if min(r.replies, other.replies) < leastLookups {
		return nil
	}
	bySpeed := 1.0
	if r.mayWrite {
		bySpeed = max(r.replies/other.replies, other.replies/r.replies)
	}
	isLess := func(share, otherShare float64) bool {
		return leastShareFactor*bySpeed*share < otherShare && otherShare-share >= leastShareGap
	}
	own, its := r.lookupsBeside(other)
	hasLookups := min(own.all, its.all) >= leastLookups
	if ratio, otherRatio := own.hits/own.all, its.hits/its.all; hasLookups && isLess(ratio, otherRatio) {
		return &shortfall{fmt.Sprintf("found %s of its keys", human.Percent(ratio)), human.Percent(otherRatio)}
	}
	takesJobs := min(r.asksForJobs, other.asksForJobs) >= leastLookups
	if share, otherShare := 1-r.emptyReplies/r.replies, 1-other.emptyReplies/other.replies; takesJobs && isLess(share, otherShare) {
		return &shortfall{fmt.Sprintf("had data in %s of its replies", human.Percent(max(0, share))), human.Percent(otherShare)}
	}
	bytes, otherBytes := r.replyBytes/r.replies, other.replyBytes/other.replies
	if (hasLookups || takesJobs) && bytes > 0 && leastByteFactor*bySpeed*bytes < otherBytes && otherBytes-bytes >= leastByteGap {
		return &shortfall{fmt.Sprintf("returned %s a reply", human.Bytes(bytes)), human.Bytes(otherBytes)}
	}
	return nil
}

// lookupsBeside returns the lookups of both that can be compared. The replies are alike for all
// products, but those of ZUNIONSTORE or a script tell nothing.
func (r reads) lookupsBeside(other reads) (own, its lookups) {
	switch {
	case r.shown.all > 0 || other.shown.all > 0:
		return r.shown, other.shown
	case comparableRates(r.counted.all/r.replies, other.counted.all/other.replies):
		return r.counted, other.counted
	}
	return lookups{}, lookups{} // products count the lookups of different commands, and other clients add theirs
}

// givenLoad returns what the user has set of a run's load.
func givenLoad(rec *results.Record) map[string]string {
	load, _ := Properties(rec)
	maps.DeleteFunc(load, func(path, _ string) bool { return facets.FollowsPlace(path) || slices.Contains(chosenInTurns, path) })
	return load
}

// mayDropKeys reports whether the misses of some runs may come from their events or evictions, or
// from earlier evictions under a limit on memory that another run did not have.
func mayDropKeys(runs []*results.Record, other *results.Record) bool {
	own, its := runs[0].Target.Settings, other.Target.Settings
	policy, limit := own["maxmemory-policy"], own["maxmemory"]
	evicts := policy != "" && policy != "noeviction" && limit != "0" && mayBeFull(runs[0], limit)
	if evicts && (policy != its["maxmemory-policy"] || limit != its["maxmemory"]) {
		return true
	}
	return slices.ContainsFunc(runs, func(rec *results.Record) bool { return len(rec.Events) > 0 || assess.HasEvicted(rec) })
}

// mayBeFull reports whether a node has used half of its maxmemory, or the record does not tell.
func mayBeFull(rec *results.Record, maxmemory string) bool {
	limit, err := size.Parse(maxmemory)
	return err != nil || len(rec.Nodes) == 0 ||
		slices.ContainsFunc(rec.Nodes, func(n results.Node) bool { return n.UsedBytes == nil || 2*float64(*n.UsedBytes) >= limit })
}
